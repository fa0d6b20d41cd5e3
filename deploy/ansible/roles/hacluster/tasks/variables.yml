- name: Check that the host has a cluster address
  ansible.builtin.assert:
    that: hacluster_address | length > 0
    fail_msg: This host has no default IPv4 address, or facts were not gathered. Set hacluster_address.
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
