#!/bin/sh
# Stands for each program by which the guard would change the machine, under that program's name. Its state is in $HOST.
name=${0##*/}
echo "$name $*" >> "$HOST/calls"

# The rules of a chain are the lines of the file PROGRAM.TABLE.CHAIN.
load_rules() {
  tables=$HOST/tables/${name%-restore}
  case " $* " in *' --noflush '*) ;; *) rm -f "$tables".* ;; esac
  while read -r verb chain rest; do
    case $verb in
      \**) table=${verb#?} && has_module "$table" || exit ;;
      :*) : > "$tables.$table.${verb#:}" ;;
      -A) case $rest in *'-m owner'*) has_module owner || exit ;; esac; printf '%s\n' "-A $chain $rest" >> "$tables.$table.$chain" ;;
      -[DI]) change_chain -w 5 -t "$table" "$verb" "$chain" -j "${rest#-j }" || exit ;;
    esac
  done
}

has_module() { [ ! -e "$HOST/no-$1" ]; }

save_rules() {
  tables=$HOST/tables/${name%-save}
  # Another program empties that file before the listing with this number.
  if [ -s "$HOST/empties" ] && read -r left emptied < "$HOST/empties"; then
    echo "$((left - 1)) $emptied" > "$HOST/empties"
    [ "$left" != 1 ] || : > "$HOST/$emptied"
  fi
  for table in raw filter security; do
    echo "*$table"
    for file in "$tables.$table".evha-*; do [ ! -e "$file" ] || echo ":${file##*.} - [0:0]"; done
    for file in "$tables.$table".*; do [ ! -e "$file" ] || while read -r line; do printf '%s\n' "$line"; done < "$file"; done
    echo COMMIT
  done
}

# change_chain -w SECONDS -t TABLE VERB CHAIN [-j TARGET]
change_chain() {
  file=$tables.$4.$6
  case $5 in
    -S) has_module "$4" ;;
    -F) [ -e "$file" ] && : > "$file" ;;
    -X) ! grep -qs -e "-j $6\$" "$tables.$4".* && rm "$file" ;;
    -I) [ -e "$tables.$4.$8" ] && rules=$([ ! -e "$file" ] || cat "$file") && printf '%s\n' "-A $6 -j $8" ${rules:+"$rules"} > "$file" ;;
    -D) grep -qsx -e "-A $6 -j $8" "$file" && sed -i "0,/^-A $6 -j $8\$/{//d}" "$file" ;;
    *) exit 2 ;;
  esac
}

case $name in
  ip*tables*)
    case $name in *-legacy*) [ ! -e "$HOST/no-legacy" ] || exit 127 ;; esac
    case $name:$1 in
      *-restore:*) [ ! -e "$HOST/restore-fails" ] && load_rules "$@" ;;
      *:-V) echo 'iptables v1.8.9 (nf_tables)' ;;
      *-save:*) save_rules ;;
      *) tables=$HOST/tables/$name && change_chain "$@" ;;
    esac
    ;;
  systemctl)
    case $* in
      *MainPID,InvocationID) cat "$HOST/main-process" ;;
      *User,UID*) cat "$HOST/node-user" ;;
      *=DropInPaths) cat "$HOST/drop-ins" ;;
      *NRestarts*) if [ -e "$HOST/restarted" ]; then echo 1; else echo 0; fi ;;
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
