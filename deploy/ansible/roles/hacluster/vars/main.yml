# True if the status that online.yml has read shows this node in a cluster with a coordinator.
hacluster_is_online: >-
  {{ hacluster_seen.rc == 0 and (hacluster_seen.stdout | from_json).coordinator | length > 0
     and (hacluster_seen.stdout | from_json).node in (hacluster_seen.stdout | from_json).nodes
       | selectattr('state', 'in', ['online', 'drained', 'maintenance']) | map(attribute='name') }}

hacluster_rpm_sources: "{{ '/etc/zypp/repos.d' if hacluster_package_manager == 'zypper' else '/etc/yum.repos.d' }}"

hacluster_patch_commands:
  apt: [sh, -c, "apt-get update && DEBIAN_FRONTEND=noninteractive apt-get -y -o Dpkg::Options::=--force-confold dist-upgrade"]
  dnf: [dnf, -y, --refresh, upgrade]
  # zypper exits with 102 if a reboot is advised.
  zypper: [sh, -c, "zypper --non-interactive refresh && { zypper --non-interactive update || [ $? = 102 ]; }"]

hacluster_consents: >-
  {{ ['--yes'] * (hacluster_apply_yes | bool | int)
     + hacluster_removals | map('regex_replace', '^', '--remove=') | list
     + hacluster_accepted | map('regex_replace', '^', '--accept=') | list }}
