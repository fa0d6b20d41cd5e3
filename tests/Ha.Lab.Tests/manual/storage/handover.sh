#!/bin/bash
# Functions for switching-sbd.txt and switching-diskless.txt.

# Prepares this host for a Pacemaker cluster with SBD, and for the unit app.
prepare_host() { # NODES AUTHKEY
  local driver=i6300esb
  [ "$HOSTNAME" != n3 ] || driver=softdog
  echo $driver > /etc/modules-load.d/watchdog.conf
  modprobe $driver
  echo 'history-events = 0' >> /etc/ha/node.conf
  printf '[Service]\nExecStart=sleep infinity\n' > /etc/systemd/system/app.service
  echo "$2" > /etc/corosync/authkey
  chmod 400 /etc/corosync/authkey
  sed 's/40000/20000/' pair.conf > /etc/corosync/corosync.conf
  [ "$1" = 2 ] || sed -i '/two_node/d; $s/^/  node {\n    name: n3\n    nodeid: 3\n    ring0_addr: 10.88.0.13\n  }\n/' /etc/corosync/corosync.conf
  dpkg --force-unsafe-io -i ha-pacemaker-tools.deb
  systemctl enable sbd corosync pacemaker
}

# Adds a resource to Pacemaker, with parameters given as NAME=VALUE.
add_resource() { # ID ATTRIBUTES PARAMETER...
  local pair pairs='' meta=''
  for pair in "${@:3}"; do pairs+="<nvpair id='$1-${pair%%=*}' name='${pair%%=*}' value='${pair#*=}'/>"; done
  [[ $2 != *fence_scsi* ]] || meta="<meta_attributes id='$1-m'><nvpair id='$1-m1' name='provides' value='unfencing'/></meta_attributes>"
  cibadmin --create --scope resources --xml-text "<primitive id='$1' $2><instance_attributes id='$1-p'>$pairs</instance_attributes>$meta
    <operations><op id='$1-monitor' name='monitor' interval='120s'/></operations></primitive>"
}

# Adds the unit app on n1, where it then stays.
add_app() {
  crm_attribute --type op_defaults --name timeout --update 600s
  crm_attribute --type rsc_defaults --name resource-stickiness --update 100
  crm_attribute --name stonith-timeout --update 400s
  cibadmin --create --scope constraints --xml-text "<rsc_location id='first' rsc-pattern='app|data' node='n1' score='10'/>"
  add_resource app "class='systemd' type='app'"
}

pacemaker_has() { crm_mon -1 | grep "Online: . $* .$" && crm_resource --wait; }

# Changes if the host resets, or if the unit or the file system restarts.
identity() { echo "$(boot_id)-$(systemctl show -P MainPID app)-$(dmesg | grep -c 'EXT4-fs (sda): mounted')"; }

remember() { identity > /run/identity; sync; }

unchanged() { [ "$(identity)" = "$(cat /run/identity)" ]; }

was_reset() { [ ! -e /run/identity ]; }
