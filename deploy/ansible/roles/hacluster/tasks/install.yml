- name: Install the repository's key
  ansible.builtin.copy:
    content: "{{ hacluster_repository_key | trim }}\n"
    dest: /etc/apt/keyrings/ha.asc
    mode: "0644"
  when: hacluster_repository | length > 0

- name: Add the repository
  ansible.builtin.copy:
    content: |
      Types: deb
      URIs: {{ hacluster_repository }}
      Suites: stable
      Components: main
      Signed-By: /etc/apt/keyrings/ha.asc
    dest: /etc/apt/sources.list.d/ha.sources
    mode: "0644"
  when: hacluster_repository | length > 0

- name: Check whether ha is installed
  ansible.builtin.stat:
    path: /usr/bin/ha
  register: hacluster_program

# An installed package is never upgraded here, because that would restart all daemons at once. Use patch.yml.
- name: Install ha
  ansible.builtin.apt:
    name: ha
    update_cache: true
  when: not hacluster_program.stat.exists and not ansible_check_mode

# The apt module would fail, because check mode has not added the repository.
- name: Install ha (check mode)
  ansible.builtin.debug:
    msg: Would install the package ha.
  changed_when: true
  when: not hacluster_program.stat.exists and ansible_check_mode
