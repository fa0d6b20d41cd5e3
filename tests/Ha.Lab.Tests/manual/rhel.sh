# What rhel.txt uses in addition to looks.sh. It gives a Debian 12 host the files of RHEL 9, as the spec files that
# DistributionTable names have them. The programs are still Debian's builds.
# shellcheck shell=bash
UNITS=/usr/lib/systemd/system

# Writes the unit NAME, which runs COMMAND as USER. Further arguments are lines of its section Service.
write_unit() { # NAME USER COMMAND [LINE...]
  printf '%s\n' '[Service]' Type=notify "User=$2" "ExecStart=$3" "${@:4}" '[Install]' WantedBy=multi-user.target > "$UNITS/$1.service"
  systemctl daemon-reload
}

remove_cluster_packages() {
  rm -rf /usr/lib/ocf /usr/share/fence /etc/corosync /usr/sbin/{crm*,cibadmin,attrd_updater,pacemaker*,corosync*,stonith*}
  find /usr/sbin -name 'fence_*' ! -name fence_lab -delete
  # A minimal installation may lack all of these. rhel.txt puts nft and libpcap back.
  rm -f /usr/bin/{fuser,killall,ipmitool,python3*,perl*,rsync,socat,sudo}
  mv /usr/sbin/nft /root/
  mv "$(realpath /usr/lib/*/libpcap.so.0.8)" /root/libpcap.so.1
  rm -f /usr/lib/*/libpcap.so.*
}

remove_debian_files() {
  rm -rf /etc/{postgresql,postgresql-common,mysql,debian_version,default/redis-server} /etc/init.d/{postgresql,mariadb,redis-server} \
    /var/{lib,log}/{postgresql,mysql} /run/mysqld /usr/lib/tmpfiles.d/{postgresql-common,mariadb}.conf \
    /usr/lib/systemd/system-generators/postgresql-generator "$UNITS"/{postgresql,pg_,mariadb,mysql,redis}* \
    /usr/bin/{pg_*,psql,apt,apt-get,dpkg*}
  printf '%s\n' 'NAME="Red Hat Enterprise Linux"' 'ID="rhel"' 'ID_LIKE="fedora"' 'VERSION_ID="9.4"' > /usr/lib/os-release
}

# PostgreSQL looks for its libraries in ../lib, relative to its programs.
lay_out_postgresql() { # PREFIX DATA UNIT
  mkdir -p "$1/bin" "$1/lib"
  cp -a /root/postgresql/bin/* "$1/bin/"
  cp -a /root/postgresql/lib/*.so "$1/lib/"
  runuser -u postgres -- mkdir -p -m 700 "$2"
  write_unit "$3" postgres "$1/bin/postmaster -D \${PGDATA}" "Environment=PGDATA=$2" KillMode=mixed KillSignal=SIGINT
}

prepare_postgresql() {
  cp -a /usr/lib/postgresql/15 /root/postgresql
  rm -r /usr/lib/postgresql
  usermod -d /var/lib/pgsql postgres
  install -d -o postgres -g postgres -m 700 /var/lib/pgsql
  echo 'd /run/postgresql 0755 postgres postgres -' > /usr/lib/tmpfiles.d/postgresql.conf
}

lay_out_appstream() {
  lay_out_postgresql /usr /var/lib/pgsql/data postgresql
  rm /usr/bin/pg_config
}

replace_appstream_with_pgdg() {
  local program
  for program in /root/postgresql/bin/*; do rm -f "/usr/bin/${program##*/}"; done
  rm -r "$UNITS/postgresql.service" /var/lib/pgsql/data*
  lay_out_postgresql /usr/pgsql-15 /var/lib/pgsql/15/data postgresql-15
  ln -s /usr/pgsql-15/bin/psql /usr/bin/psql
}

lay_out_mariadb() {
  mv /usr/sbin/mariadbd /usr/libexec/
  rm /usr/sbin/mysqld
  ln -s mariadbd /usr/libexec/mysqld
  sed -i 's,/sbin/mariadbd,/libexec/mariadbd,' /usr/bin/mariadb-install-db
  usermod -d /var/lib/mysql mysql
  install -d -o mysql -g mysql /var/lib/mysql /var/log/mariadb /run/mariadb
  echo 'd /run/mariadb 0755 mysql mysql -' > /usr/lib/tmpfiles.d/mariadb.conf
  mkdir /etc/my.cnf.d
  # RHEL's client has this socket compiled in.
  printf '%s\n' '[client]' socket=/var/lib/mysql/mysql.sock '!includedir /etc/my.cnf.d' > /etc/my.cnf
  printf '%s\n' '[mysqld]' datadir=/var/lib/mysql socket=/var/lib/mysql/mysql.sock log-error=/var/log/mariadb/mariadb.log \
    pid-file=/run/mariadb/mariadb.pid > /etc/my.cnf.d/mariadb-server.cnf
  write_unit mariadb mysql '/usr/libexec/mariadbd --basedir=/usr'
}

lay_out_redis() {
  mv /usr/bin/redis-check-rdb /usr/bin/redis-server
  ln -s redis-server /usr/bin/redis-check-rdb
  sed -i -e 's/^daemonize .*/daemonize no/' -e 's,^pidfile .*,pidfile /var/run/redis_6379.pid,' \
    -e 's,^logfile .*,logfile /var/log/redis/redis.log,' /etc/redis/redis.conf
  chown -R redis:root /etc/redis
  chmod 750 /etc/redis
  write_unit redis redis '/usr/bin/redis-server /etc/redis/redis.conf --daemonize no --supervised systemd' RuntimeDirectory=redis
}

become_rhel() {
  remove_cluster_packages
  remove_debian_files
  prepare_postgresql
  lay_out_appstream
  lay_out_mariadb
  lay_out_redis
}

as_postgres() { (cd / && runuser -u postgres -- "$@"); }

# A server with three orders that runs under its unit, as before the cluster existed.
old_postgresql() { # PREFIX DATA UNIT
  as_postgres "$1/bin/initdb" --no-sync -A peer --auth-host=ident "$2" > /dev/null
  printf '%s\n' 'logging_collector = on' "log_filename = 'postgresql-%a.log'" "listen_addresses = '*'" >> "$2/postgresql.conf"
  printf 'host %s all 10.88.0.0/24 scram-sha-256\n' all replication >> "$2/pg_hba.conf"
  systemctl enable --now "$3"
  as_postgres psql -v ON_ERROR_STOP=1 << 'EOT'
create role replicator login replication password 'for-the-lab';
grant execute on function pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), pg_read_binary_file(text),
  pg_read_binary_file(text, bigint, bigint, boolean) to replicator;
create role app login password 'for-the-lab';
grant create on schema public to app;
create table orders as select generate_series(1, 3) as id;
EOT
}

old_mariadb() {
  mariadb-install-db --rpm --user=mysql --basedir=/usr > /dev/null
  systemctl enable --now mariadb
  mariadb -e 'create table test.orders select seq as id from test.seq_1_to_3; grant all on test.* to app identified by "for-the-lab"'
  mariadb -e "delete from mysql.global_priv where user = ''"
}

# The sum of the orders, which a local client reads through its default socket.
orders() { # KIND
  case $1 in
    postgresql) as_postgres psql -Atc 'select sum(id) from orders' ;;
    mariadb) mariadb -Ne 'select sum(id) from test.orders' ;;
    redis) REDISCLI_AUTH=for-the-lab redis-cli get orders ;;
  esac
}
