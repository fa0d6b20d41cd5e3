# What cluster-test.txt uses in addition to looks.sh.
# shellcheck shell=bash

# Installs a fence agent that passes each call to fence_lab, unless the file /root/fault names a fault to plant.
install_agent() {
  cat > /usr/sbin/fence_planted << 'EOT'
#!/bin/bash
input=$(cat)
case $(cat /root/fault 2> /dev/null):$input in
  slow:*action=reboot* | slow:*action=off*) /usr/sbin/fence_lab <<< "$input" && sleep 2; exit ;;
  pretend:*action=reboot*) exit 0 ;;
  password:*device=second*action=status*) echo 'ERROR: Unable to connect/login to fencing device' >&2; exit 1 ;;
  swap:*) input=$(sed 's/^port=n1/port=was-n1/; s/^port=n2/port=n1/; s/^port=was-n1/port=n2/' <<< "$input") ;;
esac
exec /usr/sbin/fence_lab <<< "$input"
EOT
  chmod 755 /usr/sbin/fence_planted
}

# The test has ended in the given state.
ended() { ha procedures list | tee listed | grep -E "^ *cluster-test +$1 "; }

# Starts a test without waiting for it.
begin() { ha test cluster --yes --no-wait "$@"; }

# Clears what a planted fault has left, once all three nodes are back.
recover() {
  calm 3 > /dev/null
  if ended failed; then ha procedures cancel cluster-test; fi
  ha cleanup vip
  healthy 3
}
