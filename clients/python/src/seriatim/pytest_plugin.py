"""The fixtures that pytest finds when the package is installed."""

from collections.abc import Iterator

import pytest

from .testing import AsyncTestBroker, TestBroker


@pytest.fixture
def seriatim_broker() -> Iterator[TestBroker]:
    """A new Seriatim node with a clock that the test advances."""
    with TestBroker() as broker:
        yield broker


@pytest.fixture
def seriatim_async_broker(seriatim_broker: TestBroker) -> AsyncTestBroker:
    """Like `seriatim_broker`, for a test with asyncio. It works with any plugin for such tests."""
    return AsyncTestBroker(seriatim_broker)
