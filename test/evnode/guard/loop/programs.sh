#!/bin/sh
# Stands for each program by which the guard would change the machine, under that program's name. Its state is in $HOST.
name=${0##*/}
echo "$name $*" >> "$HOST/calls"

# A chain's rules are in the file PROGRAM.CHAIN. The file PROGRAM.TABLE.BUILT-IN.CHAIN is a jump to that chain.
load_rules() {
  tables=$HOST/tables/${name%-restore}
  read -r table && read -r chain rest || exit 2
  case " $* " in *' --noflush '*) ;; *) rm -f "$tables".* ;; esac
  exec > "$tables.${chain#:}"
  printf '%s\n' "$table" "$chain $rest"
  exec cat
}

# change_chain -w SECONDS -t TABLE VERB CHAIN [-j TARGET]
change_chain() {
  tables=$HOST/tables/$name
  case $5 in
    -S | -X) ;;
    -F) [ -e "$tables.$6" ] ;;
    -C) [ -e "$tables.$4.$6.$8" ] ;;
    -I) [ -e "$tables.$8" ] && : > "$tables.$4.$6.$8" ;;
    -D) rm "$tables.$4.$6.$8" ;;
    *) exit 2 ;;
  esac
}

case $name in
  ip*tables*)
    case $name in *-legacy*) [ ! -e "$HOST/no-legacy" ] || exit 127 ;; esac
    case $name:$1 in
      *-restore:*) [ ! -e "$HOST/restore-fails" ] && load_rules "$@" ;;
      *:-V) echo 'iptables v1.8.9 (nf_tables)' ;;
      *) change_chain "$@" ;;
    esac
    ;;
  systemctl)
    case $* in
      *MainPID,InvocationID) cat "$HOST/main-process" ;;
      *NRestarts*) echo 0 ;;
      is-active*) echo active ;;
    esac
    ;;
  journalctl)
    for last; do :; done
    case $last in _SYSTEMD_INVOCATION_ID=*) cat "$HOST/journal/${last#*=}" ;; *) cat "$HOST"/journal/* ;; esac
    ;;
  logger) cat >> "$HOST/said" ;;
  # The node's `rollback`, which refuses a height that is not below its store's.
  runuser)
    read -r stored < "$HOST/stored" || { echo 'failed to open the store' && exit 1; }
    while [ "$1" != --height ]; do shift; done
    if [ "${#2}" -gt 18 ] || [ "$2" -ge "$stored" ]; then echo "current height $stored is already less than or equal to rollback height $2" && exit 1; fi
    [ ! -e "$HOST/rollback-fails" ] && echo "$2" > "$HOST/stored"
    ;;
  # The real one, after which the node may write its log. The page 3 names the log's bucket.
  dd)
    PATH=${PATH#*:} dd "$@" || exit
    case $* in *' skip=3 '*) curl -q -s --noproxy '*' "$LOG_IS_READ" ;; esac
    ;;
esac
