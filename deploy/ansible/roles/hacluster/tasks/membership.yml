- name: Check whether this host is in a cluster
  ansible.builtin.stat:
    path: /etc/ha/nodes.conf
  register: hacluster_nodes_file

- name: Check whether corosync is running
  ansible.builtin.command: systemctl is-active --quiet corosync
  register: hacluster_corosync
  changed_when: false
  failed_when: false
  check_mode: false

- name: Refuse a host of a corosync cluster
  ansible.builtin.assert:
    that: hacluster_nodes_file.stat.exists or hacluster_corosync.rc != 0
    fail_msg: >-
      corosync is running on this host, and the role supports only the embedded engine. Switch the engine as engine.md
      describes, or stop corosync if the host is in no cluster.
    quiet: true

# A wrong address would enter the cluster's node list before the join fails. The command fails for a host name.
- name: Find the cluster address on this host
  ansible.builtin.command:
    argv: [ip, -oneline, address, show, to, "{{ hacluster_address.split(',')[0] }}"]
  register: hacluster_found
  changed_when: false
  failed_when: false
  check_mode: false

- name: Refuse an address that this host does not have
  ansible.builtin.assert:
    that: hacluster_nodes_file.stat.exists or hacluster_found.rc != 0 or hacluster_found.stdout | length > 0
    fail_msg: This host does not have the address {{ hacluster_address }}. Correct hacluster_address.
    quiet: true

- name: Record this host's membership
  ansible.builtin.set_fact:
    hacluster_node:
      host: "{{ inventory_hostname }}"
      name: "{{ hacluster_name }}"
      argument: "{{ hacluster_name }}={{ hacluster_address }}"
      is_witness: "{{ hacluster_witness | bool }}"
      is_member: "{{ hacluster_nodes_file.stat.exists }}"

- name: Collect the hosts of this run
  ansible.builtin.set_fact:
    hacluster_nodes: "{{ hacluster_hosts | select('in', ansible_play_batch) | map('extract', hostvars, 'hacluster_node') | list }}"

# A host that is unreachable or excluded by --limit may have the cluster. A second one would start its services again.
- name: Refuse to create a cluster without all of its hosts
  ansible.builtin.assert:
    that: hacluster_nodes | selectattr('is_member') | list | length > 0 or hacluster_nodes | length == hacluster_hosts | length
    fail_msg: >-
      No host in this run is in a cluster, and the others could not be checked. To create the cluster, run the role on
      all of its hosts at once. To add a host, include a member in the run.
    quiet: true

- name: Choose the host that runs the cluster's commands
  ansible.builtin.set_fact:
    hacluster_first: "{{ (hacluster_nodes | selectattr('is_member') | list or hacluster_nodes) | sort(attribute='is_witness') | first }}"
    hacluster_newcomers: "{{ hacluster_nodes | rejectattr('is_member') | list }}"

- name: Create or join the cluster (check mode)
  ansible.builtin.debug:
    msg: "Would {{ 'create the cluster' if inventory_hostname == hacluster_first.host else 'join the cluster' }} as {{ hacluster_name }}."
  changed_when: true
  when: ansible_check_mode and not hacluster_node.is_member

- name: Set up the hosts that are not members
  when: not ansible_check_mode and hacluster_newcomers | length > 0
  block:
    - name: Read the cluster's status
      ansible.builtin.command: ha status --json
      register: hacluster_status
      changed_when: false
      when: inventory_hostname == hacluster_first.host and hacluster_first.is_member

    - name: Create the cluster
      ansible.builtin.command:
        argv: "{{ ['ha', 'cluster', 'make', '--json'] + hacluster_nodes | rejectattr('is_witness') | map(attribute='argument') | list }}"
      register: hacluster_made
      changed_when: hacluster_made.rc == 0 and (hacluster_made.stdout | from_json).changed
      failed_when: false
      no_log: true
      when: inventory_hostname == hacluster_first.host and not hacluster_first.is_member

    # The previous task hides the join tokens, and so also hides its own error.
    - name: Check that the cluster was created
      ansible.builtin.assert:
        that: hacluster_made.rc == 0
        fail_msg: "{{ (hacluster_made.stdout | from_json).text if 'ha/error/1' in hacluster_made.stdout else hacluster_made.stderr }}"
        quiet: true
      when: hacluster_made is not skipped

    - name: Join the hosts, one at a time
      ansible.builtin.include_tasks: join.yml
      loop: "{{ hacluster_newcomers | rejectattr('host', 'eq', hacluster_first.host) | sort(attribute='is_witness') }}"
      loop_control:
        loop_var: hacluster_newcomer
        label: "{{ hacluster_newcomer.name }}"

    - name: Wait until the new hosts are online
      ansible.builtin.import_tasks: online.yml
      when: not hacluster_node.is_member
