# shellcheck shell=sh
# Prints the home of each node that runs in a container on this host.
container_homes() {
  grep -s -l ' evha-end$' /etc/systemd/system/*.service |
    xargs -r sed -n 's/^ExecStart=.* --home[= ]"\{0,1\}\([^ "]*\).*/\1/p'
}
