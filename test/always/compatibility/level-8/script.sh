# Written for commit cb7c6bed.
set -eu
seriatim() { node "$SERIATIM" "$@"; }
# Fails unless the input has all the given texts.
has() {
  input=$(cat)
  for text in "$@"; do
    case $input in *"$text"*) ;; *) echo "no $text in: $input" >&2; exit 1 ;; esac
  done
}

seriatim topic create script-8 --partitions 2 --hold-timers 1 --json | has '"holdTimers":1'
seriatim subscription create script-8 billing --json | has '"name":"billing"'
seriatim subscription create script-8 ledger --steps --emits-to script-8 --json |
  has '"steps":true' '"emitsTo":["script-8"]'
seriatim produce script-8 --group a --value never --after 1h --timer unpaid --json | has '"unpaid"'
seriatim produce script-8 --group a --value reminder --at 2020-01-31T12:00Z --timer remind --json |
  has '"remind"'
seriatim timer list script-8 --json | has '"name":"unpaid"' '"name":"remind"' '"total":2' '"held":true'
seriatim timer cancel script-8 a unpaid --json | has '"cancelled":true'
seriatim topic alter script-8 --hold-timers 0 --json | has '"holdTimers":0'
seriatim consume script-8 billing --max 1 | has '"value":"reminder"' '"sequence":1' 'seriatim-timer'
seriatim group explain script-8 ledger a --json | has '"unsent":[]'
seriatim route get script-8 a --json | has '"asleep":false'
seriatim topic delete script-8 --json | has '"deleted":"script-8"'
echo done
