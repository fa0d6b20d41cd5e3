# What production.txt uses in addition to looks.sh.
# shellcheck shell=bash
export BIN=/usr/lib/postgresql/17/bin CONF=/etc/postgresql/17/main DATA=/var/lib/postgresql/17/main
export POOL='host=10.88.0.14 port=6432 user=app dbname=postgres'
export STREAM='host=10.88.0.200 user=replicator dbname=postgres connect_timeout=3 tcp_user_timeout=5000'
export FIRST='host=10.88.0.200 user=app dbname=postgres connect_timeout=2'
export SITES='host=10.88.0.200,10.88.0.201 user=app dbname=postgres target_session_attrs=read-write connect_timeout=2'

pg() { (cd / && sudo -u postgres "$@"); }

# Prints the tokens. Five hosts on one machine need more tolerance for pauses.
make_cluster() {
  ha cluster make "$@" 2>&1 | sed -n 's/^ *ha cluster join //p' | xargs
  sed -i 's/^lost-after.*/lost-after = 8s/; s/^revision.*/revision = 50/' /etc/ha/nodes.conf
  systemctl restart ha
}

# The package's example, with the last number of the virtual IP and the nodes.
site_file() {
  {
    echo "fencing.power { agent = fence_lab, targets = [$2] }"
    sed -n '/^rsc-defaults/p; /^resources/,$p' /usr/share/doc/ha/hocon/examples/postgres.conf \
      | sed "s,/15/,/17/,; s/10.0.0.200/10.88.0.$1/; /replication_password/d"
  } > /etc/ha/cluster.conf
}

# Both standbys could take over, with all slots. A slot's copy becomes usable at the next snapshot in the WAL.
ready() {
  psql -Xq 'host=10.88.0.200 user=replicator dbname=postgres connect_timeout=2' -c 'select pg_log_standby_snapshot()' > /dev/null
  sleep 1
  replicated postgresql > status && ! grep 'not ready' status
}

switch_over() {
  for _ in $(seq 120); do
    if ready; then break; fi
  done
  ha move db-clone --allow vip --wait
}

write_rows() {
  local id
  for id in $(seq "${1:-1}" $((${1:-1} + 20000))); do
    if timeout 20 $BIN/psql -Xq "$POOL" -c "insert into t values ($id)"; then echo "$id" >> /srv/acknowledged; fi
    sleep 0.2
  done
}

# The file has every acknowledged row.
lacks_none() { [ "$(wc -l < /srv/acknowledged)" -gt 50 ] && ! grep -vxFf "$1" /srv/acknowledged; }
