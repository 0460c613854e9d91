# shellcheck shell=sh
# shellcheck disable=SC2120 # Most callers give no argument.
# Reads an evnode.yaml on a host, by the rules of document.ts (node.md: Spelling).

# Prints `KEY VALUE` for each setting of the file on standard input. KEY is dotted and in lower case, and a number stays
# as it is written. The node's user writes that file, so the work has a limit.
# With the argument `marked`, \001 comes before each word that gets a type, and \002 marks a value that has a tag of a type.
# \003 stands for the line end that a block keeps.
config_values() {
  awk -v marks="${1:+1}" '
    function take(size,  taken) { taken = substr(line, 1, size); line = substr(line, size + 1); return taken }
    function add(text) { if (at[top] in value) text = substr(value[at[top]], 1, 65536) " " text; value[at[top]] = text }
    function word(  text, end) {
      isQuoted = match(line, /^"([^"\\]|\\.)*"/) || match(line, /^\047([^\047]|\047\047)*\047/)
      if (isQuoted) {
        text = take(RLENGTH)
        if (text ~ /^"/) gsub(/\\"/, "\"", text)
        else gsub(/\047\047/, "\047", text)
        return substr(text, 2, length(text) - 2)
      }
      end = braces ? match(line " ", /:[ \t]|[ \t]#|[],}]/) : match(line " ", /:[ \t]|[ \t]#/)
      text = take(end ? end - 1 : length(line))
      sub(/[ \t]+$/, "", text)
      return text
    }
    function tag_is_text() { return (at[top] in tag) && tag[at[top]] == "!!str" }
    # The keys of a section: its own, then those of its aliases, then the merged ones.
    function gather(section, list, depth,  i, key) {
      if (depth > 20 || ++work > 20000) return
      for (i = 1; i <= size[section] && ++work <= 20000; i++) {
        key = keys[section, i]
        if (name[key] != "<<" && !((list, name[key]) in has)) { has[list, name[key]]; lists[list, ++sizes[list]] = key }
      }
      for (i = 1; i <= aliases[section] && work <= 20000; i++) gather(alias[section, i], list, depth + 1)
      if (section in merge) gather(merge[section], list, depth + 1)
    }
    # The longest spelling of a key wins.
    function show(section, prefix, depth,  list, parts, i, key, full, unused) {
      gather(section, list = ++listCount, depth)
      for (parts = 4; parts > 0; parts--) for (i = 1; i <= sizes[list]; i++) {
        key = lists[list, i]
        if (split(name[key], unused, ".") != parts) continue
        full = prefix name[key]
        if (!(key in value)) show(key, full ".", depth + 1)
        else if (!(full in shown)) { shown[full]; print full, value[key] }
      }
    }
    BEGIN { top = 0; at[0] = 0 }
    {
      line = substr($0, 1, 65536)
      if (NR == 1) sub("^\357\273\277", "", line)
      sub(/\r$/, "", line)
      if (line ~ /^(---|[.][.][.])([ \t]|$)/) { if (count) exit; take(3) }
      if (line ~ /^(%|[ \t]*$)/) next
      indent = match(line, /[^ ]/) - 1
      if (isFolded && indent > column[top]) { add(substr(line, indent + 1)); next }
      isFolded = 0
      if (line ~ /^[ \t]*#/) next
      while (!braces && top && column[top] >= indent + (line ~ /^ *- /)) top--
      for (sub(/^[ \t]+/, "", line); line !~ /^(#|$)/; sub(/^[ \t]+/, "", line)) {
        if (++tokens > 10000) exit
        if (line ~ /^[[{]/) { opened[++braces] = top; take(1) }
        else if (braces && line ~ /^[],}]/) { top = opened[braces]; if (take(1) != ",") braces-- }
        else if (match(line, /^&[-_0-9a-zA-Z]+/)) anchor[substr(take(RLENGTH), 2)] = at[top]
        else if (match(line, /^[*][-_0-9a-zA-Z]+/)) {
          other = anchor[substr(take(RLENGTH), 2)]
          if (other in value) add(substr(value[other], 1, 4096))
          else alias[at[top], ++aliases[at[top]]] = other
        }
        else if (match(line, /^(![^ \t]*|- )/)) { text = take(RLENGTH); if (text != "- ") tag[at[top]] = text }
        else if (line ~ /^[>|]/) { isFolded = 1; if (marks && line !~ /^[>|][0-9]?-/) add("\003"); next }
        else {
          text = word()
          if (sub(/^[ \t]*:/, "", line)) {
            name[++count] = tolower(text)
            keys[at[top], ++size[at[top]]] = count
            if (text == "<<") merge[at[top]] = count
            at[++top] = count
            column[top] = indent
          } else if (isQuoted || tag_is_text() || text !~ /^(~|null|Null|NULL)$/) {
            if (marks && (at[top] in tag)) text = (tag[at[top]] == "!!str" ? "" : "\002") text
            else if (marks && !isQuoted) text = "\001" text
            add(text)
          }
        }
      }
    }
    END { show(0, "", 0) }'
}

# Whether the node reads this value of a switch as true.
is_on() {
  case $1 in
    t | T | true | True | TRUE) ;;
    *[!0-9]*) return 1 ;;
    *[1-9]*) ;;
    *) return 1 ;;
  esac
}
