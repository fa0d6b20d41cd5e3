#!/bin/bash
# Functions for the scripts on the hosts of deploy/lab/kernels. Every shell on their hosts reads this file.

# Patching code to count its calls more than doubles the time of an emulated command.
export DOTNET_TC_CallCounting=0

# An emulated daemon can take minutes for its first change.
ha() { if [[ $1 = status || $* = *--timeout* ]]; then command ha "$@"; else command ha "$@" --timeout 240s; fi; }

# Makes the timeouts and monitor intervals of the generated file ten times longer, for the same reason.
slow_down() { sed -Ei 's/(timeout|interval) = ([0-9]+)s/\1 = \20s/g' /etc/ha/cluster.conf; }

# An emulated host can take longer to answer than DRBD's default of 0.5 s.
slow_down_drbd() {
  sed -i 's/protocol C;/& ping-timeout 100; timeout 150; ping-int 20; connect-int 20;/
    s/"PATH=/"DOTNET_TC_CallCounting=0 PATH=/' /etc/drbd.d/r0.res
}

# Prints the code block of a page that contains a text, with the lab's addresses.
block() {
  awk -v text="$2" '/^ *```/ { if (inside && index(lines, text)) { printf "%s", lines; exit } inside = !inside; lines = ""; next }
    { sub(/^   /, ""); lines = lines $0 "\n" }' "/root/$1.md" | sed 's/10\.0\.0\./10.88.0./g' | grep .
}

# Both nodes, or as many as given, are online, and the cluster has nothing left to do.
calm() {
  local status
  status=$(ha status --json | tr -d ' \n')
  echo "$status"
  [[ $status == *'"nodesOnline":'"${1:-2},"* && $status == *'"transition":"settled"'* && $status != *'"coordinator":""'* ]]
}

healthy() { calm "$@" > /dev/null && ha status --exit-code; }

# Reads only the mount table, because any access to a frozen file system hangs.
mounted() { grep ' /srv/data ext4 rw' /proc/mounts; }

has_uploads() { grep ' /srv/uploads ext4 rw' /proc/mounts; }

cluster_link() { ip -br address | awk '/ 10\.88\./ { print $1 }'; }

# Steps 2 to 7 of docs/postgresql.md.
prepare_postgresql() {
  local config=/etc/postgresql/15/main
  echo "listen_addresses = '*'" >> $config/postgresql.conf
  printf 'host %s all 10.88.0.0/24 scram-sha-256\n' all replication >> $config/pg_hba.conf
  if [ "$HOSTNAME" != n1 ]; then
    mkdir aside
    mv /var/lib/postgresql/15/main/* aside
    return
  fi
  pg_ctlcluster 15 main start
  { block postgresql 'grant execute'; block postgresql 'create role app'; } |
    sed "1i create role replicator login replication password '...';" | sed 's/\.\.\./for-the-lab/' |
    (cd / && runuser -u postgres -- psql -q -v ON_ERROR_STOP=1)
  pg_ctlcluster 15 main stop
}

unmounted() { ! mounted; }

# DRBD has two current copies, and the handler's constraint is gone.
replicated() { grep 'cs:Connected.*ds:UpToDate/UpToDate' /proc/drbd && ! peer_banned; }

peer_banned() { /run/ha/tools/cibadmin -Q -o constraints | grep drbd-fence-by-handler-r0-drbd-clone; }

boot_id() { cat /proc/sys/kernel/random/boot_id; }

# On the NFS client: the server has acknowledged 20 more rows than the given number, and no write has failed.
wrote_after() { systemctl is-active writer && [ "$(rows)" -gt $(($1 + 20)) ]; }

rows() { wc -l < /run/acknowledged; }

# On the observer: the nodes that have written to the shared disk, in order and without repetitions.
writers() { uniq /run/writers | xargs; }

# Blocks only the switch's port, because the test's own commands come from the same address.
block_power_switch() { ip rule add ipproto tcp dport 9000 blackhole; }

# The number of keys that are registered with the iSCSI disk. The first command after a fencing only reports that.
keys() { sg_turs /dev/sda > /dev/null 2>&1 || true; sg_persist -n -i -k /dev/sda | grep -c '^ *0x'; }

# The iSCSI disk refuses a write from this host. The sector is one that LVM leaves unused.
write_is_refused() {
  local status=0
  sg_turs /dev/sda || true
  sg_raw -s 512 -i /dev/zero /dev/sda 2a 00 00 00 00 00 00 00 01 00 || status=$?
  # This is sg3_utils' exit status for a reservation conflict.
  [ $status = 24 ]
}

# The output of ha check has no finding, except that an emulated agent or systemd was too slow to describe a resource.
no_findings() {
  ! grep -E '^(warning|error) ' "$1" | grep -vE 'HA2127 .* (did not return its metadata within|validate-all timed out after)'
}

# The boot, the oldest process of each service, and the IDs of the mounts, which a restart would change.
identity() { boot_id; pgrep -ox postgres; pgrep -of shop.py || true; pgrep -ox nfsd || true; awk '$5 ~ "^/srv/"' /proc/1/mountinfo; }

mark_loads() { rows > /run/rows.mark; wc -l < /run/written > /run/written.mark; }

# The uploads and the NFS writes have both continued since mark_loads.
both_serve() {
  [ "$(rows)" -gt $(($(cat /run/rows.mark 2> /dev/null) + 2)) ] && [ "$(wc -l < /run/written)" -gt $(($(cat /run/written.mark 2> /dev/null) + 2)) ]
}
