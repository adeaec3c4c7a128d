"""Refuses JSON with more digits than its type holds. Fields that the type drops don't count."""

import re
from collections import Counter
from datetime import datetime, time, timedelta
from decimal import Decimal
from typing import Any

from .contents import leaves_of, text_of_path
from .exact import EXACT_INTEGER_MAX, Number, may_have_large_float, read_exactly
from .shapes import Shape

# With all digits alike, a search for a fixed text finds the few values that need a closer look.
_DIGITS_ALIKE = bytes.maketrans(b"123456789", b"000000000")
_NUMBER = re.compile(r"-?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?", re.ASCII)
_LONG_NUMBER = re.compile(rf"(?<![\w.-])(?=-?(?:[\d.]{{16}}|[\d.]+[eE])){_NUMBER.pattern}", re.ASCII)
_TIME = re.compile(r"(?:[-\dT :]*:\d\d|-?P[-\dA-Z]+)(?:[.,](\d+))?[-+:\dSZz]*", re.ASCII)
_NANOSECONDS = re.compile(r"[.,](\d{6}0*[1-9])", re.ASCII)
_JAVA_DIGITS_MAX = 18  # Java 17 writes some floats with an exponent and more digits than they need.
_PROBLEMS = {
    "float": "has more digits than a float holds; declare it as Decimal or int",
    "number": "would be rounded; write it as a text, or declare it as a plain Decimal",
    "time": "has nanoseconds, which Python can't hold; declare it as str, or write microseconds",
}

Reading = tuple[str, object]
"""What a leaf of a typed value holds: a key of `_PROBLEMS`, and a number."""


class Rounding:
    def __init__(self, name: str, shape: Shape):
        self._name = name
        self._has_fractions = not shape.scalars.isdisjoint((float, Decimal, Any))
        self._rounds = self._has_fractions or int in shape.rounding_scalars
        self._has_times = not shape.scalars.isdisjoint((datetime, time, timedelta))

    def check(self, data: bytes, value: Any) -> None:
        """Raises ValueError if the value has a rounded form of something in the bytes."""
        if not (suspects := self._suspects(data)):
            return
        readings = ((path, _reading_in(leaf)) for path, leaf in leaves_of(value))
        held = {path: reading for path, reading in readings if reading and reading in suspects}
        if not held:
            return
        given = [(path, *_readings_of(leaf)) for path, leaf in leaves_of(read_exactly(data))]
        # An alias or a validator moves a value. It is rounded if no exact one explains it.
        unexplained = Counter(held.values()) - Counter(one for _, exact, _ in given for one in exact)
        found = [(path, held[path]) for path, _, rounded in given if held.get(path) in rounded]
        found += [(path, one) for path, _, rounded in given for one in rounded if one in unexplained]
        for path, (kind, _) in found:
            raise ValueError(f"{text_of_path(self._name, path)} {_PROBLEMS[kind]}")

    def _suspects(self, data: bytes) -> set[Reading]:
        """What rounding could make of the bytes. Mostly it is nothing."""
        found: set[Reading] = set()
        has_long_number = self._has_fractions and b"0" * 16 in data.translate(_DIGITS_ALIKE, b".")
        if has_long_number or (self._rounds and may_have_large_float(data)):
            for text in _LONG_NUMBER.findall(data.decode("latin-1")):
                if repr(float(text)) != text or "e+" in text:
                    found.update(_number_readings(text)[1])
        if self._has_times and b"0.0000000" in data.translate(_DIGITS_ALIKE):
            for digits in _NANOSECONDS.findall(data.decode("latin-1")):
                found.update(_time_readings(digits)[1])
        return found


def _reading_in(leaf: Any) -> Reading | None:
    if isinstance(leaf, (datetime, time)):
        return "time", leaf.microsecond
    if isinstance(leaf, timedelta):
        return "time", abs(leaf).microseconds
    if isinstance(leaf, float):
        return "float", leaf
    return ("number", leaf) if type(leaf) is int or (isinstance(leaf, Decimal) and leaf.is_finite()) else None


def _readings_of(leaf: Any) -> tuple[set[Reading], set[Reading]]:
    """Gives the exact readings of a leaf of JSON, and the rounded ones."""
    text = leaf.text if isinstance(leaf, Number) else str(leaf)
    if _NUMBER.fullmatch(text):
        return _number_readings(text)
    found = _TIME.fullmatch(text)
    return _time_readings(found[1] or "") if found else (set(), set())


def _number_readings(text: str) -> tuple[set[Reading], set[Reading]]:
    nearest = float(text)
    by_float: set[Reading] = {("float", nearest), ("number", Decimal(repr(nearest)))}
    try:
        number = Decimal(text)
    except ArithmeticError:  # The exponent is huge.
        return set(), by_float
    exact: set[Reading] = {("number", number)}
    if number in (Decimal(repr(nearest)), Decimal(f"{nearest:.17g}")):  # Some write each float with 17 digits.
        exact |= by_float
    elif "e" in text.lower() and (digits := len(number.as_tuple().digits)) <= _JAVA_DIGITS_MAX:
        exact |= {("float", nearest)} if number == Decimal(f"{nearest:.{digits - 1}e}") else set()
    if abs(nearest) > EXACT_INTEGER_MAX:
        by_float.add(("number", Decimal(nearest)))
    return exact, by_float - exact


def _time_readings(fraction: str) -> tuple[set[Reading], set[Reading]]:
    microseconds = int(fraction[:6].ljust(6, "0"))
    if not fraction[6:].strip("0"):
        return {("time", microseconds)}, set()
    return set(), {("time", microseconds), ("time", (microseconds + 1) % 1_000_000)}  # A duration rounds up.
