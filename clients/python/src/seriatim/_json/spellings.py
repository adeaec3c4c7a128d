"""Rewrites JSON into the spelling that a type reads."""

import json
import math
import re
from decimal import Decimal
from types import NoneType
from typing import Any

from .exact import EXACT_INTEGER_MAX, Number, may_have_large_float, read_exactly
from .shapes import Entries, Field, Items, Path, Scalar, Shape, Struct, links_to

_FRACTION = re.compile(rb"[.eE][-+]?\d+\s*(?:[,\]}]|\Z)")
INTEGER = re.compile("0|-?[1-9][0-9]*")


class Spellings:
    """It always fixes what Pydantic would misread: renamed fields, and numbers that it rounds.

    With `is_lenient`, it also fixes what other languages write and the type refuses: null or
    nothing for an empty collection or an optional field, numbers of another kind, and
    integers in texts.
    """

    def __init__(self, shape: Shape):
        self._shape = shape
        self.renamed = sorted(field.name for one in shape.reach if isinstance(one, Struct) for field in one.renamed)
        self._rounds_decimals = Decimal in shape.rounding_scalars
        self._rounds_integers = int in shape.rounding_scalars

    def may_be_misread(self, data: bytes) -> bool:
        return (
            bool(self.renamed)
            or (self._rounds_decimals and _FRACTION.search(data) is not None)
            or (self._rounds_integers and may_have_large_float(data))
        )

    def rewrite(self, data: bytes, *, is_lenient: bool) -> bytes:
        try:
            return json.dumps(_rewritten(self._shape, read_exactly(data), is_lenient, False)).encode()
        except (ValueError, ArithmeticError, RecursionError):  # The type's own parser says what is wrong.
            return data


def _rewritten(shape: Shape, plain: Any, is_lenient: bool, has_reader: bool) -> Any:
    """A validator that gets the plain value relies on its spelling, so it only gets additions."""
    if isinstance(plain, str) and is_lenient and not has_reader and INTEGER.fullmatch(plain):
        return _integer_or_text(shape, plain)
    if isinstance(plain, (str, bool)) or (form := _form_for(shape, plain, is_lenient)) is None:
        return plain
    if form is not shape:
        has_reader = has_reader or any(link.has_reader for link in links_to(shape, form))
    if isinstance(form, Struct):
        return _struct(form, plain, is_lenient, has_reader)
    if isinstance(form, Items):
        return [_rewritten(*pair, is_lenient, has_reader) for pair in zip(form.positions(), plain or (), strict=False)]
    if isinstance(form, Entries):
        return {key: _rewritten(form.item, item, is_lenient, has_reader) for key, item in (plain or {}).items()}
    assert isinstance(form, Scalar)
    is_rounded = form.rounds and (form.kind is Decimal or abs(plain) > EXACT_INTEGER_MAX)
    if has_reader or not (is_lenient or is_rounded):
        return plain
    text = plain.text if isinstance(plain, Number) else str(plain)
    if form.kind is Decimal:
        return text
    return int(Decimal(text)) if math.isfinite(plain) and Decimal(text) == int(Decimal(text)) else plain


def _integer_or_text(shape: Shape, digits: str) -> int | str:
    forms = [form for form in shape.forms if getattr(form, "kind", None) is not NoneType]
    is_integer = len(forms) == 1 and getattr(forms[0], "kind", None) is int
    return int(digits) if is_integer and not any(link.has_reader for link in links_to(shape, forms[0])) else digits


def _form_for(shape: Shape, plain: Any, is_lenient: bool) -> Shape | None:
    """Chooses the member of a union. None leaves the value as it is."""
    forms = shape.forms
    if plain is None:
        return _collection_in(shape) if is_lenient and not _takes_null(shape) else None
    if isinstance(plain, list):
        arrays = [form for form in forms if isinstance(form, Items)]
        return arrays[0] if len(arrays) == 1 else None
    if isinstance(plain, dict):
        objects = [form for form in forms if isinstance(form, (Struct, Entries))]
        return objects[0] if len(objects) == 1 else _best_of(objects, plain, is_lenient)
    scalars = {form.kind: form for form in forms if isinstance(form, Scalar)}
    if not scalars.keys() <= {Decimal, int, NoneType} or (int in scalars and isinstance(plain, int)):
        return None
    return scalars.get(Decimal) or scalars.get(int)


def _best_of(forms: list[Struct | Entries], plain: dict[str, Any], is_lenient: bool) -> Shape | None:
    if any(isinstance(form, Entries) for form in forms):
        return None
    structs = [form for form in forms if isinstance(form, Struct) and form.has_tags_of(plain)]
    fits = {form: (len(form.names & plain.keys()), form.is_complete(plain)) for form in structs}
    best = [form for form in structs if fits[form] == max(fits.values())]
    is_clear = len({form.kind for form in best}) == 1
    return best[0] if best and (is_clear or is_lenient) else None


def _struct(form: Struct, plain: dict[str, Any], is_lenient: bool, has_reader: bool) -> dict[str, Any]:
    is_related = not plain or not form.names.isdisjoint(plain)  # Any other object must not pass as empty.
    for field in form.fields:
        if (name := field.name_in(plain)) is None:
            if is_lenient and is_related and field.is_required:
                _fill_in(field, plain)
        elif plain[name] is None and is_lenient and field.may_be_unset and not _takes_null(field.shape):
            del plain[name]
        else:
            plain[name] = _rewritten(field.shape, plain[name], is_lenient, has_reader)
    for field in form.renamed:
        if field.name_in(plain) != field.name:
            continue
        if is_lenient and field.is_default(plain[field.name]):  # A default can break the constraints of its field.
            del plain[field.name]
        elif form.extra == "ignore" or is_lenient or not has_reader:
            _put(plain, field.paths[0], plain[field.name] if form.extra == "ignore" else plain.pop(field.name))
    return plain


def _fill_in(field: Field, plain: dict[str, Any]) -> None:
    if _takes_null(field.shape):
        plain[field.name] = None
    elif collection := _collection_in(field.shape):
        plain[field.name] = [] if isinstance(collection, Items) else {}


def _put(plain: Any, path: Path, item: Any) -> Any:
    """Makes the objects and arrays along the path. A value that is there already stays."""
    if not path:
        return item if plain is None else plain
    step = path[0]
    if plain is None:
        plain = {} if isinstance(step, str) else []
    if isinstance(plain, dict) and isinstance(step, str):
        plain[step] = _put(plain.get(step), path[1:], item)
    elif isinstance(plain, list) and isinstance(step, int) and step >= 0:
        plain += [None] * (step + 1 - len(plain))
        plain[step] = _put(plain[step], path[1:], item)
    return plain


def _takes_null(shape: Shape) -> bool:
    return any(isinstance(one, Scalar) and (one.kind in (NoneType, Any) or None in one.choices) for one in shape.forms)


def _collection_in(shape: Shape) -> Shape | None:
    forms = (one for one in shape.forms if isinstance(one, Entries) or (isinstance(one, Items) and not one.is_fixed))
    return next(forms, None)
