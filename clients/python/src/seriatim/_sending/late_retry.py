"""The rule for a late retry, for clusters below feature level 9. Later ones apply it themselves.

A group that has ended would store the retry of a run with sequence 1 again.
"""

import math
import time

from .._connection import Connection
from .._transport.link import Link
from ..v1.broker_pb2 import ListTopicsRequest
from .group import Group

GROUP_LIFE_MS_MIN = 600_000


def late_retries(link: Link, node: Connection, batch: list[Group], timeout: float) -> set[Group]:
    """Gives the groups that may only ask for the receipt of their run."""
    retried = {group: group.unknown_since for group in batch if group.unknown_since and group.sequence == 1}
    if not retried:
        return set()
    topics = link.ask(node, node.broker.ListTopics, ListTopicsRequest(), timeout).topics
    topic = next((one for one in topics if one.name == batch[0].key[0]), None)
    idle_ms = min(topic.group_ttl_ms, GROUP_LIFE_MS_MIN) if topic else 0
    kept_ms = (topic.retention_ms or math.inf) if topic and not topic.retention_bytes else 0
    late = set()
    for group, since in retried.items():
        # Retention keeps no placeholder.
        life_ms = idle_ms if group.sends[0].timers_only else max(idle_ms, kept_ms)
        if (time.monotonic() - since) * 1000 >= life_ms / 2:
            late.add(group)
    return late
