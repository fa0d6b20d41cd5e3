# Alert rules for Prometheus over what `metrics { listen = ... }` in node.conf offers. Every node tells the same of the
# cluster, so each rule takes the nodes together. `next` is the command that says more; run it on any node.
groups:
  - name: hacluster
    rules:
      # A node without quorum reports 2 after it has stopped its resources, even if the majority runs them by now.
      - alert: HaDown
        expr: max by (cluster) (ha_state == 2) unless on (cluster) ha_state < 2
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }}: something that is wanted runs nowhere"
          next: "ha status names it; ha why NAME"

      # This includes ha_peer_problem, such as a broken redundant link.
      - alert: HaDegraded
        expr: max by (cluster) (ha_state == 1)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }} works, and something needs a person"
          next: "ha status says what; ha why NAME"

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
          summary: "{{ $labels.cluster }}: the node at {{ $labels.instance }} is in no epoch, and knows nothing of the others"
          next: "ha status there; ha why NODE on another one"

      - alert: HaNodeGone
        expr: max by (cluster, node) (ha_member_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.node }} is no member"
          next: "ha why {{ $labels.node }}"

      - alert: HaNodeUnclean
        expr: max by (cluster, node) (ha_node_unclean) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.node }} must be fenced; what ran there starts nowhere else before"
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
          summary: "{{ $labels.cluster }}: fencing is switched off; a split can destroy data"
          next: "ha status; ha why NODE says what fencing would be for"

      - alert: HaResourceDown
        expr: >-
          max by (cluster, resource) (ha_resource_wanted) == 1 unless on (cluster, resource)
          ha_resource_state{state=~"started|promoted|unpromoted|promoting|demoting"}
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.resource }} is wanted, and runs nowhere"
          next: "ha why {{ $labels.resource }}"

      - alert: HaNoSpareNode
        expr: max by (cluster, resource) (ha_spare_nodes) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: no other node can take over {{ $labels.resource }}: the next failure is an outage"
          next: "ha why {{ $labels.resource }}"

      - alert: HaFailover
        expr: sum by (cluster, resource) (max by (cluster, resource, cause) (increase(ha_moves_total{cause!="admin"}[10m]))) > 0
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.resource }} moved by itself"
          next: "ha why {{ $labels.resource }}; ha events --since 15m"

      - alert: HaFlapping
        expr: sum by (cluster, resource) (max by (cluster, resource, cause) (increase(ha_moves_total{cause!="admin"}[1h]))) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.resource }} moves again and again"
          next: "ha why {{ $labels.resource }}; ha events --resource {{ $labels.resource }} --since 1h"

      - alert: HaPausedTooLong
        expr: max by (cluster) (ha_paused) == 1
        for: 4h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }} is paused: nothing is started, stopped or watched"
          next: "ha resume; ha why NAME says what would follow"

      - alert: HaDrainedTooLong
        expr: max by (cluster, node) (ha_node_drained) == 1
        for: 4h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.node }} is drained"
          next: "ha why {{ $labels.node }}; ha node undrain {{ $labels.node }}"

      # Longer than two scrapes: in between, a router that moved is still active in what was read before.
      - alert: HaSplitRouter
        expr: count by (cluster, router) (ha_vrrp_state{state="active"}) > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.cluster }}: virtual router {{ $labels.router }} is active on several hosts"
          next: "ha why {{ $labels.router }}; ha vrrp watch IFACE shows who speaks"

      - alert: HaVersionMixed
        expr: count by (cluster) (count by (cluster, version) (ha_node_info{version!=""})) > 1
        for: 24h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: nodes run different builds since yesterday"
          next: "ha version; ha why NODE for one that was left out"

      - alert: HaSlowStop
        expr: max by (cluster, resource) (ha_operation_timeout_ratio{op="stop"}) > 0.8
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: the stop of {{ $labels.resource }} took {{ $value | humanizePercentage }} of its time-out; beyond it, its node is fenced"
          next: "ha why {{ $labels.resource }}; then a longer op.stop.timeout"

      - alert: HaAlertsWaiting
        expr: max by (cluster, alert) (ha_alerts_waiting) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: the receiver of {{ $labels.alert }} takes no alerts; nobody hears of what happens"
          next: "ha alerts test {{ $labels.alert }}; ha why NAME for what it did not hear of"

      - alert: HaExporterSilent
        expr: max by (cluster, node) (ha_member_up) == 1 unless on (cluster, node) ha_build_info or absent(ha_build_info)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.cluster }}: {{ $labels.node }} is a member, and Prometheus does not hear from it"
          next: "ha why {{ $labels.node }}; metrics.listen in its node.conf"
