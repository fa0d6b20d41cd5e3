- name: Add the apt repository
  ansible.builtin.import_tasks: repository-apt.yml
  when: hacluster_repository | length > 0 and hacluster_package_manager == 'apt'

- name: Add the RPM repository
  ansible.builtin.import_tasks: repository-rpm.yml
  when: hacluster_repository | length > 0 and hacluster_package_manager != 'apt'

- name: Check whether ha is installed
  ansible.builtin.stat:
    path: /usr/bin/ha
  register: hacluster_program

# An installed package is never upgraded here, because that would restart all daemons at once. Use patch.yml.
- name: Install ha with apt
  ansible.builtin.apt:
    name: ha
    update_cache: true
  when: not hacluster_program.stat.exists and not ansible_check_mode and hacluster_package_manager == 'apt'

# The zypper module is not part of ansible-core, and the dnf module of its recent versions does not run on RHEL 8.
- name: Install ha with dnf or zypper
  ansible.builtin.command: "{{ 'zypper --non-interactive' if hacluster_package_manager == 'zypper' else 'dnf -y' }} install ha"
  changed_when: true
  when: not hacluster_program.stat.exists and not ansible_check_mode and hacluster_package_manager != 'apt'

# The installation would fail, because check mode has not added the repository.
- name: Install ha (check mode)
  ansible.builtin.debug:
    msg: Would install the package ha.
  changed_when: true
  when: not hacluster_program.stat.exists and ansible_check_mode
