# A resource of a Pacemaker cluster, with timeouts for emulated hosts.
resource r0 {
  device /dev/drbd0;
  disk /dev/disk/by-id/virtio-local;
  meta-disk internal;
  net { protocol C; ping-timeout 100; timeout 150; ping-int 20; connect-int 20; }
  disk { fencing resource-and-stonith; }
  handlers {
    fence-peer   "DOTNET_TC_CallCounting=0 /usr/lib/drbd/crm-fence-peer.9.sh";
    unfence-peer "DOTNET_TC_CallCounting=0 /usr/lib/drbd/crm-unfence-peer.9.sh";
  }
  on n1 { address 10.88.0.11:7789; }
  on n2 { address 10.88.0.12:7789; }
}
