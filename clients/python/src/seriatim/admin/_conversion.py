"""Converts between the admin types and protobuf's messages, by the names of their fields."""

import dataclasses
import functools
import typing
from collections.abc import Mapping
from datetime import datetime, timedelta
from enum import IntEnum
from types import NoneType
from typing import Any, Self, TypeVar

from google.protobuf.descriptor import Descriptor, FieldDescriptor

from .._arguments import count_of, flag_of, instance_of, list_of, refuse_unbuilt, unreadable
from .._errors import BadTypeError, SeriatimError, require
from .._time import FOREVER, checked_seconds, datetime_of, milliseconds_of, timestamp_ms_of
from .._wire import bytes_of
from ._instants import INSTANTS

Out = TypeVar("Out")
# These numbers are 0 or 1, so they also take False and True.
_SWITCHES = {"auto_balance", "hold_timers", "compress"}


class OpenEnum(IntEnum):
    """It also takes the values of later releases."""

    @classmethod
    def _missing_(cls, value: Any) -> Self:
        unknown = int.__new__(cls, value)
        unknown._name_ = f"UNKNOWN_{value}"
        unknown._value_ = value
        return unknown


def wire_fields(descriptor: Descriptor, values: Mapping[str, object]) -> dict[str, Any]:
    """Gives the keywords for a protobuf message. None leaves out a time or a message."""
    fields: dict[str, Any] = {}
    for name, value in values.items():
        field = _field(descriptor, name)
        if is_repeated(field):
            fields[field.name] = [_wire_value(field, name, item) for item in list_of(value, name)]
        elif value is not None or not (field.message_type or field.name != name):
            fields[field.name] = _wire_value(field, name, value)
    return fields


def changed_fields(descriptor: Descriptor, values: Mapping[str, object]) -> dict[str, Any]:
    """Like `wire_fields`, but None becomes 0, which sets a setting back."""
    require({"topic", "name"}.isdisjoint(values), "`topic` and `name` are no settings")
    return {_field(descriptor, name).name: 0 for name in values} | wire_fields(descriptor, values)


def from_wire(kind: type[Out], message: Any) -> Out:
    values: dict[str, object] = {}
    for name, item_kind, is_list in _layout(typing.cast(type, kind)):
        field = _field(message.DESCRIPTOR, name)
        value = getattr(message, field.name)
        if is_list:
            values[name] = [_python_value(item_kind, item) for item in value]
        elif field.message_type is None or message.HasField(field.name):
            values[name] = _python_value(item_kind, value)
    return kind(**values)


def present(part: Out | None) -> Out:
    """For a part that each answer has."""
    if part is None:
        raise SeriatimError("INTERNAL", "the node's answer is incomplete", True)
    return part


def is_repeated(field: FieldDescriptor) -> bool:
    """The supported releases of protobuf share no attribute for this."""
    return isinstance(field.default_value, list)


def _field(descriptor: Descriptor, name: str) -> FieldDescriptor:
    field = descriptor.fields_by_name.get(name) or descriptor.fields_by_name.get(f"{name}_ms")
    if field is None or name.endswith("_ms"):
        refuse_unbuilt([name])
        raise BadTypeError("INVALID_ARGUMENT", f"there is no setting `{name}`")
    return field


def _wire_value(field: FieldDescriptor, name: str, value: Any) -> object:
    if field.name != name:
        if f"{field.full_name.split('.')[-2]}.{name}" in INSTANTS:
            return timestamp_ms_of(value, name)
        # A bare number might be meant as days, and a retention of seconds would remove messages.
        require(isinstance(value, timedelta), f"`{name}` must be a timedelta, not {value!r}")
        require(value >= timedelta(0), f"`{name}` must not be negative")
        checked_seconds(value, name, 1 if name == "retention" else 0.001)
        return milliseconds_of(min(value, FOREVER) if name == "retry_for" else value)
    if kind := field.message_type or field.enum_type:
        if type(value).__name__ != kind.name or not (dataclasses.is_dataclass(value) or isinstance(value, OpenEnum)):
            raise unreadable(name, f"a {kind.name} of `seriatim.admin`", value)
        return wire_fields(field.message_type, vars(value)) if field.message_type else value
    match field.type:
        case FieldDescriptor.TYPE_STRING:
            return instance_of(str, value, name)
        case FieldDescriptor.TYPE_BYTES:
            return bytes_of(value, f"`{name}`")
        case FieldDescriptor.TYPE_BOOL:
            return flag_of(value, name)
        case _ if name in _SWITCHES:
            return count_of(int(value) if isinstance(value, bool) else value, name, 0, 1)
        case _:
            return count_of(value, name, 0, 2**32 - 1 if field.type == FieldDescriptor.TYPE_UINT32 else 2**53 - 1)


def _python_value(kind: Any, value: Any) -> object:
    if kind is timedelta:
        return timedelta(milliseconds=value) if value else None
    if kind is datetime:
        return datetime_of(value) if value else None
    if issubclass(kind, OpenEnum):
        return kind(value)
    return from_wire(kind, value) if isinstance(kind, type) and dataclasses.is_dataclass(kind) else value


@functools.cache
def _layout(kind: type) -> list[tuple[str, type, bool]]:
    """Gives each field's name, the type of its items, and whether it is a list."""
    layout = []
    for name, hint in typing.get_type_hints(kind).items():
        arguments = typing.get_args(hint)
        layout.append((name, arguments[0] if arguments else hint, bool(arguments) and NoneType not in arguments))
    return layout
