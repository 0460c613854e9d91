# shellcheck shell=sh
# Prints the public key, base64, of a signer.json or node_key.json (node.md: Signer file, Peer id), because the
# private half must not leave its host.
public_key() { sed -n 's/.*"pub_key"[[:space:]]*:[[:space:]]*"\([^"]*\)".*/\1/p' "$1"; }
