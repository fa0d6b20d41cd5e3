# deploy/package rpm puts the files together and gives the version; this only wraps them.
Name: ha
Version: %{version}
Release: 1
Summary: High-availability cluster manager
License: Apache-2.0
# Libraries and programs, because Red Hat and SUSE name their packages differently.
Requires: libc.so.6(GLIBC_%{glibc})(64bit), libstdc++.so.6(GLIBCXX_3.4.22)(64bit), libgcc_s.so.1()(64bit)
Requires: (libssl.so.3()(64bit) or libssl.so.1.1()(64bit))
Requires: /usr/bin/setpriv, /usr/bin/setsid
Requires(pre): /usr/bin/grep, /usr/bin/install
Requires(post): /usr/bin/find, /usr/bin/getent, /usr/bin/mktemp, /usr/sbin/groupadd
Requires(preun): /usr/bin/grep
Recommends: libpcap.so.1()(64bit)
Suggests: resource-agents, nftables, corosync, python3
AutoReqProv: no
%global __os_install_post %{nil}
%global _build_id_links none
# In FIPS mode, rpm refuses MD5. 8 is SHA-256.
%global _binary_filedigest_algorithm 8

%description
HaCluster keeps services, virtual IPs and databases running on a group of hosts, with automatic failover and fencing.
It uses Pacemaker's terms, runs OCF and fence agents unchanged, and explains why a resource is not running.

%install
cp -a %{tree}/. %{buildroot}/

%files
%defattr(-,root,root,-)
/usr/bin/ha
/usr/lib/ha
%dir /usr/libexec/ha
/usr/libexec/ha/base
/usr/libexec/ha/daemon
/usr/libexec/ha/versions
%verify(not link mtime) /usr/libexec/ha/current
/usr/lib/firewalld/services/ha.xml
/usr/lib/systemd/system/*
/usr/lib/systemd/system-generators/ha-engine
/usr/lib/systemd/system-generators/ha-sbd
/usr/lib/systemd/system-generators/ha-units
/usr/share/bash-completion/completions/ha
/usr/share/zsh/site-functions/_ha
/usr/share/fish/vendor_completions.d/ha.fish
/usr/share/man/man5/*
/usr/share/man/man8/*
/usr/share/ha
%doc /usr/share/doc/ha
%dir /etc/ha

%pre -f %{preinst}

%post
/usr/libexec/ha/versions activate
getent group haclient > /dev/null || groupadd --system haclient
/usr/share/ha/selinux/module load
# Earlier releases created these files for root only. They hold no secret, and members of haclient must read them.
for file in /etc/ha/node.conf /etc/ha/nodes.conf; do
  if [ -f $file ] && [ -n "$(find $file -user root -perm 600)" ]; then chgrp haclient $file; chmod 640 $file; fi
done
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  if [ "$1" = 1 ] && [ -e /var/lib/ha/log.db ] && ! systemctl is-enabled -q ha; then
    echo "This host belongs to a cluster, but ha.service is disabled. To rejoin, run 'systemctl enable --now ha'."
  fi
fi

%preun
# firewalld discards its whole configuration if a rule names an unknown service.
if [ "$1" = 0 ] && [ ! -e /etc/firewalld/services/ha.xml ] && grep -rqs --include='*.xml' 'service.*="ha"' /etc/firewalld; then
  install -D -m 644 /usr/lib/firewalld/services/ha.xml /etc/firewalld/services/ha.xml || true
  echo "A firewalld rule uses the service 'ha'. Delete /etc/firewalld/services/ha.xml after you have removed that rule." >&2
fi
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then
  systemctl disable -q --now ha ha-vrrp 2> /dev/null || systemctl stop ha ha-vrrp || exit 1
fi
if [ "$1" = 0 ]; then /usr/share/ha/selinux/module remove; fi

%postun
if [ "$1" = 0 ]; then rm -rf /usr/libexec/ha; fi
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then systemctl daemon-reload; fi

%posttrans
# What runs on this host goes on while the program is exchanged.
if [ -d /run/systemd/system ]; then
  # ha.service starts after this target. The other nodes would fence a host that waits for it without a daemon.
  if systemctl is-active -q ha; then systemctl start network-online.target || true; fi
  for unit in ha ha-vrrp; do
    if systemctl is-active -q $unit; then systemctl restart $unit || echo "Run 'journalctl -u $unit' to see why $unit did not start." >&2; fi
  done
fi
/usr/libexec/ha/versions prune
