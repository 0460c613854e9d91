# shellcheck shell=sh
# `one_line WORDS...` prints a labelled line with a name that a node or a container has chosen. A line break in that name would
# begin a line with any label, and dash's `echo` even makes one of the two signs \n.
one_line() { printf %s "$*" | tr '\001-\037' '?' && echo; }
