# shellcheck shell=sh
# shellcheck disable=SC2154 # The including script sets $home.
. no-links.sh

# Prints the evnode.yaml of $home. A link of the node's user must not give root another user's file, such as the DA token of another chain.
print_config() { ([ -f "$home/config/evnode.yaml" ] && open_file "$home/config/evnode.yaml" && head -c 1000000 <&7) 2>/dev/null; }
