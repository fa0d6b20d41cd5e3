- name: Check that the host has a cluster address
  ansible.builtin.assert:
    that: hacluster_address | length > 0
    fail_msg: This host has no default IPv4 address, or facts were not gathered. Set hacluster_address.
    quiet: true

- name: Check that the package manager is known
  ansible.builtin.assert:
    that: hacluster_package_manager in hacluster_patch_commands
    fail_msg: The role cannot use the package manager {{ hacluster_package_manager }}. Set hacluster_package_manager to apt, dnf or zypper.
    quiet: true

- name: Check that the repository has a key
  ansible.builtin.assert:
    that: hacluster_repository | length == 0 or hacluster_repository_key | trim | length > 0
    fail_msg: hacluster_repository is set without its key. Set hacluster_repository_key to the text of the repository's ha.asc.
    quiet: true

# Ansible turns the result of a template into a list or dictionary if it has that syntax, and so changes a JSON secret.
# YAML changes numbers too: 0123 becomes 83.
- name: Check that the secrets are text
  vars:
    hacluster_not_text: >-
      {{ hacluster_secrets | dict2items | rejectattr('value', 'string')
         | rejectattr('value', 'vault_encrypted') | map(attribute='key') | list }}
  ansible.builtin.assert:
    that: hacluster_not_text | length == 0
    fail_msg: >-
      These values of hacluster_secrets are not text: {{ hacluster_not_text | join(', ') }}.
      Put each in quotes, or end its template with the filter "string".
    quiet: true

# Any member may apply the configuration, so the result must not depend on that host's files.
- name: List the drop-in files
  ansible.builtin.shell: ls -d /etc/ha/conf.d/*.conf
  register: hacluster_drop_ins
  changed_when: false
  failed_when: false
  check_mode: false

# This ends the run for all hosts, because another one would delete the resources of those files.
- name: Refuse drop-in files
  ansible.builtin.assert:
    that: hacluster_config | length == 0 or hacluster_drop_ins.stdout | length == 0
    fail_msg: >-
      This host has {{ hacluster_drop_ins.stdout_lines | join(', ') }}, but the role applies only hacluster_config.
      Add those settings to hacluster_config, and move the files out of /etc/ha/conf.d.
    quiet: true
  any_errors_fatal: true
