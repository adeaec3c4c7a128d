# Written for commit 22d8508.
set -eu
seriatim() { node "$SERIATIM" "$@"; }
# Fails unless the input has all the given texts.
has() {
  input=$(cat)
  for text in "$@"; do
    case $input in *"$text"*) ;; *) echo "no $text in: $input" >&2; exit 1 ;; esac
  done
}

seriatim topic create script-7 --partitions 2 --retention 7d --json | has '"retentionMs":604800000'
seriatim topic alter script-7 --retention 3600000 --json | has '"retentionMs":3600000'
seriatim subscription create script-7 billing --lease 20s --json | has '"holdMilliseconds":20000'
seriatim produce script-7 --group a --value created --json | has '"sequence":1'
seriatim route move script-7 a --to 1 --json | has '"partition":1'
seriatim consume script-7 --subscription billing --max 1 | has '"value":"created"'
seriatim topic delete script-7 --json | has '"deleted":"script-7"'
echo done
