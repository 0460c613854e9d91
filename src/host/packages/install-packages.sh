# shellcheck shell=sh
# `install_packages NAME...` restarts no service, and waits two minutes for the host's own updates. dnf waits by itself.
install_packages() {
  if command -v apt-get > /dev/null; then
    # DPkg::Lock::Timeout would not cover the locks of apt's lists and downloads.
    waitsLeft=40
    apt_get install -y -q --no-install-recommends "$@" && return 0
    apt_get update -q && apt_get install -y -q --no-install-recommends "$@" && return 0
    why=$(echo "$aptSaid" | grep -m 1 '^E:') || why=$aptSaid
  elif command -v dnf > /dev/null; then
    why=$(dnf install -y -q "$@" 2>&1 > /dev/null) && return 0
  else
    why='this host has neither apt-get nor dnf'
  fi
  echo "evha could not install $* ($why); install that yourself, and repeat the command" >&2
  return 1
}

apt_get() {
  while ! aptSaid=$(LC_ALL=C DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get "$@" 2>&1 > /dev/null); do
    case $aptSaid in *'Could not get lock'*) ;; *) return 1 ;; esac
    [ "$waitsLeft" -gt 0 ] || return 1
    waitsLeft=$((waitsLeft - 1))
    sleep 3
  done
}
