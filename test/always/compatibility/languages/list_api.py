"""Prints the public API of the package `seriatim`, one fact per line."""

import enum
import inspect
import re
import typing
from collections.abc import Callable, Iterator
from inspect import Parameter

import seriatim
import seriatim.admin
import seriatim.opentelemetry
import seriatim.testing

SPECIAL_METHODS = {"__enter__", "__exit__", "__aenter__", "__aexit__"}
# A program never calls these constructors, or those of their `Async` forms.
MADE_BY_THE_CLIENT = {"Admin", "Codec", "Delivery", "Reader", "Step", "Subscription", "Topic"}


def describe(annotation: object) -> str:
    """Leaves out the private modules, because a class may move between them."""
    return re.sub(r"\bseriatim\.(admin\.)?_\w+\.", "", inspect.formatannotation(annotation))


def call_lines(path: str, function: Callable[..., object]) -> Iterator[str]:
    parameters = [one for one in inspect.signature(function).parameters.values() if one.name != "self"]
    required = []
    for position, one in enumerate(parameters):
        if one.kind is Parameter.VAR_POSITIONAL:
            yield f"{path}({position}...)"
        elif one.kind is Parameter.VAR_KEYWORD and typing.get_origin(one.annotation) is typing.Unpack:
            [options] = typing.get_args(one.annotation)
            yield from (f"{path}({name}=)" for name in typing.get_type_hints(typing.get_origin(options) or options))
        elif one.kind is Parameter.VAR_KEYWORD:
            yield f"{path}(**)"
        else:
            if one.kind is not Parameter.KEYWORD_ONLY:
                yield f"{path}({position}) is {one.name}"
            if one.kind is not Parameter.POSITIONAL_ONLY:
                yield f"{path}({one.name}=)"
            if one.default is Parameter.empty:
                required.append(one.name)
            elif isinstance(one.default, int | float | str | bytes | tuple | None):
                yield f"{path}({one.name}=) defaults to {one.default!r}"
    yield f"{path}() requires {{{','.join(required)}}}"


def class_lines(name: str, listed: type) -> Iterator[str]:
    if issubclass(listed, enum.Enum):
        # Its other members come from Python, and differ between versions.
        yield from (f"{name}.{one.name} = {one.value!r}" for one in listed)
        return
    yield from (f"{name} is {base.__name__}" for base in (Exception, tuple) if issubclass(listed, base))
    is_public = listed.__name__.removeprefix("Async") not in MADE_BY_THE_CLIENT
    if is_public and listed.__init__ not in (Exception.__init__, dict.__init__):
        yield from call_lines(name, listed)
    for field, annotation in typing.get_type_hints(listed).items():
        if not field.startswith("_"):
            yield f"{name}.{field}: {describe(annotation)}"
    for member, value in inspect.getmembers(listed):
        path = f"{name}.{member}"
        if member in SPECIAL_METHODS:
            yield path
        elif member.startswith("_"):
            continue
        elif isinstance(value, property):
            yield f"{path}: {describe(typing.get_type_hints(value.fget)['return'])}"
        elif inspect.isfunction(value):
            yield from call_lines(path, value)
            awaited = "awaited " if inspect.iscoroutinefunction(value) else ""
            yield f"{awaited}{path}() gives {describe(inspect.signature(value).return_annotation)}"


for module in (seriatim, seriatim.admin, seriatim.opentelemetry, seriatim.testing):
    for exported in module.__all__:
        member = getattr(module, exported)
        path = f"{module.__name__}.{exported}".removeprefix("seriatim.")
        if not callable(member):
            print(path, f"{path} = {member!r}", sep="\n")
            continue
        print(path, *(class_lines if inspect.isclass(member) else call_lines)(path, member), sep="\n")
