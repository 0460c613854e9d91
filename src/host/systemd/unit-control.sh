# shellcheck shell=sh

# Also starts a unit that failed too often.
start_unit() {
  systemctl start "$1" || { systemctl reset-failed "$1" 2>/dev/null || true; systemctl start "$1"; }
}
# Ends the unit at once, and systemd does not restart it.
kill_unit() {
  systemctl kill --signal=SIGKILL "$1" 2>/dev/null || true
  systemctl stop "$1"
}
# Stops the unit and fails when it still runs; a missing unit is fine.
end_unit() {
  systemctl stop "$1" 2>/dev/null || true
  systemctl reset-failed "$1" 2>/dev/null || true
  ! systemctl --quiet is-active "$1" >/dev/null 2>&1
}
