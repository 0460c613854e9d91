# shellcheck shell=bash
# The guard beside one process of the member: observe, decide, act.
. guard-observe.sh
. guard-decide.sh
. guard-act.sh
. guard-rewind.sh
. good-copies.sh

# Sets $now to the seconds since the boot, which no step of the clock changes.
tick() {
  read -r -t "$1" <&4
  read -r now _ < /proc/uptime
  now=${now%.*}
  [ -e "/proc/$pid" ] || leave
  hold_at_clock_jump
}

keep_notes() {
  note status "$now $((logged > 0 && !isCalm ? logged : stored)) ${absent:--} $fault"
  # The last value is the time for a cure: to notice it, to wait for a rest, to pause, and for the next leader to count.
  note finality "$finalIdle $heals $spent $remedies $((pausedMax + 8 * daBlock + 54))"
  # Files with which the member has not worked yet are not known to be good.
  ((!isLive)) || dropIns=${dropIn%/*} every 60 keep_good_copies
  ((stored > noted)) || return 0
  note highest "$highest"
  # A wrong state ends the node at the next block that it takes.
  if ((isStateInDoubt)); then
    ((stored < firstStored + 2)) || rm -f "$volatile/doubt"
    return 0
  fi
  every 1 checkpoint "$stored" && noted=$stored
  # A chain that runs is the present, whatever this host has known before.
  if ((isLive && !hasForgotten)); then
    rm -f "$volatile"/{on-da,da-read,da-lack}
    write_durably "$kept/highest" 0 &
    # A comparison that still runs writes its result later.
    is_running compare_with_da || hasForgotten=1
  fi
  ((rises < 4 || failures == 0)) || { failures=0 && note failures 0; }
  ((rises < 20 || stalls == 0)) || { stalls=0 && note stalls 0; }
}

# A member that is cut off has seen no leader, so it does not use its client yet. That client may still be starting.
rewind_if_ordered() {
  local height until=$((now + 10))
  [[ -e $volatile/rewind && -e $volatile/cut-off ]] || return 0
  number_in "$volatile/rewind"
  height=$number
  until rewind_client "$height"; do
    if ((rewound > 0)); then
      say "This member's execution client did not give up block $rewound. If the member stays out, type on the workstation: evha repair RUNBOOK NODE"
      printable "evha: its last answer: ${answer:0:300}"
    fi
    tick 0.5
    note status "$now 0 starts"
    ((rewound == 0)) || return 0
    ((now >= until)) || continue
    make_engine_token || answer='the JWT secret cannot be read'
    : "${answer:=the Engine API does not answer}"
    printable "evha: The guard cannot compare this member's execution client with its store, and tries again at the next start: ${answer:0:300}"
    return 0
  done
  rm -f "$volatile/rewind"
  ((rewound == 0)) || say "This member's store has block $height, and its execution client had block $rewound. The client went one block back, because Raft may have another."
  tick 0.01
}

watch() {
  read_main_pid
  ((pid > 0)) || return 0
  # A new leader waits for the guard, also on a busy host.
  renice -n -5 -p $$ > /dev/null 2>&1
  trap : PIPE
  exec 4<> <(:)
  tick 0.01
  note status "$now 0 starts"
  read_settings
  read_pace
  rewind_if_ordered
  begin_observing
  : > "$volatile/booted"
  exists isCutOff cut-off
  exists isCatchingUp catch-up
  rm -f "$volatile"/{cut-off,catch-up}
  if [ -e "$volatile/allowed" ]; then
    hold=none abstains=0
    if ask_raft "$raftHost/$raftPort"; then ledTerm=$itsTerm; fi
  fi
  filter='' filteredAt=$now noted=0 hasForgotten=0
  if ((!wasHeld)); then
    install_filter && remove_former_filter || exit 1
    # This process has run without this guard, and may lead already.
    : > "$volatile/compared"
  fi
  for (( ; ; )); do
    observe
    # An action may rely on the filter, so the first round only sets it.
    if [ -n "$filter" ]; then
      decide
      "$action"
    fi
    if may_wait_for_da; then every 1 refuse_gone_da; fi
    decide_candidacy
    abstains=$((${#absent} > 0)) isUnfit=1
    [[ -n $absent || $da != ok || $disk$client == *bad* ]] || isUnfit=0
    keep_filter
    ((!isNewSecond)) || keep_notes
    if [ "$hold" = none ]; then doze; elif [ "$role" = leader ]; then tick 0.1; else tick 0.2; fi
  done
}

# Without its guard a member neither signs anew nor stands for election.
after() {
  end_da_pause
  read_settings
  [ ! -e "$volatile/allowed" ] || hold=none
  # The next process has its filter from `before`, which waits for this.
  install_filter
}
