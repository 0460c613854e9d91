# shellcheck shell=sh
# Prints the boot id as systemd writes it. Before version 240 it has no systemd-id128, and the shell exits 127.
boot_id() { systemd-id128 boot-id 2> /dev/null || { [ "$?" = 127 ] && tr -d - < /proc/sys/kernel/random/boot_id; }; }
