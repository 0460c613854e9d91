# shellcheck shell=bash disable=SC2154
# Copies of the small files that a member's next start needs: units, environment, scripts, secrets and settings. The guard renews them,
# and evha compares with them and restores from them. They lie in $volatile/good, in memory, so no disk or backup gets a secret.
# The key, the genesis and the permit have no copy, because their absence is how evha fences a node.
. no-links.sh
. needrestart.sh

goodBytesMax=1000000

# Prints every path that the member's units name, whether or not it exists. The unit $unit has its drop-ins in $dropIns.
list_named_paths() {
  local path
  # shellcheck disable=SC2046 # A unit's name is one word.
  systemctl show --property=FragmentPath,DropInPaths,EnvironmentFiles,ExecStartPre,ExecStart,ExecStartPost,ExecStopPost \
    "$unit" "evha-guard-$unit" $(helper_units "${dropIns%.d}") $(client_units) | tr -s ' =:;"' '\n' | grep '^/' | sort -u | while read -r path; do
    echo "$path"
    if [[ $path == *-reach-*.service ]]; then echo "${path%.*}.socket"
    elif [ -d "$path" ]; then printf '%s\n' "$path"/{reth.toml,discovery-secret,jwt.hex,db/database.version}
    # A launcher has its project beside it.
    elif [ -f "$path" ] && grep -qsx '# evha: a node in a container' <(head -c 100 "$path" 2>/dev/null); then
      printf '%s\n' "${path%/*}"/{docker-compose.yml,names,forwards}
      grep -soE '[ "][.]?/[^ ":]+' "${path%/*}/docker-compose.yml" | cut -c 2- | sed "s|^[.]/|${path%/*}/|"
    fi
  done
  printf '%s\n' "${dropIns%.d}" "${dropIns%/*}/evha-guard-$unit" "${dropIns%/*}.attached/$unit.d/evha-guard.values" "$home/config/evnode.yaml"
}

# Without the system's programs, and without what changes or goes by itself.
list_start_files() { list_named_paths | only_lasting; }

only_lasting() {
  sort -u | grep -vE "^/(run|proc|sys|dev|var/log|(usr/)?s?bin)/|[.](log|pid)\$|/start-height\$|/permits/|-evha-(repair|recover|copy)[.]conf\$" |
    grep -vxFf <(printf '%s\n' "$home/config/"{signer,genesis,node_key}.json)
}

# find_loss PATH: sets $loss to gone, zeroed or cut, by its copy; to '' for a file that is intact, or that somebody has edited.
find_loss() {
  local copy=$volatile/good$1 size
  loss=''
  [ -s "$copy" ] || return 0
  [ -e "$1" ] || { loss=gone && return; }
  [ -f "$1" ] && size=$(stat -L -c %s -- "$1") && ((size <= goodBytesMax)) && ! cmp -s -- "$1" "$copy" || return 0
  if ((size > 0)) && cmp -s -n "$size" -- "$1" /dev/zero; then loss=zeroed
  # An operator may remove the last lines of a file that evha has not written.
  elif [[ ${1##*/} != *evha* && $1 != *.service && $1 != *.y*ml && $1 != *.toml && $size -gt 0 && -z $(tail -c 1 -- "$1") ]]; then return 0
  # evha itself may write its files without such last lines.
  elif cmp -s -n "$size" -- "$1" "$copy" && tail -c "+$((size + 1))" -- "$copy" | grep -qavxE '|off|\[Unit\]|RequiresMountsFor=.*'; then loss='cut'; fi
}

# The member works, and has started with this file after it lost its last lines. So that was an edit.
is_shorter_on_purpose() { [[ $loss == cut && -s $1 && $1 -ot $volatile/booted && -z $(tail -c 1 -- "$1") ]]; }

# Prints the files that the node's process has got at its start: its configuration, unit, environment and passphrase. evha's own are no part of them.
list_node_files() {
  systemctl show --property=FragmentPath,DropInPaths,EnvironmentFiles,ExecStart "$unit" | tr -s ' =:;"' '\n' | grep '^/' | grep -vE '/[^/]*evha[^/]*$'
  echo "$home/config/evnode.yaml"
}

# A unit without the lines that evha changes beside a running node.
deciding_lines() {
  if [[ $1 == *.service || $1 == *.conf ]]; then grep -avE '^(#|\[|$|(AssertPathExists|Restart|StartLimitIntervalSec|RequiresMountsFor)=)' -- "$1"; else cat -- "$1"; fi
}

# Prints those of them that have changed since the process started. A copy may keep an old time of modification, and a new link
# changes the other time. So where the guard has a copy, the content decides.
list_untried() {
  local path since copy
  since=$(systemctl show --property=ExecMainStartTimestamp "$unit" | sed -n 's/^ExecMainStartTimestamp=[A-Za-z]* \([-0-9]* [0-9:]*\).*/\1/p')
  [ -n "$since" ] && since=$(date -d "$since" +%s) || return 0
  list_node_files | only_lasting | while read -r path; do
    copy=$volatile/good$path
    [ -f "$path" ] && (($(stat -L -c %s -- "$path") <= goodBytesMax && $(stat -L -c %Z -- "$path") > since)) || continue
    if [ -e "$copy" ]; then cmp -s <(deciding_lines "$path") <(deciding_lines "$copy") || echo "$path"
    elif [[ $path != *.service && $path != *.conf ]] && (($(stat -L -c %Y -- "$path") > since)); then echo "$path"; fi
  done
}

# copy_dirs DIR: a directory may be lost with its files, so its copy has its owner and mode too.
copy_dirs() {
  [ -n "$1" ] || { mkdir -p "$volatile/good"; return; }
  [ ! -d "$volatile/good$1" ] || return 0
  copy_dirs "${1%/*}" && mkdir "$volatile/good$1" && chmod --reference="$1" "$volatile/good$1" && { chown --reference="$1" "$volatile/good$1" || ((EUID > 0)); }
}

# A file gets a new copy only when the node has run with it. Each copy has the owner and the mode of its file, and only root reaches it.
keep_good_copies() {
  local path loss
  umask 077
  while read -r path; do
    [ -f "$path" ] && ! cmp -s -- "$path" "$volatile/good$path" && find_loss "$path" && { [ -z "$loss" ] || is_shorter_on_purpose "$path"; } || continue
    (open_file "$path" && (($(stat -L -c %s "$opened") <= goodBytesMax)) && copy_dirs "${path%/*}" &&
      cp -p "$opened" "$volatile/good/new" && mv -fT "$volatile/good/new" "$volatile/good$path") 2>/dev/null
  done < <(list_start_files | grep -vxFf <(list_untried))
}
