"""Writes src/seriatim/v1 from the proto files. With --check it only compares.

Needs the packages of requirements-dev.txt.
"""

import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
PROTO = HERE.parents[1] / "proto"
TARGET = HERE / "src/seriatim/v1"


def read(directory: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes() for path in directory.glob("*_pb2*")}


def generate() -> dict[str, bytes]:
    programs = Path(sys.executable).parent
    with tempfile.TemporaryDirectory() as scratch:
        command = [sys.executable, "-m", "grpc_tools.protoc", f"-I{PROTO}"]
        command += [f"--{name}_out={scratch}" for name in ("python", "grpc_python")]
        for name in ("mypy", "mypy_grpc"):
            command += [f"--plugin={programs}/protoc-gen-{name}", f"--{name}_out=quiet:{scratch}"]
        subprocess.run([*command, *sorted(PROTO.glob("seriatim/v1/*.proto"))], check=True)
        return read(Path(scratch, "seriatim/v1"))


if __name__ == "__main__":
    new, old = generate(), read(TARGET)
    stale = sorted(name for name in new | old if new.get(name) != old.get(name))
    if stale and sys.argv[1:] == ["--check"]:
        sys.exit(f"Run clients/python/generate.py. These files are out of date: {stale}")
    for name in stale:
        if name in new:
            (TARGET / name).write_bytes(new[name])
        else:
            (TARGET / name).unlink()
