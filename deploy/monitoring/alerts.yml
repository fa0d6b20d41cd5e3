# Prometheus alert rules for the metrics that `metrics { listen = ... }` in node.conf enables. Every node reports the
# whole cluster, so the rules aggregate over the nodes. The `next` annotation names commands that you can run on any node.
groups:
  - name: hacluster
    rules:
      # A node without quorum reports 2 after it has stopped its resources, even if the majority runs them by now.
      - alert: HaDown
        expr: max by (cluster) (ha_state == 2) unless on (cluster) ha_state < 2
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }}: a resource that should be running is down"
          next: "Run 'ha status' to find the resource, then 'ha why NAME'."

      # This includes ha_peer_problem, such as a broken redundant link.
      - alert: HaDegraded
        expr: max by (cluster) (ha_state == 1)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }} is degraded and needs attention"
          next: "Run 'ha status' to find the problem, then 'ha why NAME'."

      - alert: HaNoQuorum
        expr: max by (cluster) (ha_quorate) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }}: no node has quorum"
          next: "ha status; ha why NODE"

      - alert: HaNodeOutside
        expr: ha_state == 3 or (ha_state == 2 and on (cluster, instance) ha_quorate == 0)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: the node at {{ $labels.instance }} has no quorum or is waiting for fencing"
          next: "Run 'ha status' on that node, and 'ha why NODE' on another node."

      - alert: HaNodeGone
        expr: max by (cluster, node) (ha_member_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.node }} is not a cluster member"
          next: "ha why {{ $labels.node }}"

      - alert: HaNodeUnclean
        expr: max by (cluster, node) (ha_node_unclean) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.node }} is unclean and must be fenced before its resources can fail over"
          next: "ha why {{ $labels.node }}"

      - alert: HaFencingFailed
        expr: >-
          max by (cluster, target) (increase(ha_fencing_total{result="failed"}[15m])) > 0
          or max by (cluster, target) (ha_fencing_failing) == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }}: fencing of {{ $labels.target }} failed"
          next: "ha why {{ $labels.target }}; ha fence test {{ $labels.target }}"

      - alert: HaFencingOff
        expr: max by (cluster) (ha_fencing_enabled) == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: fencing is disabled, so a split brain can corrupt data"
          next: "Enable fencing in cluster.conf. Check the nodes with 'ha status' and 'ha why NODE'."

      - alert: HaResourceDown
        expr: >-
          max by (cluster, resource) (ha_resource_wanted) == 1 unless on (cluster, resource)
          ha_resource_state{state=~"started|promoted|unpromoted|promoting|demoting"}
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.resource }} should be running but is down"
          next: "ha why {{ $labels.resource }}"

      - alert: HaNoSpareNode
        expr: max by (cluster, resource) (ha_spare_nodes) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.resource }} has no node to fail over to"
          next: "ha why {{ $labels.resource }}"

      - alert: HaFailover
        expr: sum by (cluster, resource) (max by (cluster, resource, cause) (increase(ha_moves_total{cause!="admin"}[10m]))) > 0
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.resource }} moved to another node automatically"
          next: "ha why {{ $labels.resource }}; ha events --since 15m"

      - alert: HaFlapping
        expr: sum by (cluster, resource) (max by (cluster, resource, cause) (increase(ha_moves_total{cause!="admin"}[1h]))) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.resource }} moved more than three times in the last hour"
          next: "ha why {{ $labels.resource }}; ha events --resource {{ $labels.resource }} --since 1h"

      - alert: HaPausedTooLong
        expr: max by (cluster) (ha_paused) == 1
        for: 4h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }} has been in maintenance mode for 4 hours, so resources are not monitored or recovered"
          next: "Check the resources with 'ha why NAME', then run 'ha resume'."

      - alert: HaDrainedTooLong
        expr: max by (cluster, node) (ha_node_drained) == 1
        for: 4h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.node }} has been drained for 4 hours"
          next: "ha why {{ $labels.node }}; ha node undrain {{ $labels.node }}"

      # The wait is longer than two scrapes, because a router that has moved still appears active in the older sample.
      - alert: HaSplitRouter
        expr: count by (cluster, router) (ha_vrrp_state{state="active"}) > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }}: virtual router {{ $labels.router }} is active on several hosts"
          next: "Run 'ha why {{ $labels.router }}'. 'ha vrrp watch IFACE' shows which hosts send advertisements."

      - alert: HaVersionMixed
        expr: count by (cluster) (count by (cluster, version) (ha_node_info{version!=""})) > 1
        for: 24h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: the nodes have been running different versions of ha for 24 hours"
          next: "Run 'ha version' to find the nodes to upgrade, and 'ha why NODE' if one is offline."

      - alert: HaSlowStop
        expr: max by (cluster, resource) (ha_operation_timeout_ratio{op="stop"}) > 0.8
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: the stop of {{ $labels.resource }} took {{ $value | humanizePercentage }} of its timeout. If a stop times out, the node is fenced."
          next: "Run 'ha why {{ $labels.resource }}', then increase op.stop.timeout."

      - alert: HaAlertsWaiting
        expr: max by (cluster, alert) (ha_alerts_waiting) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: alerts cannot be delivered to a recipient of {{ $labels.alert }}"
          next: "Run 'ha alerts test {{ $labels.alert }}'. Use 'ha events' and 'ha why NAME' to see what the recipient missed."

      - alert: HaExporterSilent
        expr: max by (cluster, node) (ha_member_up) == 1 unless on (cluster, node) ha_build_info or absent(ha_build_info)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.node }} is a cluster member, but Prometheus gets no metrics from it"
          next: "Run 'ha why {{ $labels.node }}', and check metrics.listen in that node's node.conf."
