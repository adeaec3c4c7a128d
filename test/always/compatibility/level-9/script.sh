# Written for commit 18fd2396.
set -eu
seriatim() { node "$SERIATIM" "$@"; }
# Fails unless the input has all the given texts.
has() {
  input=$(cat)
  for text in "$@"; do
    case $input in *"$text"*) ;; *) echo "no $text in: $input" >&2; exit 1 ;; esac
  done
}

seriatim topic create script-9 --partitions 1 --id-window 1h --json | has '"idWindowMs":3600000'
seriatim subscription create script-9 ledger --steps --timers-in-order --json | has '"timersInOrder":true'
seriatim produce script-9 --group a --value created --id create --json | has '"sequence":1'
seriatim produce script-9 --group a --value created --id create --json | has '"sequence":1' '"duplicate":true'
seriatim subscription pause script-9 ledger --group a --json >/dev/null
# A shell has no steps, so this call stores its message and gets no reply.
{ seriatim call script-9 ledger --group a --value paid --id pay --json || echo "exit code $?"; } |
  has '"stored":true' '"code":"GROUP_BLOCKED"' 'exit code 3'
seriatim read script-9 --group a --last 1 --limit 1 --with-epoch | has '"value":"paid"' '"routeEpoch":'
seriatim group waiting script-9 ledger --kind paused --json | has '"group":"a"' '"waiting":2'
printf open >script-9-state
seriatim group set-state script-9 ledger a --raw --file script-9-state --json | has '"group":"a"'
seriatim group states script-9 ledger --prefix a --json | has '"state":"open"'
seriatim group delete script-9 a --why 'request 9' --yes --json | has '"existed":true' '"lastSequence":2'
seriatim produce script-9 --group a --value created --id create --json | has '"sequence":3'
seriatim topic delete script-9 --json | has '"deleted":"script-9"'
echo done
