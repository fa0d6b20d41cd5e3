#!/bin/bash
# Functions for switching.txt. Hosts 1 to 3 are the cluster, and host 4 is the client.

version=$(ls /usr/lib/postgresql)
data=/var/lib/postgresql/$version/main

query() { PGCONNECT_TIMEOUT=3 timeout 20 psql -qAt -h 10.88.0.201 -U postgres -c "$1"; }

configure_postgresql() {
  cat > "/etc/postgresql/$version/main/conf.d/lab.conf" << EOT
listen_addresses = '*'
synchronous_standby_names = 'ANY 1 (*)'
wal_keep_size = 256MB
wal_receiver_timeout = 10s
primary_conninfo = 'host=10.88.0.201 user=postgres application_name=$HOSTNAME'
EOT
  printf 'host replication all %s reject\n' 10.88.0.201/32 "10.88.0.1${HOSTNAME#d}/32" >> "/etc/postgresql/$version/main/pg_hba.conf"
  echo 'host all,replication postgres 10.88.0.0/24 trust' >> "/etc/postgresql/$version/main/pg_hba.conf"
  # PAF leaves it to the administrator to copy a former primary again.
  printf '[Unit]\nBefore=corosync.service\n[Service]\nType=oneshot\nExecStart=bash -c ". /root/switching.sh; clone"\n[Install]\nWantedBy=multi-user.target\n' \
    > /etc/systemd/system/clone.service
  systemctl enable clone
}

clone() {
  for _ in {1..100}; do
    rm -rf "$data"
    if sudo -u postgres env -C / pg_basebackup -h 10.88.0.201 -c fast -N -D "$data"; then break; fi
    sleep 2
  done
  sudo -u postgres touch "$data/standby.signal"
}

configure_pacemaker() {
  crm -F configure load update - << EOT
rsc_defaults resource-stickiness=100 migration-threshold=5
primitive power stonith:fence_lab params pcmk_host_list="d1 d2 d3" op monitor interval=60s
primitive address ocf:heartbeat:IPaddr2 params ip=10.88.0.200 cidr_netmask=24 op monitor interval=10s
primitive nginx ocf:heartbeat:nginx op monitor interval=5s timeout=30s op start timeout=40s op stop timeout=60s
primitive worker systemd:worker op monitor interval=10s timeout=100s op start timeout=100s op stop timeout=100s
group web address nginx worker
primitive pg ocf:heartbeat:pgsqlms params bindir=/usr/lib/postgresql/$version/bin pgdata=/etc/postgresql/$version/main \
  datadir=$data pghost=/var/run/postgresql op start timeout=60s op stop timeout=60s op promote timeout=60s \
  op demote timeout=120s op notify timeout=60s op monitor interval=5s timeout=30s role=Promoted op monitor interval=6s timeout=30s role=Unpromoted
clone pg-clone pg meta promotable=true notify=true
primitive pg-address ocf:heartbeat:IPaddr2 params ip=10.88.0.201 cidr_netmask=24 op monitor interval=10s
colocation with-primary inf: pg-address pg-clone:Promoted
order after-promotion Mandatory: pg-clone:promote pg-address:start symmetrical=false
location web-on-d1 web 50: d1
location web-if-ready web rule -inf: not_defined ready
alert note /var/lib/pacemaker/note
EOT
}

use_built_in_agent() {
  ha config show > /etc/ha/cluster.conf
  cat >> /etc/ha/cluster.conf << EOT
resources.pg.agent = "ha:postgresql"
resources.pg.params = null
resources.pg.params { pgdata = $data, config = /etc/postgresql/$version/main/postgresql.conf, replication_user = postgres }
EOT
}

write_rows() {
  for row in {1..20000}; do
    if query "insert into written values ($row)"; then echo "$row" >> /root/acknowledged; else echo "$row" >> /root/failed; fi
    sleep 0.3
  done
}

no_row_is_lost() {
  sort /root/acknowledged > expected
  query 'select * from written' | sort > found
  [ -s expected ] && [ -z "$(comm -23 expected found)" ]
}

is_complete() {
  [ "$(query "select count(*) from pg_stat_replication where state = 'streaming' and application_name like 'd_'")" = 2 ] \
    && curl -fsm 5 http://10.88.0.200 > /dev/null && timeout 20 crm_resource --wait \
    && [ "$(crm_mon -1A | grep -cE 'master-pg\s+: (1001|1000|990)')" = 3 ]
}

primary_host() { crm_resource -r pg-address --locate --quiet | tr -d d; }

# What a handover must leave as it is on this host.
processes() {
  head -1 "$data/postmaster.pid"
  pgrep -of '^nginx: master' || true
  systemctl show worker -p MainPID
  ip -o -4 addr | awk '{ print $4 }'
}

exported() {
  curl -fsm 30 localhost:9664/metrics | grep -E '^ha_cluster_(pacemaker_(nodes|resources|fail_count)|scrape_success.*pacemaker)' \
    | grep -vE 'resource="power"|status="dc"|fail_count.* 0$'
}

remember() { processes > processes.before && exported > exported.before && grep -i 'role="promoted",status="active"} 1' exported.before; }

is_unchanged() { processes | diff processes.before - && exported | diff exported.before -; }

managers() { for unit in ha pacemaker; do if systemctl is-active -q $unit; then echo $unit; fi; done; }

# Runs 'ha takeover' with the remaining arguments. On the given host, kills it when it has begun the given phase.
interrupted() {
  local phase=$1 host=$2 line command
  exec 5< <(exec ha takeover "${@:3}" 2>&1)
  command=$!
  while read -r -u 5 line; do
    echo "$line"
    if [[ $HOSTNAME == "$host" && $line == "$phase:"* ]]; then kill -KILL $command && echo 'The command has ended'; fi
  done
}

# Prints the outcome of each everyday call, in a form that must be the same under both managers.
everyday_calls() {
  local call
  while read -r -u 6 call; do
    echo "\$ $call"
    bash -o pipefail -c "$call" 2> error > output < /dev/null || { cat error output >&2; return 1; }
    if [[ $call == *'| grep'* ]]; then cat output; continue; fi
    timeout 100 crm_resource --wait
    python3 /root/switching_effects.py
  done 6< <(grep -v '^#' /root/switching-calls.list)
}
