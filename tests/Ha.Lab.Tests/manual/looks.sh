# What the scripts in hosts/ use beside the manual's commands; every shell on their hosts reads it.

# N nodes are online, and the cluster has nothing left to do.
calm() {
  local status
  status=$(curl -sSm 10 --unix-socket /run/ha/api.sock http://ha/v1/status | tr -d ' \n')
  echo "$status"
  [[ $status == *"\"nodesOnline\":$1"* && $status == *'"transition":"settled"'* && $status != *'"coordinator":""'* ]]
}

healthy() { calm "$1" > /dev/null && ha status --exit-code; }

# This host has the address that ends so.
holds() { ip -o addr | grep -F " 10.88.0.$1/"; }

serves() { holds 100 && curl -fsSm 5 http://10.88.0.100 > /dev/null; }

# A unit neither runs nor starts at boot.
off() { ! systemctl is-active "$1" && [ "$(systemctl is-enabled "$1")" = disabled ]; }

sql() { (cd / && sudo -u postgres psql -At -v ON_ERROR_STOP=1 "$@"); }

# An example of the package becomes the cluster file, with the lab's names, addresses and power switch.
example() {
  sed -E -e 's/\b(pg|db|re|r)([123])\b/n\2/g' -e 's/\[10\.0\.0\..(.)\]/[10.88.0.1\1]/' -e 's/10\.0\.0\.1\//10.88.0.150\//' \
    -e 's/10\.0\.0\./10.88.0./' -e 's/^_ipmi .*/_ipmi { agent = fence_lab }/' -e 's/, params.ip = [0-9.]+//' \
    "/usr/share/doc/ha/hocon/examples/$1.conf" > /etc/ha/cluster.conf
}

# Prints the options that allow the next configuration to delete any of the present resources.
removals() { ha config export | sed -n 's/.*<primitive id="\([^"]*\)".*/--remove=\1/p'; }

# The cluster runs nothing any more, for the next page.
empty() {
  sed '/^resources/,$d' /etc/ha/cluster.conf > empty.conf
  ha apply empty.conf $(removals) --yes --wait=120s
}

# The node with a database's address.
primary() { ha status vip | sed -nE 's/.* vip .* started +(n[123]).*/\1/p'; }

# The cluster's record of a database of this kind counts on both replicas.
replicated() { /run/ha/tools/crm_attribute -Gqn "$1-record-db" | grep -E " $(primary) .* n.,n.$" && healthy 3; }

guest_here() { [ "$(virsh domstate guest)" = running ]; }

guest_absent() { [ -z "$(pgrep qemu-system)" ]; }

# Counts the lines with this text in libvirt's log of the guest.
guest_log() { grep -c -e "$1" /var/log/libvirt/qemu/guest.log; }

# load NAME COMMAND: repeats the command with a rising $N, and lists each N in /run/NAME.ok or /run/NAME.failed.
load() { echo "$2" > "/run/$1.sh"; : > "/run/$1.ok"; mark "$1"; systemd-run -q -u "load-$1" bash -c ". /root/looks.sh; repeat $1"; }

repeat() {
  while export N=$((N + 1)); do
    if timeout 10 bash "/run/$1.sh"; then echo "$N" >> "/run/$1.ok"; else echo "$N" >> "/run/$1.failed"; fi
    sleep 0.3
  done
}

mark() { for name; do wc -l < "/run/$name.ok" > "/run/$name.mark"; done; }

# Each of these loads has succeeded three times since its mark.
served() { for name; do [ "$(wc -l < "/run/$name.ok")" -gt $(($(cat "/run/$name.mark") + 2)) ] || return; done; }

# The boot and the oldest process of each name, which a restart would change.
identity() { cat /proc/sys/kernel/random/boot_id; for name; do pgrep -ox "$name" || echo none; done; }
