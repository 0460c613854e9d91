# shellcheck shell=sh
# `declared_ports` prints `declared PORT` or `declared FIRST-LAST` for what containers and services publish, running or not.
declared_ports() {
  # shellcheck disable=SC2046,SC2016 # One word for each container, and Docker's own variables.
  docker inspect --format '{{range $_, $all := .HostConfig.PortBindings}}{{range $all}}{{printf "declared %s\n" .HostPort}}{{end}}{{end}}' \
    $(docker ps --all --quiet) 2>/dev/null || :
  # A service may have no container now.
  docker ps --all --format '{{.Label "com.docker.compose.project.working_dir"}}|{{.Label "com.docker.compose.project.config_files"}}' |
    sort -u | while IFS='|' read -r folder files; do
    [ -n "$files" ] && cd "$folder" 2>/dev/null || continue
    export COMPOSE_FILE="$files" COMPOSE_PATH_SEPARATOR=, COMPOSE_PROFILES='*'
    { timeout 10 docker compose config || timeout 10 docker-compose config; } 2>/dev/null </dev/null |
      sed -n -E 's/^[ -]*published: "?([0-9-]+)"?$/declared \1/p; s/^ *- (.*:)?([0-9]+):[0-9]+\/tcp$/declared \2/p'
  done
}
