# Each rule of deploy/monitoring/alerts.yml over numbers as the nodes tell them: promtool test rules.
rule_files: [../../../../deploy/monitoring/alerts.yml]
evaluation_interval: 1m

tests:
  # Three nodes that tell the same, and all is well: nothing fires.
  - interval: 15s
    input_series:
      - { series: 'ha_state{cluster="web",instance="n1"}', values: "0x400" }
      - { series: 'ha_state{cluster="web",instance="n2"}', values: "0x400" }
      - { series: 'ha_quorate{cluster="web",instance="n1"}', values: "1x400" }
      - { series: 'ha_quorate{cluster="web",instance="n2"}', values: "1x400" }
      - { series: 'ha_member_up{cluster="web",node="n1",instance="n1"}', values: "1x400" }
      - { series: 'ha_build_info{cluster="web",node="n1",instance="n1"}', values: "1x400" }
      - { series: 'ha_node_unclean{cluster="web",node="n1",instance="n1"}', values: "0x400" }
      - { series: 'ha_fencing_enabled{cluster="web",instance="n1"}', values: "1x400" }
      - { series: 'ha_fencing_total{cluster="web",target="n2",result="ok",instance="n1"}', values: "0x100 1x300" }
      - { series: 'ha_fencing_total{cluster="web",target="n2",result="failed",instance="n1"}', values: "0x400" }
      - { series: 'ha_resource_wanted{cluster="web",resource="vip",instance="n1"}', values: "1x400" }
      - { series: 'ha_resource_wanted{cluster="web",resource="old",instance="n1"}', values: "0x400" }
      - { series: 'ha_resource_state{cluster="web",resource="vip",node="n1",state="started",instance="n1"}', values: "1x400" }
      - { series: 'ha_spare_nodes{cluster="web",resource="vip",instance="n1"}', values: "1x400" }
      - { series: 'ha_moves_total{cluster="web",resource="vip",cause="admin",instance="n1"}', values: "0+1x400" }
      - { series: 'ha_moves_total{cluster="web",resource="vip",cause="failure",instance="n1"}', values: "3x400" }
      - { series: 'ha_paused{cluster="web",instance="n1"}', values: "0x400" }
      - { series: 'ha_node_drained{cluster="web",node="n1",instance="n1"}', values: "0x400" }
      - { series: 'ha_vrrp_state{cluster="web",router="gw",node="n1",state="active",instance="n1"}', values: "1x400" }
      - { series: 'ha_vrrp_state{cluster="web",router="gw",node="n2",state="backup",instance="n2"}', values: "1x400" }
      - { series: 'ha_node_info{cluster="web",node="n1",version="1",instance="n1"}', values: "1x400" }
      - { series: 'ha_node_info{cluster="web",node="n2",version="1",instance="n1"}', values: "1x400" }
      - { series: 'ha_operation_timeout_ratio{cluster="web",resource="vip",op="stop",instance="n1"}', values: "0.1x400" }
      - { series: 'ha_alerts_waiting{cluster="web",alert="ops",node="n1",instance="n1"}', values: "0x400" }
    promql_expr_test:
      - { expr: 'count(ALERTS) or vector(0)', eval_time: 95m, exp_samples: [{ labels: "{}", value: 0 }] }

  # Whatever can be wrong is: each alert fires once, for all that tell of it.
  - interval: 15s
    input_series:
      - { series: 'ha_state{cluster="web",instance="n1"}', values: "2x80 1x80 3x80" }
      - { series: 'ha_state{cluster="web",instance="n2"}', values: "2x80 1x80 3x80" }
      - { series: 'ha_quorate{cluster="web",instance="n1"}', values: "0x300" }
      - { series: 'ha_member_up{cluster="web",node="n1",instance="n1"}', values: "1x300" }
      - { series: 'ha_build_info{cluster="web",node="n1",instance="n1"}', values: "1x300" }
      - { series: 'ha_member_up{cluster="web",node="n2",instance="n1"}', values: "1x300" }
      - { series: 'ha_member_up{cluster="web",node="n3",instance="n1"}', values: "0x300" }
      - { series: 'ha_node_unclean{cluster="web",node="n3",instance="n1"}', values: "1x300" }
      - { series: 'ha_node_unclean{cluster="web",node="n3",instance="n2"}', values: "1x300" }
      - { series: 'ha_fencing_total{cluster="web",target="n3",result="failed",instance="n1"}', values: "0x40 1x200" }
      - { series: 'ha_resource_wanted{cluster="web",resource="vip",instance="n1"}', values: "1x300" }
      - { series: 'ha_resource_state{cluster="web",resource="vip",node="",state="stopped",instance="n1"}', values: "1x300" }
      - { series: 'ha_spare_nodes{cluster="web",resource="vip",instance="n1"}', values: "0x300" }
      - { series: 'ha_moves_total{cluster="web",resource="vip",cause="failure",instance="n1"}', values: "0x30 0+1x5 5x300" }
      - { series: 'ha_moves_total{cluster="web",resource="vip",cause="failure",instance="n2"}', values: "0x30 0+1x5 5x300" }
      - { series: 'ha_vrrp_state{cluster="web",router="gw",node="n1",state="active",instance="n1"}', values: "1x300" }
      - { series: 'ha_vrrp_state{cluster="web",router="gw",node="n2",state="active",instance="n2"}', values: "1x300" }
      - { series: 'ha_operation_timeout_ratio{cluster="web",resource="vip",op="stop",instance="n1"}', values: "0.9x300" }
      - { series: 'ha_alerts_waiting{cluster="web",alert="ops",node="n1",instance="n1"}', values: "2x300" }
    alert_rule_test:
      - alertname: HaResourceDown
        eval_time: 14m
        exp_alerts:
          - exp_labels: { severity: critical, cluster: web, resource: vip }
            exp_annotations: { summary: "web: vip should be running but is down", next: "ha why vip" }
      - alertname: HaNodeUnclean
        eval_time: 14m
        exp_alerts:
          - exp_labels: { severity: critical, cluster: web, node: n3 }
            exp_annotations:
              summary: "web: n3 is unclean and must be fenced before its resources can fail over"
              next: "ha why n3"
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 14m
        exp_samples:
          - { labels: '{alertname="HaAlertsWaiting"}', value: 1 }
          - { labels: '{alertname="HaDown"}', value: 1 }
          - { labels: '{alertname="HaExporterSilent"}', value: 1 }
          - { labels: '{alertname="HaFailover"}', value: 1 }
          - { labels: '{alertname="HaFencingFailed"}', value: 1 }
          - { labels: '{alertname="HaFlapping"}', value: 1 }
          - { labels: '{alertname="HaNoQuorum"}', value: 1 }
          - { labels: '{alertname="HaNoSpareNode"}', value: 1 }
          - { labels: '{alertname="HaNodeGone"}', value: 1 }
          - { labels: '{alertname="HaNodeOutside"}', value: 1 }
          - { labels: '{alertname="HaNodeUnclean"}', value: 1 }
          - { labels: '{alertname="HaResourceDown"}', value: 1 }
          - { labels: '{alertname="HaSlowStop"}', value: 1 }
          - { labels: '{alertname="HaSplitRouter"}', value: 1 }
      - expr: 'count by (alertname) (ALERTS{alertname=~"HaDown|HaDegraded",alertstate="firing"})'
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="HaDegraded"}', value: 1 }]
      - expr: 'count by (alertname) (ALERTS{alertname=~"HaDown|HaDegraded|HaNodeOutside",alertstate="firing"})'
        eval_time: 50m
        exp_samples: [{ labels: '{alertname="HaNodeOutside"}', value: 2 }]

  # What people leave as it is.
  - interval: 5m
    input_series:
      - { series: 'ha_build_info{cluster="web",node="n1",instance="n1"}', values: "1x400" }
      - { series: 'ha_fencing_enabled{cluster="web",instance="n1"}', values: "0x400" }
      - { series: 'ha_paused{cluster="web",instance="n1"}', values: "1x400" }
      - { series: 'ha_node_drained{cluster="web",node="n2",instance="n1"}', values: "1x400" }
      - { series: 'ha_node_info{cluster="web",node="n1",version="1",instance="n1"}', values: "1x400" }
      - { series: 'ha_node_info{cluster="web",node="n2",version="2",instance="n1"}', values: "1x400" }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 3h
        exp_samples: [{ labels: '{alertname="HaFencingOff"}', value: 1 }]
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 25h
        exp_samples:
          - { labels: '{alertname="HaDrainedTooLong"}', value: 1 }
          - { labels: '{alertname="HaFencingOff"}', value: 1 }
          - { labels: '{alertname="HaPausedTooLong"}', value: 1 }
          - { labels: '{alertname="HaVersionMixed"}', value: 1 }

  # Nobody is heard at all.
  - interval: 15s
    input_series: []
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="HaExporterSilent"}', value: 1 }]
