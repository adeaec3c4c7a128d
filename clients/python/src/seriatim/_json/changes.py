"""Warns when JSON changes a value. A warning names fields and types, but no values or keys."""

import re
from collections.abc import Iterator, Mapping
from datetime import datetime, time
from decimal import Decimal
from typing import Any

from .._log import log
from .contents import attributes_of, extras_of, leaves_of
from .exact import EXACT_INTEGER_MAX, Number, may_have_large_float, read_exactly
from .shapes import COLLECTIONS, Shape

WARNINGS_MAX = 20
INCOMPARABLE = " can't be compared"
# With all digits alike, a search for a fixed text finds the few values that need a closer look.
_DIGITS_ALIKE = bytes.maketrans(b"123456789", b"000000000")
_LONG_NUMBER = re.compile(rb"(?<![\w.\"-])(?=-?[\d.]{16})-?\d+(?:\.\d+)?(?:[eE][-+]?\d{1,3})?")
_NANOSECONDS = re.compile(rb":\d\d\.(\d{6})0*[1-9]")


class Changes:
    """Logs each warning of one codec once."""

    def __init__(self, name: str, shape: Shape):
        self._name = name
        self._has_fractions = not shape.scalars.isdisjoint((float, Decimal, Any))
        self._rounds_integers = int in shape.rounding_scalars
        self._has_times = not shape.scalars.isdisjoint((datetime, time))
        self.has_inexact_types = self._has_fractions or self._has_times
        self._warnings: set[str] = set()

    def warn(self, text: str) -> None:
        if text not in self._warnings and len(self._warnings) < WARNINGS_MAX:
            self._warnings.add(text)
            log.warning("%s%s", self._name, text)

    def check_written(self, value: Any, read: Any) -> None:
        try:
            if value == read:
                return
        except Exception:
            log.debug("%s%s as a whole", self._name, INCOMPARABLE)
        for text in sorted(differences_of(value, read) - {INCOMPARABLE}):
            self.warn(text)

    def check_read(self, data: bytes, value: Any) -> None:
        has_long_number = self._has_fractions and b"0" * 16 in data.translate(_DIGITS_ALIKE, b".")
        if has_long_number and _has_rounded_number(data, value):
            self._has_fractions = False
            self.warn(": a number was rounded to fit a float; declare its field as Decimal or int")
        if self._rounds_integers and may_have_large_float(data) and _has_rounded_integer(data, value):
            self._rounds_integers = False
            self.warn(": an int was rounded; write it without a fraction or an exponent")
        if self._has_times and b":00.0000000" in data.translate(_DIGITS_ALIKE) and _has_cut_time(data, value):
            self._has_times = False
            self.warn(": a time has lost its nanoseconds; declare its field as str, or write microseconds")


def differences_of(value: Any, read: Any) -> set[str]:
    """They include INCOMPARABLE if the application's `==` raises, as that of an array does."""
    found: set[str] = set()
    try:
        found.update(_differences(value, read, ""))
    except Exception:
        found.add(INCOMPARABLE)
    return found


def _is_equal(value: Any, read: Any) -> bool | None:
    """Gives None if `==` raises. A cycle still raises, because its walk would not end."""
    try:
        return bool(value == read)
    except RecursionError:
        raise
    except Exception:
        return None


def _differences(value: Any, read: Any, path: str) -> Iterator[str]:
    is_equal = _is_equal(value, read)
    if is_equal or (isinstance(value, datetime) and isinstance(read, datetime) and str(value) == str(read)):
        return
    if hasattr(value, "get_secret_value"):
        yield f"{path} is a secret, so it is stored as asterisks; to store it, declare it as str"
    elif (fields := attributes_of(value)) is not None and isinstance(read, type(value)):
        for name, item in fields.items():
            yield from _differences(item, getattr(read, name, None), f"{path}.{name}")
        yield from _differences(extras_of(value), extras_of(read), path)
    elif isinstance(value, Mapping) and isinstance(read, Mapping) and value.keys() == read.keys():
        for key, item in value.items():
            yield from _differences(item, read[key], f"{path}.*")
    elif isinstance(value, (list, tuple)) and isinstance(read, COLLECTIONS) and len(value) == len(read):
        for pair in zip(value, read, strict=True):
            yield from _differences(*pair, f"{path}[]")
    elif is_equal is None:
        yield INCOMPARABLE
    elif type(value) is type(read):
        yield f"{path} will be read as another value; check its type, validators and serializers"
    else:
        yield f"{path} has the type {type(value).__name__}, but will be read as {type(read).__name__}"


def _has_rounded_number(data: bytes, value: Any) -> bool:
    rounded: set[object] = set()
    for text in map(bytes.decode, _LONG_NUMBER.findall(data)):
        nearest = float(text)
        # Some languages write each float with 17 digits.
        if repr(nearest) != text and Decimal(text) not in (Decimal(repr(nearest)), Decimal(f"{nearest:.17g}")):
            rounded |= {nearest, Decimal(repr(nearest))} - {Decimal(text)}
    numbers = (one for one in leaves_of(value) if isinstance(one, float) or (type(one) is Decimal and one.is_finite()))
    return bool(rounded) and not rounded.isdisjoint(numbers)


def _has_rounded_integer(data: bytes, value: Any) -> bool:
    integers: set[object] = {one for one in leaves_of(value) if type(one) is int and abs(one) > EXACT_INTEGER_MAX}
    numbers = (one for one in leaves_of(read_exactly(data)) if isinstance(one, Number) and one in integers)
    return any(Decimal(one.text) not in integers for one in numbers)


def _has_cut_time(data: bytes, value: Any) -> bool:
    microseconds = set(map(int, _NANOSECONDS.findall(data)))
    return any(isinstance(leaf, (datetime, time)) and leaf.microsecond in microseconds for leaf in leaves_of(value))
