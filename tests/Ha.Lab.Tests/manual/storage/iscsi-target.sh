#!/bin/bash
# Exports the local disk of host 3 over iSCSI, through the kernel's target, on the management network.
set -e
modprobe -a target_core_iblock iscsi_target_mod
# The target looks for this directory when a key is registered.
mkdir -p /var/target/pr
disk=/sys/kernel/config/target/core/iblock_0/shared
group=/sys/kernel/config/target/iscsi/iqn.2026-01.invalid.lab:shared/tpgt_1
mkdir -p "$disk" "$group/lun/lun_0" "$group/np/$(getent hosts san | cut -d ' ' -f 1):3260"
echo udev_path=/dev/disk/by-id/virtio-local > "$disk/control"
echo 0123456789 > "$disk/wwn/vpd_unit_serial"
echo 1 > "$disk/enable"
ln -s "$disk" "$group/lun/lun_0/"
echo 0 > "$group/attrib/authentication"
for node in n1 n2 n3; do
  mapping=$group/acls/iqn.2026-01.invalid.lab:$node/lun_0
  mkdir -p "$mapping"
  ln -s "$group/lun/lun_0" "$mapping/"
done
echo 1 > "$group/enable"
