# shellcheck shell=sh
# Compares a node's DA namespaces with evha's record of the chain's (namespace-record.ts).

# Reads the record, a line `--`, and the node's settings as `config_values marked` prints them. Prints the first key in
# which they differ. A spelling that this cannot read is no difference, because all members may share it.
other_namespace() {
  awk '
    function in_base(digits, base,  sum, i) {
      for (i = 1; i <= length(digits); i++) sum = sum * base + index("0123456789abcdef", substr(digits, i, 1)) - 1
      return sum + 0
    }
    # Sets `number` for a word without quotes that the node reads as one, by the rules of scalar.ts.
    function is_number(word,  sign, size) {
      if (word ~ /^(true|True|TRUE|false|False|FALSE)$/) { number = word ~ /^[tT]/; return 1 }
      if (word !~ /^[-+0-9]/ && word !~ /^[.][0-9]+(_[0-9]+)*([eE][-+]?[0-9]+(_[0-9]+)*)?$/) return 0
      gsub(/_/, "", word)
      if (word ~ /^0[bo][-+]/) word = substr(word, 3, 1) substr(word, 1, 2) substr(word, 4)
      word = tolower(word)
      sign = word ~ /^[-+]/ ? substr(word, 1, 1) : ""
      word = substr(word, length(sign) + 1)
      size = word ~ /^0x[0-9a-f]+$/ ? in_base(substr(word, 3), 16) : word ~ /^0b[01]+$/ ? in_base(substr(word, 3), 2) : \
        word ~ /^0o[0-7]+$/ ? in_base(substr(word, 3), 8) : word ~ /^0[0-7]*$/ ? in_base(word, 8) : -1
      if (size < 0 || size > (sign == "" ? 18446744073709551616.0 : 9223372036854775808.0)) {
        if (word !~ /^([.][0-9]+|[0-9]+([.][0-9]*)?)(e[-+]?[0-9]+)?$/) return 0
        size = word + 0
        # Too large for a float. Some programs of awk make 0 of that.
        if (size > 1.797e308 || (size == 0 && word ~ /^[0.]*[1-9].*e[+]?[0-9]/)) return 0
      }
      number = sign == "-" ? -size : size
      return 1
    }
    function is_same(written, wanted,  isBare, gap) {
      isBare = gsub(/\001/, "", written)
      if (written ~ /[\\"\047\002]/ || (isBare && tolower(written) ~ /^[-+]?[.](inf|nan)$/)) return 1
      if (!isBare || (written ~ /^[1-9][0-9]*$/ && length(written) < 20) || !is_number(written)) return written "" == wanted ""
      # awk has no whole numbers of 64 bits.
      gap = number - wanted
      return wanted ~ /^-?(0|[1-9][0-9]*)([.][0-9]*[1-9])?$/ && (gap < 0 ? -gap : gap) <= (number < 0 ? -number : number) / 1e14
    }
    $0 == "--" { isNode = 1; next }
    { value = substr($0, length($1) + 2) }
    isNode { has[$1] = value; next }
    { keys[++count] = $1; recorded[$1] = value }
    END {
      if (has["da.data_namespace"] == "") has["da.data_namespace"] = has["da.namespace"]
      for (i = 1; i <= count; i++) if (!is_same(has[keys[i]], recorded[keys[i]])) { print keys[i]; exit }
    }'
}
