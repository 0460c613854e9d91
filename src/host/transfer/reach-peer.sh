# shellcheck shell=sh
# `reach BIND NAME USER PORT ADDRESS [WORD]`, run in the directory of the key: ssh without any configuration file, with this
# key and the host key that evha knows. BIND is empty or the address to connect from.
# All calls to a peer share one connection, because `ufw limit ssh` refuses the sixth connection within 30 seconds.
# removeKey in run-key.ts ends that connection; after a crash of evha it ends by itself.
reach() {
  exec ssh -F /dev/null -T -a -x -i key -l "$3" -p "$4" ${1:+-b "$1"} -o HostKeyAlias="$2" \
    -o UserKnownHostsFile=known_hosts -o GlobalKnownHostsFile=/dev/null -o StrictHostKeyChecking=yes \
    -o UpdateHostKeys=no -o BatchMode=yes -o IdentitiesOnly=yes -o IdentityAgent=none \
    -o ControlMaster=auto -o ControlPath="$2.control" -o ControlPersist=30 \
    -o PreferredAuthentications=publickey -o ConnectTimeout=8 -o ServerAliveInterval=5 \
    -o ServerAliveCountMax=6 -o LogLevel=ERROR -- "$5" ${6:+"$6"}
}
