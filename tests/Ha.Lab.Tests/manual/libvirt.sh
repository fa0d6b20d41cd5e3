# What libvirt.txt uses in addition to looks.sh. The hypervisors have the addresses .11 and .12, the storage server .13,
# and their guests n1 and n2 the addresses .21 and .22.
# shellcheck shell=bash

# Makes the root of this host into a disk image, and serves one copy to each guest.
serve_disks() {
  local n
  mkdir /srv/{lower,changes,tree,disks}
  mount --bind / /srv/lower
  mount -t tmpfs tmpfs /srv/changes
  mkdir /srv/changes/{upper,work}
  mount -t overlay overlay -o lowerdir=/srv/lower,upperdir=/srv/changes/upper,workdir=/srv/changes/work /srv/tree
  chroot /srv/tree bash -ec 'source /root/libvirt.sh; become_guest'
  mkfs.ext4 -q -d /srv/tree /srv/disks/image 4G
  for n in 1 2; do
    qemu-img create -q -f qcow2 -F raw -b /srv/disks/image "/srv/disks/$n"
    systemd-run qemu-nbd --persistent --shared=2 --cache=unsafe --port "1081$n" "/srv/disks/$n"
  done
}

# Runs in the image. The lab has masked the units that a host with a kernel of its own needs.
become_guest() {
  local n
  rm -rf /etc/hostname /srv/* /usr/lib/udev/rules.d/*libvirt* /usr/bin/qemu-* /usr/share/{doc,locale,man,qemu}
  find /lib/modules -type d \( -name gpu -o -name media -o -name sound -o -name ethernet -o -name wireless \) -prune -exec rm -r {} +
  find /etc/systemd/system -lname /dev/null -delete
  : > /etc/machine-id
  systemctl enable systemd-networkd ssh
  systemctl mask timers.target getty.target e2scrub_reap.service systemd-logind.service ldconfig.service
  for n in 1 2; do
    printf '[Match]\nMACAddress=02:00:00:00:88:2%s\n[Network]\nAddress=10.88.0.2%s/24\nLinkLocalAddressing=no\n' $n $n \
      > "/etc/systemd/network/n$n.network"
    echo "10.88.0.2$n n$n" >> /etc/hosts
  done
  # The history writer takes minutes of CPU time under emulation.
  echo 'history-events = 0' >> /etc/ha/node.conf
}

# Accepts the SSH key on standard input, and uses it. Its text is also the key of fence_xvm.
share_key() {
  install -D -m 600 /dev/stdin /root/.ssh/id_ed25519
  install -D -m 600 /root/.ssh/id_ed25519 /etc/cluster/fence_xvm.key
  ssh-keygen -yf /root/.ssh/id_ed25519 > /root/.ssh/authorized_keys
  printf 'UsePAM no\nPasswordAuthentication no\n' > /etc/ssh/sshd_config.d/lab.conf
}

# libvirt runs without isolation, and listens without authentication on a network that has no way out.
become_hypervisor() { # NUMBER
  local n version
  mkdir /dev/net
  mknod /dev/net/tun c 10 200
  ip link add br0 address "02:00:00:00:88:1$1" up type bridge mcast_snooping 0
  ip address flush dev eth0
  ip link set eth0 master br0
  ip address add "10.88.0.1$1/24" dev br0
  version=$(ls /lib/modules)
  cp "/boot/vmlinuz-$version" /boot/lab-kernel
  mktirfs -o /boot/lab-initrd -m no -M no --include-modules=virtio_pci,virtio_blk,crc32c_generic,ext4 "$version"
  printf '%s\n' 'security_driver = "none"' 'namespaces = []' 'cgroup_controllers = []' 'user = "root"' 'group = "root"' \
    'remember_owner = 0' 'stdio_handler = "file"' >> /etc/libvirt/qemu.conf
  printf 'auth_tcp = "none"\nhost_uuid = "%s"\n' "$(cat /proc/sys/kernel/random/uuid)" >> /etc/libvirt/libvirtd.conf
  systemctl enable --now libvirtd.socket libvirtd-tcp.socket
  for n in 1 2; do domain $n | virsh define /dev/stdin; done
  cat > /etc/fence_virt.conf << EOT
fence_virtd { listener = "multicast"; backend = "libvirt"; }
listeners { multicast { key_file = "/etc/cluster/fence_xvm.key"; address = "$(multicast "$1")"; interface = "br0"; } }
backends { libvirt { uri = "qemu:///system"; } }
EOT
  systemctl restart ssh fence_virtd
}

multicast() { echo "225.0.$1.12"; } # HYPERVISOR

# The kernel's options are those of deploy/lab/kernels, but only the watchdog ends a panic.
domain() { # NUMBER
  cat << EOT
<domain type='qemu'>
  <name>guest$1</name><uuid>7d1b1c5e-0c58-4a4f-9c53-3a6f0d5b8e2$1</uuid><memory unit='MiB'>1024</memory>
  <cpu><model>Nehalem</model></cpu><features><acpi/></features>
  <os>
    <type arch='x86_64' machine='pc'>hvm</type><kernel>/boot/lab-kernel</kernel><initrd>/boot/lab-initrd</initrd>
    <cmdline>root=/dev/vda rootfstype=ext4 rw console=ttyS0 quiet systemd.hostname=n$1 panic=0 mitigations=off cryptomgr.notests no_timer_check tsc=reliable norandmaps nokaslr</cmdline>
  </os>
  <devices>
    <disk type='network'><source protocol='nbd'><host name='10.88.0.13' port='1081$1'/></source><target dev='vda' bus='virtio'/></disk>
    <interface type='bridge'>
      <source bridge='br0'/><mac address='02:00:00:00:88:2$1'/><model type='virtio'/><driver name='qemu'/><rom enabled='no'/>
    </interface>
    <serial type='file'><source path='/root/console$1' append='on'/></serial>
    <rng model='virtio'><backend model='random'>/dev/urandom</backend></rng>
    <watchdog model='i6300esb' action='reset'/>
    <controller type='usb' model='none'/><memballoon model='none'/>
  </devices>
</domain>
EOT
}

# Runs a shell command on a guest. A key exchange takes seconds under emulation, so commands share one connection.
guest() { # NUMBER COMMAND...
  ssh -o BatchMode=yes -o StrictHostKeyChecking=accept-new -o LogLevel=ERROR -o KexAlgorithms=ecdh-sha2-nistp256 \
    -o ConnectTimeout=120 -o ServerAliveInterval=5 -o ServerAliveCountMax=12 \
    -o ControlMaster=auto -o ControlPersist=300 -o "ControlPath=/root/ssh$1" "10.88.0.2$1" "source looks.sh; be_patient; set -e; ${*:2}"
}

# An emulated daemon can take minutes for its first change, and counting calls doubles the time of a command.
be_patient() {
  export DOTNET_TC_CallCounting=0
  # shellcheck disable=SC2317,SC2329
  ha() { command ha "$@" --timeout 240s; }
}

# Writes and applies a configuration with the given fence agent and options.
init_with() {
  guest 1 "ha init service --unit nginx --http / --address 10.88.0.100 --fence $*"
  guest 1 "sed -i -E 's/(fencing-watchdog-timeout) = 20s/\1 = 80s/' /etc/ha/cluster.conf; apply_slowly"
}

# An emulated agent needs many seconds to start, and a guest can stall for half a minute on a busy machine.
apply_slowly() {
  printf '%s\n' 'op-defaults.timeout = 120s' 'cluster.properties.fencing-timeout = 180s' >> /etc/ha/cluster.conf
  mapfile -t named < <(removals)
  ha apply "${named[@]}" --yes --wait=600s
}

# Gives each node a level for each hypervisor, as fencing.md says for guests that migrate.
allow_migration() {
  guest 1 'cat > /etc/ha/cluster.conf; apply_slowly' << EOT
rsc-defaults.resource-stickiness = 100
resources.vip { agent = "ha:vip", params.ip = 10.88.0.100 }
resources.app { agent = "systemd:nginx", check { http = /, port = 80 } }
groups.service.members = [vip, app]
_virsh { agent = fence_virsh, target-map { n1 = guest1, n2 = guest2 } }
_virsh.params { username = root, identity_file = /root/.ssh/id_ed25519 }
fencing { first = \${_virsh} { params.ip = 10.88.0.11 }, second = \${_virsh} { params.ip = 10.88.0.12 } }
fencing-levels { n1 = [[first], [second]], n2 = [[first], [second]] }
EOT
}

# Under emulation, each call of ha takes many seconds of CPU time from the cluster.
test_has_ended() { sleep 20; guest 2 "curl -sSm 60 --unix-socket /run/ha/api.sock http://ha/v1/procedures | grep -E '\"state\": *\"(done|failed)'"; }

passed_with() { guest 2 ha test report | tee /dev/stderr | grep -zq "PASSED.*$1"; }

move_to() { guest "$1" "holds 100 || ha move service --to n$1 --wait=600s; serves"; } # NUMBER

boot_id() { guest "$1" cat /proc/sys/kernel/random/boot_id; } # NUMBER

# The guest has booted again, and the cluster is healthy with this number of nodes.
has_returned() { # NUMBER OLD_BOOT_ID NODES
  local now
  now=$(boot_id "$1") && [ "$now" != "$2" ] && guest "$1" healthy "$3"
}

# Crashes the kernel of a guest, and never that of a host of the lab, which is this machine's.
panic() { guest "$1" "[ \$(systemd-detect-virt) = qemu ]; systemd-run --on-active=2 sh -c 'echo c > /proc/sysrq-trigger'"; } # NUMBER
