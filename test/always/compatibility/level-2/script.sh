# Written for commit c67531c.
set -eu
seriatim() { node "$SERIATIM" "$@"; }
# Fails unless the input has all the given texts.
has() {
  input=$(cat)
  for text in "$@"; do
    case $input in *"$text"*) ;; *) echo "no $text in: $input" >&2; exit 1 ;; esac
  done
}

seriatim topic create script-2 --partitions 1 --replicas 1 --retention-ms 86400000 --json |
  has '"retentionMs":86400000'
seriatim subscription create script-2 billing --hold 20s --json | has '"holdMilliseconds":20000'
printf '{"order":"a"}\n{"order":"a"}\n' |
  seriatim produce script-2 --file - --group-field order --timeout 20000 --json | has '"acknowledged":2'
seriatim read script-2 --partition 0 --from 1 --until-end | has '"group":"a","sequence":2'
seriatim consume script-2 --subscription billing --max 2 | has '"sequence":2' '"attempt":1' '"token":"'
seriatim group explain script-2 billing a --json | has '"life":' '"settledSequence":2'
seriatim topic delete script-2 --json | has '"deleted":"script-2"'
echo done
