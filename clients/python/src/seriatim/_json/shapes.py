"""What a type looks like in JSON. Annotations and Pydantic's schemas both lead to these shapes.

A *plain* value is what the module `json` reads and writes.
"""

from collections import deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import repeat
from typing import Any

COLLECTIONS = (list, tuple, set, frozenset, deque)
Path = Sequence[str | int]


class Shape:
    @property
    def parts(self) -> Sequence["Shape"]:
        return ()

    @cached_property
    def forms(self) -> Sequence["Shape"]:
        """The shapes that a value can have here, without links and unions."""
        return [self]

    @cached_property
    def reach(self) -> set["Shape"]:
        """This shape, and all inside it."""
        found: set[Shape] = set()
        pending: list[Shape] = [self]
        while pending:
            if (shape := pending.pop()) not in found:
                found.add(shape)
                pending += shape.parts
        return found

    @cached_property
    def scalars(self) -> set[Any]:
        return {one.kind for one in self.reach if isinstance(one, Scalar)}

    @cached_property
    def rounding_scalars(self) -> set[Any]:
        return {one.kind for one in self.reach if isinstance(one, Scalar) and one.rounds}

    @cached_property
    def may_have_sets(self) -> bool:
        sets = (one for one in self.reach if isinstance(one, Items) and one.make in (set, frozenset))
        return Any in self.scalars or any(sets)


@dataclass(eq=False)
class Scalar(Shape):
    kind: Any  # A class, Any or Literal. `object` stands for a type that only Pydantic knows.
    choices: Sequence[Any] = ()  # Of a Literal.
    rounds: bool = False  # Pydantic reads a number with a fraction or an exponent by way of a float.


ANY = Scalar(Any)


@dataclass(eq=False)
class Items(Shape):
    make: Callable[[Any], Any]
    items: Sequence[Shape]
    is_fixed: bool = False  # Each position has its own shape.

    @property
    def parts(self) -> Sequence[Shape]:
        return self.items

    def positions(self) -> Iterator[Shape]:
        yield from self.items
        yield from repeat(ANY if self.is_fixed else self.items[-1])


@dataclass(eq=False)
class Entries(Shape):
    make: Callable[[Any], Any]
    key: Shape
    item: Shape

    @property
    def parts(self) -> Sequence[Shape]:
        return self.key, self.item


@dataclass(eq=False)
class Field:
    attribute: str
    name: str  # The type writes this name,
    paths: Sequence[Path]  # and reads the first of these that exists.
    shape: Shape
    is_required: bool
    may_be_unset: bool  # Without the member, the field is None or absent.
    is_default: Callable[[Any], bool] = lambda plain: False

    @cached_property
    def names(self) -> list[Any]:
        return [*(path[0] for path in self.paths if len(path) == 1), self.name]

    def name_in(self, plain: Mapping[str, Any]) -> Any:
        for name in self.names:
            if name in plain:
                return name
        return None


@dataclass(eq=False)
class Struct(Shape):
    """An object with declared fields."""

    kind: Any  # The class. A TypedDict is a subclass of dict.
    fields: Sequence[Field]
    extra: str = "ignore"  # Or Pydantic's "allow" or "forbid".
    computed: Sequence[str] = ()

    @property
    def parts(self) -> Sequence[Shape]:
        return [field.shape for field in self.fields] + [ANY] * (self.extra == "allow")

    @cached_property
    def names(self) -> set[str | int]:
        return {*self.computed, *(path[0] for field in self.fields for path in (*field.paths, [field.name]))}

    @cached_property
    def renamed(self) -> list[Field]:
        """The fields that the type writes under a name that it does not read."""
        read = {path[0] for field in self.fields for path in field.paths}
        return [field for field in self.fields if field.name not in read]

    def has_tags_of(self, plain: Mapping[str, Any]) -> bool:
        for field in self.fields:
            tag, *others = field.shape.forms
            if isinstance(tag, Scalar) and tag.choices and not others:
                name = field.name_in(plain)
                if name is not None and plain[name] not in [getattr(one, "value", one) for one in tag.choices]:
                    return False
        return True

    def is_complete(self, plain: Mapping[str, Any]) -> bool:
        return all(field.name_in(plain) is not None for field in self.fields if field.is_required)


@dataclass(eq=False)
class Choice(Shape):
    members: Sequence[Shape]

    @property
    def parts(self) -> Sequence[Shape]:
        return self.members

    @cached_property
    def forms(self) -> Sequence[Shape]:
        return [form for member in self.members for form in member.forms]


@dataclass(eq=False)
class Link(Shape):
    """Finds its shape at the first use, because a type can refer to itself or to a later one."""

    find: Callable[[], Shape]
    model: Any = None  # Pydantic parses this part.
    has_reader: bool = False  # The application's own code gets the plain value,
    has_writer: bool = False  # or makes it.

    @cached_property
    def target(self) -> Shape:
        return self.find()

    @property
    def parts(self) -> Sequence[Shape]:
        return [self.target]

    @cached_property
    def forms(self) -> Sequence[Shape]:
        return self.target.forms


def links_to(shape: Shape, form: Shape) -> Iterator[Link]:
    """Gives the links on the way from a shape to one of its forms."""
    while shape is not form:
        if isinstance(shape, Link):
            yield shape
        shape = next(part for part in shape.parts if form in part.forms)
