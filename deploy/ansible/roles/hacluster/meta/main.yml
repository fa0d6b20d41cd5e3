galaxy_info:
  author: The HaCluster authors
  description: Installs HaCluster, creates or joins the cluster, and applies its secrets and configuration
  license: Apache-2.0
  min_ansible_version: "2.14"
dependencies: []
