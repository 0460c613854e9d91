# shellcheck shell=sh
# `client_lives UNIT CONTAINER` succeeds while the process runs that evha has started. A service of Compose has no unit.
client_lives() {
  if [ -n "$1" ]; then
    [ "$(systemctl show "$1" --property=ActiveState,NRestarts | sort | xargs)" = 'ActiveState=active NRestarts=0' ]
  else
    [ -z "$2" ] || [ "$(docker inspect --format '{{.State.Status}} {{.RestartCount}}' "$2")" = 'running 0' ]
  fi
}
