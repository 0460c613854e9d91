# fish completion for evha. Made by `evha completion fish`.
# The command typed so far, without options and their values; fails unless it is $argv[1] with $argv[2] arguments behind.
function __evha_at
    set -l at
    set -l taken 0
    set -l skip 0
    for word in (commandline -opc)[2..-1]
        if test $skip = 1
            set skip 0
        else if contains -- "$at|$word" {{valued}}
            set skip 1
        else if string match -q -- '-*' "$word"
            continue
        else if contains -- (string trim -- "$at $word") {{commands}}
            set at (string trim -- "$at $word")
        else
            set taken (math $taken + 1)
        end
    end
    test "$at" = "$argv[1]"; or return 1
    test (count $argv) -lt 2; or test $taken = $argv[2]
end
function __evha_runs
    set -l state $HOME/.local/state/evha
    set -q XDG_STATE_HOME; and set state $XDG_STATE_HOME/evha
    set -l words (commandline -opc)
    set -l given (contains -i -- --state-dir $words); and set state $words[(math $given + 1)]
    command ls -- $state/runs 2>/dev/null
end
complete -c evha -f
# {{completions}}
