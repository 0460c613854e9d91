# shellcheck shell=sh
# shellcheck disable=SC2016 # The shells that xargs starts expand their texts.
. kept-list.sh
. store-links.sh

# `differing LIST` prints `< LINE` for each file of the list that may have changed or is gone, and `> PATH` for each name that
# is neither a table nor a directory of the list. It reads both side by side and holds only what has no partner yet.
differing() {
  names "$1" | list=$1 awk '
    function advance() { if ((getline listed < list) <= 0) listed = "" }
    BEGIN { list = ENVIRON["list"]; advance() }'"$path_awk"'
    path == listed { advance(); next }
    /^[.]?[.]?$/ { next }
    path in old { delete old[path]; next }
    {
      while (listed in new) { delete new[listed]; advance() }
      if (path != listed) { new[path]; old[listed] }
      advance()
    }
    END {
      if (!isWhole) exit 1
      for (; listed != ""; advance()) old[listed]
      for (path in new) if (path in old) delete old[path]; else if (!((path "/") in walked)) print "> " path
      for (line in old) if (line !~ /^$|^# |\/$/) print "< " line
    }
  '
}

# `walked -P|-L` prints `< PATH` for each file of `MARKS.walk` that has changed or is gone, and `> PATH` for each that has changed
# or is new. Any write changes the ctime. With -P it ends with 3 at a link, which saves most stores the search for links.
walked() {
  set -f
  # shellcheck disable=SC2086 # The names have no spaces.
  { find "$1" "$dir" -type l -printf 'link\n' -o '(' -name '' $left_out ')' -prune -o \
    -type f '(' -name "*.$table_suffix" -printf '\t%p\n' -o -printf '%i:%C@:%s\t%p\n' ')' && echo end; } |
  list=$marks.walk awk -v follows="$1" '
    function advance() { if ((getline listed < list) <= 0) listed = "" }
    function pathOf(line) { return substr(line, index(line, "\t") + 1) }
    BEGIN { list = ENVIRON["list"]; advance(); advance() }
    $0 == listed { advance(); next }
    $0 == "end" { isWhole = 1; next }
    $0 == "link" { if (follows == "-L") next; hasLink = 1; exit }
    $0 in old { delete old[$0]; next }
    {
      while (listed in new) { delete new[listed]; advance() }
      if ($0 != listed) { new[$0]; old[listed] }
      advance()
    }
    END {
      if (!isWhole) exit hasLink ? 3 : 1
      for (; listed != ""; advance()) old[listed]
      for (line in new) if (line in old) delete old[line]; else print "> " pathOf(line)
      for (line in old) if (line != "") print "< " pathOf(line)
    }
  '
}

# `listChanges` in list-changes.ts describes the output.
list_changes() (
  root=$1 dir=$2 out=$3 marks=$4 since=$5
  cd "$root" || exit
  set -f
  left_out=
  for name in $out; do left_out="$left_out -o -name $name"; done
  set +f
  export LC_ALL=C since file_format left_out
  as_now() {
    echo "# $since"
    cut -s -f 3- "$marks.rest" | xargs -d '\n' -r sh -c 'exec find -L "$@" -maxdepth 0 -printf "$file_format"' sh 2> /dev/null
  }
  is_kept() { [ -s "$1" ] && read -r id < "$1" && [ "$id" = "# $since" ]; }
  if is_kept "$marks.walk"; then
    lines=$(walked -P) || { [ $? = 3 ] && linked_dirs "$dir" > /dev/null && lines=$(walked -L); } || exit 1
  elif [ -s "$marks.rest" ] && as_now | cmp -s - "$marks.rest"; then
    lines=
  else
    linked_dirs "$dir" > /dev/null && is_kept "$marks.told" && lines=$(differing "$marks.told") || exit 1
  fi
  if [ -z "$lines" ]; then
    echo "= $since"
    exit 0
  fi
  { printf '%s\n' "$lines"
    printf '%s\n' "$lines" | sed -n 's/^> //p' |
      xargs -d '\n' -r sh -f -c 'exec find -L "$@" "(" -name "" $left_out ")" -prune -o -type f -printf "$file_format"' sh && echo end
  } |
  awk -F '\t' "$data_bytes_awk"'
    $0 == "end" { isWhole = 1; next }
    /^< / { old[substr($0, 3)]; next }
    /^> |^$/ { next }
    $0 in old { delete old[$0]; next }
    { line[++n] = $0 }
    END {
      if (!isWhole) exit 1
      print "= " ENVIRON["since"]
      for (k = 1; k <= n; k++) {
        split(line[k], file, "\t"); split(file[1], at, ":")
        now[file[3]]
        print at[4] "\t" dataBytes(file[2], at[4]) "\tunread\t" at[3] "\t" file[3]
      }
      for (gone in old) { if (split(gone, file, "\t") == 3) gone = file[3]; if (!(gone in now)) print "-\t" gone }
    }
  '
)
