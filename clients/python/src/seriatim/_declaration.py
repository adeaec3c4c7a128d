"""What `create` and `ensure` report, in the names and types that `alter` takes."""

import re
from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from google.protobuf.descriptor import Descriptor, FieldDescriptor

from . import admin
from ._errors import SeriatimError
from ._time import FOREVER
from .admin._conversion import is_repeated, present

_UNITS = {"ms": "milliseconds", "s": "seconds", "m": "minutes", "h": "hours", "d": "days"}
_WORDS = {"false": 0, "true": 1}


@dataclass(frozen=True)
class Difference:
    """A setting whose value was not the wanted one. `alter(**{setting: wanted})` sets it."""

    setting: str
    found: Any
    wanted: Any


@dataclass(frozen=True)
class Declaration:
    """What `create` or `ensure` has done."""

    created: bool
    """It was missing. Processes that start together can all get True."""
    changed: list[Difference]
    kept: list[Difference]
    """The settings that differ from yours, and stay as they are."""
    removed_messages: int = 0
    """A new subscription misses up to this many messages, because retention had removed them."""


def declaration_of(report: admin.DeclarationReport | None, settings: Descriptor) -> Declaration:
    def difference_of(one: admin.SettingDifference) -> Difference:
        field = settings.fields_by_name[one.setting]
        return Difference(one.setting.removesuffix("_ms"), _value_of(one.found, field), _value_of(one.wanted, field))

    found = present(report)
    changed, kept = list(map(difference_of, found.changed)), list(map(difference_of, found.kept))
    return Declaration(found.created, changed, kept, found.removed_messages)


def _value_of(text: str, field: FieldDescriptor) -> object:
    """Reads a value as the command line has it."""
    if is_repeated(field):
        return text.split(",") if text else []
    if field.name.endswith("_ms"):
        return _duration_of(text)
    if field.enum_type:
        return getattr(admin, field.enum_type.name)[text.upper()]
    if field.type == FieldDescriptor.TYPE_STRING:
        return text
    number = _WORDS[text] if text in _WORDS else int(text)
    return bool(number) if field.type == FieldDescriptor.TYPE_BOOL else number


def _duration_of(text: str) -> timedelta | None:
    if found := re.fullmatch(r"(\d+)(ms|[smhd])", text):
        return timedelta(**{_UNITS[found[2]]: int(found[1])}) or None
    if text not in ("0", "forever"):
        raise SeriatimError("INTERNAL", f"the node's report has the duration {text!r}", True)
    return FOREVER if text == "forever" else None
