"""Reads and writes JSON without changing the digits of a number."""

import json
from typing import Any

compact = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode


class Number(float):
    """A number with a fraction or an exponent, and its text."""

    __slots__ = ("text",)

    def __init__(self, text: str):
        self.text = text


_decode = json.JSONDecoder(parse_float=Number, parse_constant=Number).raw_decode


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
