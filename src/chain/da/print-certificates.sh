#!/bin/sh
# Prints the certificates that a program in Go trusts on this host, by the environment of the process of $unit.
set -eu
unit=$1
pid=$(systemctl show "$unit" --property=MainPID) || pid=0
variable() { tr '\0' '\n' 2> /dev/null < "/proc/${pid#*=}/environ" | sed -n "s/^$1=//p"; }
print() { sed -s -n '/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p' -- "$@" 2> /dev/null || :; }
file=$(variable SSL_CERT_FILE) dirs=$(variable SSL_CERT_DIR)
if [ -n "$file" ]; then print "$file"; else print /etc/ssl/ca-bundle.pem /etc/ssl/cert.pem; fi
IFS=:
for dir in ${dirs:-/etc/ssl/certs:/etc/pki/tls/certs}; do print "$dir"/*; done
