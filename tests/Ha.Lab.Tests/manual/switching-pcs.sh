#!/bin/bash
# Functions for the first part of switching.txt: a cluster that configuration management builds with pcs.

# Adds the whole configuration to a CIB file.
build_with_pcs() {
  local call
  while read -r -u 6 call; do
    eval "pcs -f $1 $call" 2> error || { cat error >&2; return 1; }
  done 6<< 'EOT'
property set stonith-timeout=90 cluster-recheck-interval=5min placement-strategy=balanced
node attribute d1 rack=1
node utilization d1 cpu=8
node utilization d2 cpu=8
resource defaults set create id=usual meta resource-stickiness=100 failure-timeout=600
resource op defaults set create meta timeout=90 rule resource ::Dummy and op monitor
stonith create power fence_lab 'pcmk_host_list=d1 d2 d3' op monitor interval=60
resource create app ocf:heartbeat:Dummy fake=1 op monitor interval=20 OCF_CHECK_LEVEL=10 monitor interval=1min meta priority=5
resource create app-monitor ocf:heartbeat:Dummy --no-default-ops
resource create store ocf:pacemaker:Stateful promotable notify=true
resource utilization app cpu=1
resource group add apps app app-monitor
stonith level add 2 d1 power
constraint location apps rule score=50 rack eq 1 or date-spec weekdays=1-7
constraint colocation add apps with Promoted store-clone 100
constraint order set store-clone action=promote set apps action=start setoptions kind=Optional
alert create id=log path=/var/lib/pacemaker/note description=Notes options level=2 meta timeout=15
alert recipient add log value=first id=to-first
alert recipient add log value=second
EOT
}

# Writes the cluster's CIB to live.xml, and one whose configuration is built from scratch to built.xml. Like the Ansible
# role ha_cluster, it keeps only the nodes and the options that Pacemaker sets itself.
rebuild() {
  local own='cluster-infrastructure cluster-name dc-version have-watchdog last-lrm-refresh' path
  cibadmin --query > live.xml && cp live.xml built.xml || return
  for path in '*[not(contains("crm_config nodes resources constraints", name()))]' 'constraints/*' 'resources/*' \
    'nodes/node/*' "crm_config/*/nvpair[not(contains('$own', @name))]"; do
    CIB_file=built.xml cibadmin --delete-all --force --xpath "/cib/configuration/$path" || return
  done
  build_with_pcs built.xml
}

# Sends the difference between the two files, as that role does, and says whether there was one.
push_difference() {
  if crm_diff --no-version --original live.xml --new built.xml > patch.xml; then echo unchanged; return; fi
  cibadmin --verbose --patch --xml-file patch.xml && cat patch.xml && echo changed
}

revision() { cibadmin --query --no-children | grep -oP ' epoch="\K\d+'; }

configured_ids() { cibadmin --query --scope configuration | grep -oP ' id="\K[^"]+' | sort; }

# Runs a command, and fails if it writes to its standard error.
is_quiet() { "$@" 2> error && ! grep . error; }
