#!/bin/sh
# Makes the stack's three images from the real programs of this host, because the hosts reach no registry.
set -eu

# image NAME PROGRAM SHELL CHANGE...
image() {
  name=$1 program=$2 shell=$3 root=$(mktemp -d)
  shift 3
  mkdir -p "$root/bin" "$root/usr/bin" "$root/root" "$root/tmp"
  cp /bin/busybox "$root/bin/"
  for tool in $(busybox --list | grep -vx 'sh\|busybox'); do ln -s busybox "$root/bin/$tool"; done
  cp "$shell" "$root/bin/sh"
  cp "$program" "$root/usr/bin/"
  for library in $(ldd "$program" "$shell" 2>/dev/null | grep -o '/[^ ]*\.so[^ ]*' | sort -u); do
    mkdir -p "$root${library%/*}"
    cp -L "$library" "$root$library"
  done
  tar -C "$root" -c . | docker import -c 'ENV HOME=/root' -c 'ENV PATH=/usr/bin:/bin' -c 'WORKDIR /root' "$@" - "example/$name:v1"
  rm -rf "$root"
}

image local-da /usr/local/bin/local-da /bin/busybox -c 'ENTRYPOINT ["/usr/bin/local-da"]'
image evm /usr/local/bin/evm /bin/busybox -c 'ENTRYPOINT ["/usr/bin/entrypoint.sh"]'
# The public image of ev-reth is an Ubuntu, whose shell is dash.
image ev-reth /usr/local/bin/ev-reth /bin/dash -c 'ENTRYPOINT ["/usr/bin/ev-reth"]' -c 'EXPOSE 30303 8545 8551 9001'
