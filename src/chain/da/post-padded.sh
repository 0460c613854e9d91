#!/bin/bash
# Posts $request with $spaces spaces before it, and prints the answer, then its HTTP status. curl's configuration comes on stdin,
# because the address and the token are secret. The other arguments are a command that prints the certificates to trust.
request=$1 spaces=$2 seconds=$3
shift 3
curl -q -s -g -K - --http1.1 --noproxy '*' --proto =http,https -m "$seconds" -w '\n%{http_code}' --cacert <("$@" < /dev/null) \
  -H Expect: -H 'Content-Type: application/json' --data-binary @<(printf '%*s%s' "$spaces" '' "$request")
