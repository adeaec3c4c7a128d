import os

import pytest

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
