#!/bin/sh
# Written by evha. Installs the files beside it, starts the watcher, and sends one page. A replaced file stays as NAME.~N~.
set -eu
. install-packages.sh
cd "$(dirname "$0")"

# Neither program asks for a login, and whoever reaches Alertmanager can silence every alert. A service that runs already
# may have users on other machines, and an address that the operator has chosen stays.
on_loopback() {
  settings=/etc/default/$1
  if grep -qs '^ARGS=.*--web.listen-address' "$settings"; then return 0; fi
  if systemctl --quiet is-active "$1" || ! grep -qs "^ARGS=[\"']" "$settings"; then
    echo "evha has not changed where $1 listens. Unless other machines need it, add to ARGS in $settings: $2"
    return 0
  fi
  sed -i --follow-symlinks "s/^ARGS=[\"']/&$2 /" "$settings"
}

# systemd calls a service started before it has its port. The test alert would arrive even while Prometheus is dead.
await_port() {
  triesLeft=60
  until ss -Hltnp | grep -q "pid=$(systemctl show --property=MainPID --value "$1"),"; do
    if [ "$triesLeft" -eq 0 ]; then
      echo "$1 does not listen, so you would get no alert. Another program may have its port. Mend what this shows, then repeat the command: journalctl -u $1" >&2
      exit 1
    fi
    triesLeft=$((triesLeft - 1))
    sleep 1
  done
}

missing=
# In Debian 13 promtool is a package of its own.
{ command -v promtool && systemctl cat prometheus; } > /dev/null 2>&1 || missing=prometheus
command -v amtool > /dev/null || missing="$missing prometheus-alertmanager"
# shellcheck disable=SC2086 # Each name is a word.
if [ -n "$missing" ]; then
  # Debian starts a new service at once, on every address. systemd warns that the units do not exist yet.
  maskSaid=$(systemctl mask --quiet --runtime $missing 2>&1) || { echo "$maskSaid" >&2; exit 1; }
  trap 'systemctl unmask --quiet --runtime $missing' EXIT
  install_packages $missing
  systemctl unmask --quiet --runtime $missing
  trap - EXIT
fi
on_loopback prometheus --web.listen-address=127.0.0.1:9090
# Alertmanager also listens for its own peers, and exits when the host has no private address for them.
alone=' --cluster.listen-address='
if grep -qs '^ARGS=.*--cluster[.]' /etc/default/prometheus-alertmanager; then alone=; fi
on_loopback prometheus-alertmanager "--web.listen-address=127.0.0.1:9093$alone"

# promtool before 2.35, as in Ubuntu 22.04, also opens the files that the configuration names, relative to its place.
syntax=
if promtool check config --help 2>&1 | grep -q -e --syntax-only; then syntax=--syntax-only; fi
amtool check-config alertmanager.yml > /dev/null
promtool check rules evha.rules.yml > /dev/null
install -C --backup=numbered -m 640 -g prometheus evha.rules.yml /etc/prometheus
install -m 600 prometheus.yml /etc/prometheus/prometheus.yml.evha-new
trap 'rm -f /etc/prometheus/prometheus.yml.evha-new' EXIT
promtool check config ${syntax:+"$syntax"} /etc/prometheus/prometheus.yml.evha-new > /dev/null
install -C --backup=numbered -m 640 -g prometheus prometheus.yml alertmanager.yml /etc/prometheus
install -m 644 evha-watch-*.service /etc/systemd/system
systemctl daemon-reload
systemctl enable --quiet evha-watch-*.service prometheus prometheus-alertmanager
systemctl restart evha-watch-*.service prometheus prometheus-alertmanager
for unit in evha-watch-*.service prometheus prometheus-alertmanager; do await_port "$unit"; done
amtool --alertmanager.url=http://localhost:9093 alert add EvhaTest severity=critical
echo 'The watcher is started. Your pager gets the alert EvhaTest within a minute.'
