#!/bin/bash
# `find` prints `LOSS PATH` for each file of the member's next start that is lost. `restore` brings those back from the guard's copies,
# and keeps what was left of each beside it. Neither needs the guard's own program, which may be among them.
# `find` also prints `untried PATH` for each file that has changed since the node started, or `refused PATH` and `why TEXT` once a trial start
# has failed with it. `begins`, `passed` and `failed` note such a trial; `failed` reads its reason.
task=$1 unit=$2 home=$3 dropIns=$4 volatile=$5
export LC_ALL=C
. good-copies.sh

restore_dirs() (
  [ -n "$1" ] && [ ! -d "$1" ] || exit 0
  restore_dirs "${1%/*}" && pin "$1" && mkdir -m 700 -- "$pinned" || exit
  pin "$1/."
  # The guards of releases up to 0.8.0 kept no mode of a directory, and lay in this one.
  if [ "$1" = "$dropIns" ]; then chmod 755 .; else chown --reference="$volatile/good$1" . && chmod --reference="$volatile/good$1" .; fi
)

restore() (
  restore_dirs "${1%/*}" || exit
  pin "$1"
  create_file "$pinned.evha-good"
  chmod 600 "$opened" && cat -- "$volatile/good$1" > "$opened" && chown --reference="$volatile/good$1" "$opened" &&
    chmod --reference="$volatile/good$1" "$opened" && sync -d "$opened" || exit
  [ ! -e "$pinned" ] || mv -fT -- "$pinned" "$pinned.evha-damaged" || exit
  mv -fT -- "$pinned.evha-good" "$pinned"
)

list_versions() { list_untried | xargs -r -d '\n' sha256sum --; }

# The note is a line with the result, and then the digests of the files. A passphrase could be guessed from one.
case $task in
  begins) (umask 077 && list_versions > "$volatile/trial.new"); exit ;;
  passed | failed) (umask 077 && { echo "$task $(head -c 500 | tr '\n' ' ')" && cat "$volatile/trial.new"; } > "$volatile/trial"); exit ;;
  find)
    versions=$(list_versions) result='' why=''
    [ "$versions" != "$(tail -n +2 "$volatile/trial" 2>/dev/null)" ] || { read -r result why < "$volatile/trial"; } 2>/dev/null
    case $result in
      failed) cut -c 67- <<< "$versions" | sed -n 's/^./refused &/p' && echo "why $why" ;;
      '') cut -c 67- <<< "$versions" | sed -n 's/^./untried &/p' ;;
    esac
    ;;
esac

while read -r path; do
  find_loss "$path"
  if [ -z "$loss" ]; then continue; elif [ "$task" = find ]; then echo "$loss $path"; else restore "$path" || exit; fi
done < <(list_start_files)
if [ "$task" = restore ]; then exec systemctl daemon-reload; fi

# A permit is an empty file, and one of those that the unit names is enough.
permits=$(cat -- "${dropIns%.d}" "$dropIns"/*.conf 2>/dev/null | sed -n 's,^AssertPathExists=|\(.*/raft\)$,\1,p')
while read -r path; do [[ -n $path && ! -e ${path//%%/%} ]] || exit 0; done <<< "$permits"
echo "permit ${permits%%$'\n'*}"
