"""What steps and corrections do with the stored fields that their type does not declare."""

import contextlib
from collections.abc import Callable
from typing import Any

from ._codecs import Codec, TypedJson
from ._errors import require
from ._json.exact import read_exactly, write_exactly
from ._json.unknown_fields import Unknown, find_unknown, put_back
from ._log import log

WARNING_PATHS_MAX = 10


class StateFields:
    """Keeps the unknown fields of a JSON state, or warns once that a step loses some."""

    def __init__(self, name: str, codec: TypedJson[Any], keeps: bool):
        self._name = name
        self._codec = codec
        self._keeps = keeps
        self._has_warned = False
        self._has_warned_of_correction = False

    def unknown_in(self, state: Any, data: bytes) -> Unknown | None:
        """Call it before the handler can change the state."""
        shape = self._codec._shape
        if not shape.has_structs or (self._has_warned and not self._keeps) or self._codec._writes_again(state, data):
            return None
        return find_unknown(shape, state, read_exactly(data))

    def encode(self, state: Any, unknown: Unknown | None) -> bytes:
        data = self._codec._write(state, is_state=True)
        if unknown is None:
            return data
        plain = read_exactly(data)
        members = set(put_back(unknown, self._codec._shape, state, plain, "state"))
        lost = {path for path, is_back in members if not (is_back and self._keeps)}
        kept = {path for path, is_back in members if is_back and self._keeps}
        merged = write_exactly(plain) if kept else data
        if kept and not self._codec._reads_alike(state, data, merged):
            merged, skipped = self._merge_harmless(state, data, unknown, kept)
            lost |= skipped
        if lost and not self._has_warned:
            self._warn(sorted(lost)[:WARNING_PATHS_MAX])
        return merged

    def _merge_harmless(self, state: Any, data: bytes, unknown: Unknown, paths: set[str]) -> tuple[bytes, set[str]]:
        """Also gives the paths left out. A validator can read an undeclared field.

        All entries of a map share a path, so a large map needs no more reads than a small one.
        """
        merged, skipped = data, paths
        for path in sorted(paths):
            plain, others = read_exactly(data), skipped - {path}
            list(put_back(unknown, self._codec._shape, state, plain, "state", others))
            if self._codec._reads_alike(state, data, candidate := write_exactly(plain)):
                merged, skipped = candidate, others
        return merged, skipped

    def dropped_by_correction(self, state: Any, data: bytes, fetch_stored: Callable[[], bytes]) -> set[str]:
        """Gives paths. It never raises, because a correction also repairs an unreadable state."""
        shape, old = self._codec._shape, None
        with contextlib.suppress(Exception):
            if shape.has_structs and not self._has_warned_of_correction and (stored := fetch_stored()):
                with contextlib.suppress(ValueError):
                    old = self._codec._read(stored, may_misread=False)
                if unknown := find_unknown(shape, old, read_exactly(stored)):
                    return {path for path, _ in put_back(unknown, shape, state, read_exactly(data), "state")}
        return set()

    def warn_of_correction(self, paths: set[str]) -> None:
        self._has_warned_of_correction = True
        text = "%s: set_state has dropped the stored fields %r, which its type does not declare; "
        text += "keep_unknown_fields is only for steps, so correct states with the newest type"
        log.warning(text, self._name, sorted(paths)[:WARNING_PATHS_MAX])

    def _warn(self, paths: list[str]) -> None:
        self._has_warned = True
        text = "%s: a step drops the stored fields %r, which its type does not declare; "
        text += "keep_unknown_fields=True keeps such fields, except inside arrays "
        log.warning(text + "or if the state would then be read as another value", self._name, paths)


def state_fields_for(name: str, codec: Codec[Any], keeps: bool) -> StateFields | None:
    """Gives None unless the bytes are JSON. A subclass of a codec might compress them."""
    kind: Any = type(codec)
    if isinstance(codec, TypedJson) and (kind.encode, kind.decode) == (TypedJson.encode, TypedJson.decode):
        return StateFields(name, codec, keeps)
    require(not keeps, "`keep_unknown_fields` needs a `state` that JsonCodec or PydanticCodec stores")
    return None
