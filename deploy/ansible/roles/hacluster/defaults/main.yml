# The inventory hosts that form the cluster. Set this if one play manages several clusters.
hacluster_hosts: "{{ groups['hacluster'] }}"

# The URL of the repository that "deploy/package repo" made, and the text of its ha.asc.
# Without a URL, the package must be available from the hosts' existing sources.
hacluster_repository: ""
hacluster_repository_key: ""

# apt, dnf or zypper. Without facts, it is apt.
hacluster_package_manager: "{{ ansible_facts['pkg_mgr'] | default('apt') | regex_replace('^(dnf5|yum)$', 'dnf') }}"

# This host's node name and cluster address.
hacluster_name: "{{ inventory_hostname_short }}"
hacluster_address: "{{ ansible_facts['default_ipv4']['address'] | default('') }}"

# Set this to true on a host that only votes.
hacluster_witness: false

# The values of secret://NAME, by name. Keep them in Ansible Vault.
hacluster_secrets: {}

# The text of cluster.conf, without includes. If it is empty, the role leaves the configuration alone.
hacluster_config: ""

# Whether "ha apply" gets --yes. If it is false, the run fails where that command demands the flag.
hacluster_apply_yes: true
# The resources, groups and clones that the role may stop and delete if hacluster_config lacks them.
hacluster_removals: []
# The codes of the risks of an outage or of lost data that you accept, such as HA2195.
hacluster_accepted: []

# For tasks_from: patch
hacluster_patch_command: "{{ hacluster_patch_commands[hacluster_package_manager] }}"
hacluster_patch_reboot: false
