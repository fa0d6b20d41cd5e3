# Add these settings to the Prometheus configuration to monitor one cluster.
rule_files:
  - /usr/share/ha/monitoring/alerts.yml

scrape_configs:
  - job_name: hacluster
    static_configs:
      - targets: ["n1.example:9664", "n2.example:9664"]

  # If you use the dashboards of ha_cluster_exporter, also scrape the nodes with its metric names.
  # - job_name: pacemaker
  #   params: { format: [ha_cluster_exporter] }
  #   static_configs:
  #     - targets: ["n1.example:9664", "n2.example:9664"]
