# What adoption.txt uses in addition to looks.sh. Hosts 1 to 3 are the cluster, and host 4 is the client.
# shellcheck shell=bash
export CONF=/etc/postgresql/15/main DATA=/var/lib/postgresql/15/main VIP=10.88.0.200

# Applies a promotable clone with the given name, agent and parameters, and a virtual IP on its primary.
configure() {
  cat > /etc/ha/cluster.conf << EOT
fencing.power { agent = fence_lab, targets = [d1, d2, d3] }
rsc-defaults.resource-stickiness = 100
resources.vip { agent = "ha:vip", params.ip = $VIP }
resources.$1 {
  agent = "$2"
  params { $3 }
  op { start.timeout = 120s, stop.timeout = 120s, promote.timeout = 120s, demote.timeout = 120s, notify.timeout = 90s }
  op.monitor { interval = 4s, timeout = 60s, role = Unpromoted }
  op.monitor-p { name = monitor, interval = 3s, timeout = 60s, role = Promoted }
}
clones.$1-clone { of = $1, meta { promotable = true, notify = true } }
constraints.colocation.vip-with-primary { rsc = vip, with-rsc = $1-clone, with-rsc-role = Promoted, score = INFINITY }
constraints.order.then-vip { first = $1-clone, first-action = promote, then = vip, then-action = start, symmetrical = false }
EOT
}

remove() {
  sed -i '/^resources/,$d' /etc/ha/cluster.conf
  ha apply --remove "$1" --remove vip --yes --wait=200s
}

# Runs an SQL statement or a Redis command through the virtual IP.
ask() {
  case $(cat /root/kind) in
    postgresql) PGCONNECT_TIMEOUT=5 timeout 20 psql -XqAt -h $VIP -U postgres -c "$1" ;;
    mariadb) timeout 20 mariadb -N -h $VIP -u app -e "$1" test ;;
    redis) timeout 20 redis-cli -e -h $VIP <<< "$1" ;;
  esac
}

write_row() {
  if [ "$(cat /root/kind)" = redis ]; then
    ask "rpush written $1" | grep -qE '^[0-9]+$'
  else
    ask "insert into written values ($1)"
  fi
}

write_rows() {
  for row in {1..20000}; do
    if write_row "$row"; then echo "$row" >> /root/acknowledged; else echo "$row" >> /root/failed; fi
    sleep 0.2
  done
}

begin_writing() {
  : > acknowledged
  : > failed
  systemd-run -u writer bash -c '. /root/adoption.sh; write_rows'
}

end_writing() {
  local all='select * from written'
  [ "$(cat /root/kind)" = redis ] && all='lrange written 0 -1'
  systemctl stop writer
  sort acknowledged > expected
  ask "$all" | sort > found
  [ -s expected ] && [ -z "$(comm -23 expected found)" ]
}

server_pid() { pgrep -ox 'postgres|mariadbd|redis-server'; }

primary_host() { ha status vip | sed -nE 's/.* vip .* started +d([123]).*/\1/p'; }

# Both replicas could take over.
replicated() {
  ha status > shown
  cat shown
  [ "$(grep -c 'sync replica' shown)" = 2 ] && healthy 3
}

# No replica has been copied again either.
adopted() { replicated && ! grep -q 'ha-kept' shown; }

# The replicas that the primary has, as the old agent's server shows them.
replicas() {
  case $(cat /root/kind) in
    postgresql) ask "select count(*) from pg_stat_replication where state = 'streaming'" ;;
    mariadb) ask "select count(*) from information_schema.processlist where command = 'Binlog Dump'" ;;
    redis) ask 'info replication' | grep -c state=online ;;
  esac
}

new_mariadb() {
  rm -rf /var/lib/mysql/{*,.ha*}
  printf '[mysqld]\nbind-address = *\nlog_bin = old-bin\nserver_id = %s\n' "${HOSTNAME#d}" > /etc/mysql/mariadb.conf.d/90-lab.cnf
  mariadb-install-db --user=mysql --skip-log-bin --skip-test-db > /dev/null
  systemctl start mariadb
  mariadb << 'EOT'
set sql_log_bin = 0;
create database test;
create table test.written (id int);
create user app;
grant all on test.* to app;
grant process on *.* to app;
create user copier identified by 'for-the-lab', copier@localhost identified by 'for-the-lab';
grant replication slave on *.* to copier;
grant all on *.* to copier@localhost;
EOT
  # The agent mariadb promotes no server that has no GTID.
  [ "${1:-}" != with-gtid ] || mariadb -e "set session server_id = 1; create database seeded; set global gtid_slave_pos = '0-1-1'"
  systemctl stop mariadb
}
