"""The fixtures that pytest finds when the package is installed.

Each test run loads this module. So it is outside the package, and imports gRPC only when needed.
"""

from collections.abc import Iterator
from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from seriatim.testing import AsyncTestBroker, TestBroker


@pytest.fixture
def seriatim_broker() -> Iterator["TestBroker"]:
    """A new Seriatim node with a clock that the test advances."""
    from seriatim.testing import TestBroker

    with TestBroker() as broker:
        yield broker


@pytest.fixture
def seriatim_async_broker(seriatim_broker: "TestBroker") -> "AsyncTestBroker":
    """Like `seriatim_broker`, for a test with asyncio. It works with any plugin for such tests."""
    from seriatim.testing import AsyncTestBroker

    return AsyncTestBroker(seriatim_broker)
