# True if the status that online.yml has read shows this node in a cluster with a coordinator.
hacluster_is_online: >-
  {{ hacluster_seen.rc == 0 and (hacluster_seen.stdout | from_json).coordinator | length > 0
     and (hacluster_seen.stdout | from_json).node in (hacluster_seen.stdout | from_json).nodes
       | selectattr('state', 'in', ['online', 'drained', 'maintenance']) | map(attribute='name') }}
