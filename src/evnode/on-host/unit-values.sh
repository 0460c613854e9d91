# shellcheck shell=sh
# Reads the settings of a node's unit on its host. They override evnode.yaml (node.md: Precedence, Environment).
. config-values.sh

# unit_values UNIT: prints `KEY VALUE` for each setting that a variable or a flag gives, and a later line wins.
# systemd shows a command line without its quotes, so a value goes on up to the next flag.
unit_values() (
  shown=$(systemctl show "$1" --property=ExecStart,Environment,EnvironmentFiles,UnsetEnvironment) || exit
  program=${shown#*ExecStart=?\ path=}
  program=$(readlink -f -- "${program%% ;*}") || :
  # containerFiles in launcher.ts. A container has its variables from there, and not from the unit.
  if [ -e "${program%/*}/docker-compose.override.yml" ]; then
    config_values < "${program%/*}/docker-compose.yml" | PREFIX=services.node.environment.${program##*/}_ awk '
      NF > 1 && index($0, tolower(ENVIRON["PREFIX"])) == 1 { print substr($0, length(ENVIRON["PREFIX"]) + 1) }'
  fi
  printf '%s\n' "$shown" | PREFIX=${program##*/}_ awk '
    function unquoted(text) { gsub(/["\047]/, "", text); return text }
    function assign(into, text,  name) {
      if (!match(text, /^[ \t]*[A-Za-z_][A-Za-z0-9_]*[ \t]*=[ \t]*/)) return
      name = substr(text, 1, RLENGTH)
      text = substr(text, RLENGTH + 1)
      gsub(/[ \t=]/, "", name)
      sub(/[ \t\r]+$/, "", text)
      gsub(/\\x20|\\ /, " ", text)
      into[name] = unquoted(text)
    }
    sub(/^Environment=/, "") {
      while (match($0, /("([^"\\]|\\.)*"|[^ "])+/)) {
        entry = substr($0, RSTART, RLENGTH)
        $0 = substr($0, RSTART + RLENGTH)
        assign(variable, unquoted(entry))
      }
    }
    sub(/^EnvironmentFiles=/, "") && sub(/ [(]ignore_errors=[a-z]+[)]$/, "") {
      for (file = $0; (getline entry < file) > 0; assign(inFile, entry))
        while (entry !~ /^[ \t]*[#;]/ && sub(/\\$/, "", entry) && (getline more < file) > 0) entry = entry more
    }
    sub(/^UnsetEnvironment=/, "") { split($0, unset, " ") }
    sub(/^ExecStart=/, "") { command = $0 }
    END {
      for (name in inFile) variable[name] = inFile[name]
      for (i in unset) delete variable[unset[i]]
      # A program of the unit itself has the environment as systemd made it.
      for (name in ENVIRON) variable[name] = ENVIRON[name]
      prefix = ENVIRON["PREFIX"]
      for (name in variable)
        if (index(name, prefix) == 1 && variable[name] != "" && (key = substr(name, length(prefix) + 1)) == toupper(key))
          print tolower(key), variable[name]
      sub(/ ; ignore_errors=.*/, "", command)
      while (match(command, /[$]([{][A-Za-z_][A-Za-z0-9_]*[}]|[A-Za-z_][A-Za-z0-9_]*)/)) {
        name = substr(command, RSTART, RLENGTH)
        gsub(/[${}]/, "", name)
        words = words substr(command, 1, RSTART - 1) variable[name]
        command = substr(command, RSTART + RLENGTH)
      }
      count = split(unquoted(words command), word, " ")
      for (i = 1; i <= count; i++) {
        if (!sub(/^--(evnode|rollkit)[.]/, "", word[i])) continue
        key = value = word[i]
        sub(/=.*/, "", key)
        value = substr(value, length(key) + 2)
        if (key ~ /[.]enabled?$/) { print key, (key == word[i] ? "true" : value); continue }
        while (i < count && word[i + 1] !~ /^(-|(start|run|node)$)/) value = value (value == "" ? "" : " ") word[++i]
        print key, value
      }
    }'
)

newline='
'

# last_value LINES KEY: sets $value to that of the last such line; fails without one.
last_value() {
  value=$newline$1
  case $value in *"$newline$2 "*) ;; *) value= && return 1 ;; esac
  value=${value##*"$newline$2 "}
  value=${value%%"$newline"*}
}
