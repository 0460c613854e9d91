# shellcheck shell=sh
# `make_dir PATH` is `mkdir -p`, but each new directory gets the owner of the directory that holds it. With root's ~/go/bin
# in their home, a user could no longer run `go install`. That user may swap a directory for a link at any moment, so each
# step works in the directory that it has entered.
make_dir() (
  at=$1
  while [ ! -d "$at/" ]; do at=${at%/*}; done
  if [ "$at" = "$1" ] || [ -O "$at/" ]; then mkdir -p "$1/"; exit; fi
  cd -P -- "$at/" || exit
  ahead=${1#"$at"/}
  while [ -n "$ahead" ]; do
    step=${ahead%%/*}
    ahead=${ahead#"$step"} ahead=${ahead#/}
    if [ ! -d "./$step" ]; then mkdir "./$step" && chown -h --reference=. "./$step" || exit; fi
    cd -P "./$step" || exit
  done
)
