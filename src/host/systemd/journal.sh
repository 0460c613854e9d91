# shellcheck shell=sh
# journalctl, also for a unit with LogNamespace=. systemd knows namespaces from version 245 on.
journal() { journalctl --namespace='*' "$@" 2> /dev/null || journalctl "$@"; }
