"""Reads and writes JSON without changing the digits of a number."""

import json
import re
from typing import Any

compact = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode
EXACT_INTEGER_MAX = 2**53 - 1  # In a float.
_NUMBERS_ALIKE = bytes.maketrans(b"123456789E", b"000000000e")
_EXPONENT = re.compile(rb"e(?:\+?|(?<=0{16}e)-|-(?=000))0+\s*(?:[,\]}]|\Z)")


class Number(float):
    """A number with a fraction or an exponent, and its text."""

    __slots__ = ("text",)

    def __init__(self, text: str):
        self.text = text


_decode = json.JSONDecoder(parse_float=Number, parse_constant=Number).raw_decode


def may_have_large_float(data: bytes) -> bool:
    """A quick check for a fraction or an exponent in a number that is very large or very small."""
    alike = data.translate(_NUMBERS_ALIKE)
    return alike.find(b"0" * 16 + b".") >= 0 or (alike.find(b"0e") >= 0 and _EXPONENT.search(alike) is not None)


def read_exactly(data: bytes) -> Any:
    try:
        text = data.decode()
        plain, end = _decode(text)
        if end == len(text):
            return plain
    except ValueError:
        pass
    return json.loads(data, parse_float=Number, parse_constant=Number)  # It knows spaces and byte order marks.


def write_exactly(plain: Any) -> bytes:
    return _text_of(plain).encode(errors="backslashreplace")  # Half a surrogate pair stays an escape.


def _text_of(plain: Any) -> str:
    if isinstance(plain, Number):
        return plain.text
    if isinstance(plain, dict):
        return "{" + ",".join([f"{compact(name)}:{_text_of(item)}" for name, item in plain.items()]) + "}"
    if isinstance(plain, list):
        return "[" + ",".join(map(_text_of, plain)) + "]"
    return str(plain) if type(plain) is int else compact(plain)
