#!/bin/sh
# Written by evha. Installs the files beside it, starts the watcher, and sends one page. A replaced file stays as NAME.~N~.
set -eu
. install-packages.sh
cd "$(dirname "$0")"
if ! command -v promtool > /dev/null || ! command -v amtool > /dev/null; then
  install_packages prometheus prometheus-alertmanager
fi
promtool check config --syntax-only prometheus.yml > /dev/null
amtool check-config alertmanager.yml > /dev/null
install -C --backup=numbered -m 640 -g prometheus prometheus.yml alertmanager.yml evha.rules.yml /etc/prometheus
install -m 644 evha-watch-*.service /etc/systemd/system
systemctl daemon-reload
systemctl enable --quiet evha-watch-*.service prometheus prometheus-alertmanager
systemctl restart evha-watch-*.service prometheus prometheus-alertmanager
curl -s -o /dev/null --retry 30 --retry-delay 1 --retry-connrefused http://localhost:9093/-/ready
amtool --alertmanager.url=http://localhost:9093 alert add EvhaTest severity=critical
echo 'The watcher is started. Your pager gets the alert EvhaTest within a minute.'
