import contextvars
import os

import pytest

from seriatim import SeriatimError
from seriatim._awaiting import abandoned
from seriatim._transport.attempts import Attempts


def words_of(attempts: Attempts) -> list[str]:
    with attempts.numbered("request") as (_, header):
        return header.split()


def test_names_an_interrupted_attempt_until_a_repeat_succeeds() -> None:
    attempts = Attempts()
    with pytest.raises(KeyboardInterrupt), attempts.numbered("request"):
        raise KeyboardInterrupt
    assert [words_of(attempts)[1:] for _ in range(2)] == [["2", "1"], ["3"]]


def test_the_child_of_a_fork_has_another_token(monkeypatch: pytest.MonkeyPatch) -> None:
    attempts = Attempts()
    parent = words_of(attempts)[0]
    monkeypatch.setattr(os, "getpid", lambda: 0)
    assert words_of(attempts)[0] != parent


def test_a_call_that_still_waits_is_not_named() -> None:
    attempts, context = Attempts(), contextvars.copy_context()
    context.run(abandoned.set, lambda: False)
    first = attempts.numbered("request")
    context.run(first.__enter__)
    assert words_of(attempts)[1:] == ["2"]


def test_a_cancelled_call_begins_no_attempt() -> None:
    context = contextvars.copy_context()
    context.run(abandoned.set, lambda: True)
    with pytest.raises(SeriatimError) as caught:
        context.run(words_of, Attempts())
    assert caught.value.outcome == "not-applied"
