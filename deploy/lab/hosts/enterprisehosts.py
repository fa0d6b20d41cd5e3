"""Three Debian 13 hosts as an enterprise sets them up: only IPv6, firewalld with its default zone, accounts from an
LDAP server through sssd, and an OpenSSL that has only its FIPS provider."""

import os
from concurrent.futures import ThreadPoolExecutor

from labs import LabError, wait

from hosts.debianhosts import LIMIT_S, DebianHosts

PACKAGES = "firewalld,nftables,sssd-ldap,libnss-sss,slapd,ldap-utils,openssl-provider-fips,postgresql,curl"
HOSTS = ("d1", "d2", "d3")
DIRECTORY_HOST = "d3"
NETWORK, CLIENT, GATEWAY = "fd88::", "fd88::1", "fe80::1"

# The hosts boot with an IPv4 address, which this unit replaces.
ONLY_IPV6 = f"""set -e
cat > /usr/local/sbin/only-ipv6 <<'END'
#!/bin/sh -e
ip -4 addr flush dev eth0
ip addr add {NETWORK}1$(hostname | tr -d d)/64 dev eth0 nodad
sysctl -qw net.ipv6.conf.all.forwarding=1
ip -6 route add default via {GATEWAY} dev eth0
printf '::1 localhost\\n{NETWORK}11 d1\\n{NETWORK}12 d2\\n{NETWORK}13 d3\\n' > /etc/hosts
END
chmod 755 /usr/local/sbin/only-ipv6
cat > /etc/systemd/system/only-ipv6.service <<'END'
[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/local/sbin/only-ipv6
[Install]
WantedBy=sysinit.target
END
systemctl enable -q --now only-ipv6
"""

# -pedantic turns on every check of the provider, such as the minimum lengths of keys.
ONLY_FIPS = """set -e
openssl fipsinstall -quiet -pedantic -module /usr/lib/*/ossl-modules/fips.so -out /etc/ssl/fipsmodule.cnf
cat > /etc/ssl/openssl.cnf <<'END'
config_diagnostics = 1
openssl_conf = init
.include /etc/ssl/fipsmodule.cnf
[init]
providers = providers
alg_section = algorithms
[providers]
fips = fips_sect
base = base
[base]
activate = 1
[algorithms]
default_properties = fips=yes
END
openssl sha256 /dev/null
if openssl md5 /dev/null; then exit 1; fi
"""

# The domain example.org has qualified names, as with Active Directory. The domain "services" has short ones.
# Cached entries expire at once, so that each lookup depends on sssd and tries the LDAP server.
SSSD = f"""set -e
umask 077
cat > /etc/sssd/sssd.conf <<'END'
[sssd]
domains = services, example.org
services = nss
[nss]
memcache_timeout = 0
END
for domain in services:false example.org:true; do cat >> /etc/sssd/sssd.conf <<END
[domain/${{domain%:*}}]
id_provider = ldap
auth_provider = none
ldap_uri = ldap://{DIRECTORY_HOST}
ldap_id_use_start_tls = false
ldap_search_base = ou=${{domain%:*}},o=lab
lookup_family_order = ipv6_only
entry_cache_timeout = 1
use_fully_qualified_names = ${{domain#*:}}
END
done
systemctl mask -q --now sssd-{{nss,autofs,pac,pam,ssh,sudo}}.socket
systemctl enable -q --now sssd
"""

SLAPD = """set -e
mkdir /srv/ldap
cat > /srv/ldap/slapd.conf <<'END'
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
moduleload /usr/lib/ldap/back_mdb
database mdb
suffix o=lab
directory /srv/ldap
END
slapadd -f /srv/ldap/slapd.conf
firewall-cmd -q --add-service=ldap
firewall-cmd -q --add-service=ldap --permanent
systemd-run -q --unit=directory -p Type=forking slapd -f /srv/ldap/slapd.conf -h ldap:///
"""

# By domain. Each user's primary group has the ID 5000 or 6000.
USERS = {"example.org": {"jo": 5001, "kim": 5002, "lee": 5003}, "services": {"dba": 6001, "postgres": 6002}}
GROUPS: dict[str, dict[str, tuple[int, list[str]]]] = {
    "example.org": {"domain users": (5000, []), "cluster operators": (5100, ["jo"])},
    "services": {"dba": (6000, []), "backup readers": (6100, ["dba"]), "haclient": (6200, ["dba"])},
}


def directory_entries() -> str:
    entries = ["dn: o=lab\nobjectClass: organization\no: lab\n"]
    for domain, users in USERS.items():
        base = f"ou={domain},o=lab"
        entries.append(f"dn: {base}\nobjectClass: organizationalUnit\nou: {domain}\n")
        entries += [
            f"dn: uid={name},{base}\nobjectClass: account\nobjectClass: posixAccount\nuid: {name}\ncn: {name}\n"
            f"uidNumber: {number}\ngidNumber: {number // 1000 * 1000}\nhomeDirectory: /\n"
            for name, number in users.items()
        ]
        entries += [
            f"dn: cn={name},{base}\nobjectClass: posixGroup\ncn: {name}\ngidNumber: {number}\n"
            + "".join(f"memberUid: {member}\n" for member in members)
            for name, (number, members) in GROUPS[domain].items()
        ]
    return "\n".join(entries)


class EnterpriseHosts(DebianHosts):
    """The hosts d1 to d3 of deploy/lab/debian, with the package but no cluster. The client is also their gateway."""

    client_addresses = tuple(f"{address}/64 dev hub nodad" for address in (CLIENT, GATEWAY))

    def __init__(self, name: str) -> None:
        super().__init__(name, len(HOSTS))
        os.environ.pop("HA_DEBIAN_ROOT", None)
        os.environ.update(HA_DEBIAN_RELEASE="trixie", HA_DEBIAN_WITH=PACKAGES)

    def shell(self, host: str, script: str, given: str = "") -> str:
        """Returns both output streams, and raises LabError unless the script succeeds."""
        return super().shell(host, f"exec 2>&1\n{script}", given)

    def install(self) -> None:
        self.boot("--no-services")
        self.start_switch(CLIENT)
        self.on_all(f"{ONLY_IPV6}{ONLY_FIPS}rm -rf /etc/corosync; systemctl enable -q --now firewalld")
        self.shell(DIRECTORY_HOST, SLAPD, directory_entries())
        self.on_all(SSSD)
        for host in HOSTS:
            self.wait_for(host, "getent group haclient", "6200")
        # The package then creates no group haclient. Only d1 has a local one, with members from the directory.
        members = ",".join(f"{name}@example.org" for name in USERS["example.org"])
        self.shell("d1", f"echo haclient:x:6200:{members} >> /etc/group")
        self.debian("install")

    def on_all(self, script: str, given: str = "") -> None:
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda host: self.shell(host, script, given), HOSTS))

    def expect(self, host: str, script: str, *texts: str) -> str:
        """Runs a script that may fail, and demands each text in its output."""
        said = self.shell(host, f"({script}); true")
        if missing := [text for text in texts if text not in said]:
            raise LabError(f"on {host}, '{script}' does not print {missing}:\n{said}")
        return said

    def wait_for(self, host: str, script: str, text: str, limit: float = LIMIT_S) -> None:
        wait(f"'{text}' from '{script}' on {host}", lambda: text in self.expect(host, script), every=0.5, limit=limit)

    def wait_healthy(self) -> None:
        wait("a HEALTHY cluster", self.is_healthy, every=1, limit=LIMIT_S)

    def report(self) -> str:
        for host in self.living():
            self.on(host, "systemctl", "kill", "-s", "CONT", "sssd", check=False)
        return super().report()
