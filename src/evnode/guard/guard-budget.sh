# shellcheck shell=bash
# The record of the remedies that the guard has used while blocks came. guard-decide.sh has the budget itself.
# A line is `UPTIME TERM IS_EXPLAINED`. The record outlasts the member's process, and progress erases nothing of it.

budgetSeconds=3600

observe_budget() {
  local at itsTerm isExplained
  budgetTerm=$askedTerm spent=0 explained=0
  [ "$role" != leader ] || budgetTerm=$ledTerm
  [ -e "$volatile/remedies" ] || return 0
  while read -r at itsTerm isExplained; do
    ((spent += !isExplained && now - at < budgetSeconds, explained += isExplained && itsTerm == budgetTerm))
  done < "$volatile/remedies"
}

# record_remedy IS_EXPLAINED
record_remedy() {
  { tail -n 20 "$volatile/remedies" 2>/dev/null; echo "$now $budgetTerm $1"; } > "$volatile/remedies.new" && mv -f "$volatile"/remedies{.new,}
  observe_budget
}

spend_remedy() { if is_explained; then record_remedy 1; else record_remedy 0; fi; }

# For a submission that DA has refused, which cost nothing.
refund_remedy() { sed -i '$d' "$volatile/remedies"; }
