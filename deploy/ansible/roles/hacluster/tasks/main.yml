- name: Check the variables
  ansible.builtin.import_tasks: variables.yml

- name: Install the package
  ansible.builtin.import_tasks: install.yml

- name: Create or join the cluster
  ansible.builtin.import_tasks: membership.yml

- name: Set the secrets and the configuration
  ansible.builtin.import_tasks: configure.yml

# The role does not start it, because an administrator may have stopped it on purpose.
- name: Check that the daemon is running
  ansible.builtin.command: systemctl is-active ha
  register: hacluster_active
  changed_when: false
  failed_when: false
  check_mode: false

- name: Refuse a member whose daemon is stopped
  ansible.builtin.assert:
    that: hacluster_active.rc == 0
    fail_msg: ha.service is {{ hacluster_active.stdout }} on this host. Run 'systemctl enable --now ha' there.
    quiet: true
  when: hacluster_node.is_member

# A host has nodes.conf from its first attempt to join, even if that never succeeded.
- name: Check that the members are online
  ansible.builtin.import_tasks: online.yml
  when: hacluster_node.is_member
