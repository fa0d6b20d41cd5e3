# What hypervisors.txt uses in addition to looks.sh.
# shellcheck shell=bash

# fence_aws always calls the metadata service. Host 3 has that address, and the lab's network has no way out.
METADATA=169.254.169.254

has_no_way_out() { [ -z "$(ip route show default)$(ip -6 route show default)" ]; }

start_stand_ins() {
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=lab -days 2 -keyout key -out certificate \
    -addext subjectAltName=IP:10.88.0.13,DNS:ec2.eu-west-1.amazonaws.com
  ip address add "$METADATA/32" dev lo
  systemd-run python3 /root/hypervisors.py /root/certificate /root/key
}

# Makes this host trust the stand-ins' certificate, which is on standard input, and find them after every boot.
use_stand_ins() {
  tee -a /etc/ssl/certs/ca-certificates.crt > /etc/ssl/lab.pem
  install -D /dev/stdin /etc/systemd/system/ha.service.d/stand-ins.conf << EOT
[Service]
ExecStartPre=/bin/ip route replace $METADATA via 10.88.0.13
ExecStartPre=/bin/sh -c 'grep -q amazonaws /etc/hosts || echo 10.88.0.13 ec2.eu-west-1.amazonaws.com >> /etc/hosts'
EOT
}

# Writes and applies a configuration with the given fence agent and options.
init_with() {
  ha init service --unit nginx --http / --address 10.88.0.50 --fence "$@"
  mapfile -t named < <(removals)
  ha apply "${named[@]}" --yes --wait=120s
}
