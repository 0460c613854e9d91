#!/bin/sh
# Prints what would differ for a member on this host, as labelled lines. Its secret files follow the parameters.
set -eu
held=$1
shift
. firewall.sh
for file in "$@"; do
  dir=${file%/*}
  while [ ! -d "$dir/" ]; do dir=${dir%/*}; done
  case $(stat -f -c %T -- "$dir/") in tmpfs | ramfs) [ -e "$file" ] || echo "volatile $file" ;; esac
done
unsaved_rules | sed -n 's/^./unsaved &/p'
[ -e "$held" ] || exit 0
{ read -r project; read -r service; } < "$held"
own=$(docker ps --quiet --filter "label=com.docker.compose.project=$project" --filter "label=com.docker.compose.service=$service")
[ -n "$own" ] || exit 0
# A label's value may hold a secret.
# shellcheck disable=SC2016 # Docker's own variables.
docker inspect --format '{{range $name, $_ := .Config.Labels}}{{println "label" $name}}{{end}}{{range .NetworkSettings.Ports}}{{range .}}{{println "published" .HostPort .HostIp}}{{end}}{{end}}' "$own"
PATH=$PATH:/usr/sbin LC_ALL=C ufw status verbose 2> /dev/null | sed 's/^/ufw /'
if firewall-cmd --state > /dev/null 2>&1; then echo "firewalld on $(firewall-cmd --list-ports)"; fi
