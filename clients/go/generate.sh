#!/usr/bin/env bash
# Generates the package seriatimpb from proto/, into this module or into the given directory.
# Needs protoc. tools.mod pins the generators.
set -euo pipefail
cd "$(dirname "$0")"
out=${1:-.}
module=$(go list -m)
files=$(cd ../../proto && echo seriatim/v1/*.proto)

options=module=$module
for file in $files; do options+=",M$file=$module/seriatimpb;seriatimpb"; done
plugins=()
for name in protoc-gen-go protoc-gen-go-grpc; do
  plugins+=("--plugin=$name=$(go tool -modfile=tools.mod -n $name)")
done

rm -f "$out"/seriatimpb/*.pb.go
protoc -I ../../proto "${plugins[@]}" --go_out="$options:$out" --go-grpc_out="$options:$out" $files
# Without the version of protoc, the files are the same on every machine.
perl -ni -e 'print unless m{^//\W+protoc +v}' "$out"/seriatimpb/*.pb.go
