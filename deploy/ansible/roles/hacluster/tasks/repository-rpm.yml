- name: Create the directories of the key and the repository
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    mode: "0755"
  loop: [/etc/pki/rpm-gpg, "{{ hacluster_rpm_sources }}"]

- name: Install the repository's key
  ansible.builtin.copy:
    content: "{{ hacluster_repository_key | trim }}\n"
    dest: /etc/pki/rpm-gpg/ha.asc
    mode: "0644"

# The import of a known key changes nothing. It runs each time, so that an interrupted run cannot skip it.
- name: Trust the key
  ansible.builtin.command: rpm --import /etc/pki/rpm-gpg/ha.asc
  changed_when: false

- name: Add the repository
  ansible.builtin.copy:
    content: |
      [ha]
      name=HaCluster
      baseurl={{ hacluster_repository }}/rpm
      enabled=1
      gpgcheck=1
      repo_gpgcheck=1
      gpgkey=file:///etc/pki/rpm-gpg/ha.asc
      {{ 'autorefresh=1' if hacluster_package_manager == 'zypper' else 'metadata_expire=1h' }}
    dest: "{{ hacluster_rpm_sources }}/ha.repo"
    mode: "0644"
