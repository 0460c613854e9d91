// `MARKS.told`, the list that a host keeps to tell later what has changed. It has the line `# ID`, each directory with a `/` at
// its end, a line of `fileFormat` for each file that may change, and the path of each table.

/**
 * The shell function `names LIST` prints the names in the directories of a kept list, and `/` at the end. `ls -f` needs less than
 * half the time of `find`. The file among its arguments makes it print a heading for a single directory too.
 */
const namesText = `
names() (
  { read -r id
    set --
    while IFS= read -r one && [ -z "\${one##*/}" ]; do [ ! -d "$one" ] || set -- "$@" "$one"; done
  } < "$1"
  ls -fN -- /dev/null "$@" && echo /
)`.trim()

/** In awk: sets `path` for a name that `names` printed; its other lines set `walked` and `isWhole`. */
const pathText = `
    index($0, "/") { dir = substr($0, 1, length($0) - 1); walked[dir]; isWhole = $0 == "/"; next }
    { path = dir $0 }`

/** The shell function `in_order LIST` prints a list with its tables in the order of `names`, which makes the comparison quick. */
export const inOrderText = `
${namesText}
in_order() {
  names "$1" 2> /dev/null | awk '
    part == 1 { if (/^# |\\t|\\/$/) print; else table[$0]; next }${pathText}
    path in table { print path; delete table[path] }
    END { for (path in table) print path }
  ' part=1 "$1" part=2 -
}`.trim()

/**
 * The shell function `differing LIST` prints `< LINE` for each file of the list that may have changed or is gone, and `> PATH` for each
 * name that is neither a table nor a directory of the list. It reads both side by side and holds only what has no partner yet.
 */
export const differingText = `
${namesText}
differing() {
  names "$1" | list=$1 awk '
    function advance() { if ((getline listed < list) <= 0) listed = "" }
    BEGIN { list = ENVIRON["list"]; advance() }${pathText}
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
      for (line in old) if (line !~ /^$|^# |\\/$/) print "< " line
    }
  '
}`.trim()
