"""One attempt to store the runs of a batch."""

import functools
import time
from collections.abc import Callable, Sequence

from .._connection import Connection
from .._errors import SeriatimError, marked
from .._receipt import Receipt, receipts_of
from .._transport.link import ATTEMPT_SECONDS_MIN, Link
from ..v1 import broker_pb2 as api
from ..v1.message_pb2 import Message
from .group import Group, Identity, PartsAnswered, Refused, Result, Stored
from .producer_name import ProducerName
from .reply_checks import ReplyChecks
from .send import Receipts
from .shared_run import ID_REFUSED, Verdicts

ATTEMPT_SECONDS_MAX = 30
# After a timeout, a request gets the time that its bytes need at this rate. The first attempt does
# not, because only its timeout shows a frozen node behind a proxy.
SLOW_BYTES_PER_SECOND = 64 * 1024
_CANCEL_RESULTS = {api.CANCEL_RESULT_CANCELLED: True, api.CANCEL_RESULT_NOT_PENDING: False}


class Exchange:
    """It runs without the pipeline's lock. Only it changes the identity of a group in flight."""

    def __init__(
        self,
        link: Link,
        name: ProducerName | None,
        adopt: Callable[[Identity], Identity],
        release: Callable[[list[Group]], tuple[list[Group], list[Group]]],
    ):
        self.reply_checks = ReplyChecks(link)
        self._link = link
        self._name = name
        self._adopt = adopt
        self._release = release

    def attempt(self, batch: list[Group]) -> list[Result]:
        timeout = min(ATTEMPT_SECONDS_MIN + max(group.timeouts for group in batch), ATTEMPT_SECONDS_MAX)
        results: dict[Group, Result] = {}
        sent: list[Group] = []
        try:
            with self._link.connect() as node:
                if batch[0].identity is None:
                    results.update(self._identify(node, batch, timeout))
                results.update(self._check_calls(node, [group for group in batch if group not in results], timeout))
                runs, withdrawn = self._release([group for group in batch if group not in results])
                results.update(dict.fromkeys(withdrawn))  # An unknown outcome must not bring them back.
                if runs:
                    request = _request(runs)
                    if any(group.timeouts for group in runs):
                        timeout = min(timeout + request.ByteSize() // SLOW_BYTES_PER_SECOND, ATTEMPT_SECONDS_MAX)
                    sent = runs
                    results.update(zip(runs, self._send(node, runs, request, timeout), strict=True))
        except Exception as cause:
            error = cause if isinstance(cause, SeriatimError) else SeriatimError("INTERNAL", repr(cause), True)
            error.unknown &= bool(sent)
            if 0 <= error._refused_run < len(sent) and not error.unknown:
                results[sent[error._refused_run]] = Refused(error)
            else:
                return [results.get(group, Refused(error, len(batch) > 1)) for group in batch]
        return [results.get(group) for group in batch]

    def _identify(self, node: Connection, batch: list[Group], timeout: float) -> dict[Group, Result]:
        """Gives the groups an identity. Returns the refusals of those that got none."""
        if self._name is None:
            fresh = self._link.ask(node, node.broker.InitProducer, api.InitProducerRequest(), timeout)
            identity = self._adopt(Identity(fresh.producer_id, fresh.epoch))
            for group in batch:
                group.identity = identity
            return {}
        topic = batch[0].key[0]
        identity = self._name.identity(node, topic, timeout)
        positions = self._name.positions(node, topic, [group.key[1] for group in batch], timeout)
        refusals: dict[Group, Result] = {}
        for group, position in zip(batch, positions, strict=True):
            if isinstance(position, SeriatimError):
                refusals[group] = Refused(position)
            else:
                group.identity = identity
                group.sequence = position.last_producer_sequence + 1
        if len(refusals) == len(batch) and isinstance(positions[0], SeriatimError):
            self._link.leave(node, positions[0])
        return refusals

    def _check_calls(self, node: Connection, batch: list[Group], timeout: float) -> dict[Group, Result]:
        """Refuses the calls that can get no reply."""
        with_ids = [group for group in batch if (group.shared or group.sends[0].id) and group.unknown_since is None]
        if not with_ids:
            return {}
        problem_of = functools.cache(lambda name: self.reply_checks.problem(node, batch[0].key[0], name, timeout))
        calls = ((group, send.subscription) for group in with_ids for send in group.outgoing() if send.subscription)
        return {group: Refused(problem) for group, name in calls if (problem := problem_of(name))}

    def _send(
        self, node: Connection, runs: list[Group], request: api.OrderedProduceRequest, timeout: float
    ) -> list[Result]:
        response = self._link.ask(node, node.broker.OrderedProduce, request, timeout)
        results = _results(runs, request, response)
        if isinstance(results[0], Refused) and all(isinstance(result, Refused) for result in results):
            self._link.leave(node, results[0].error)
        return results


def _request(runs: list[Group]) -> api.OrderedProduceRequest:
    identity = runs[0].identity
    assert identity
    request = api.OrderedProduceRequest(
        topic=runs[0].key[0], producer_id=identity.producer_id, producer_epoch=identity.epoch
    )
    messages: list[Message] = []
    lengths, expectations, has_ids = [], [], False
    for group in runs:
        start, first = len(messages), group.sends[0]
        for send in group.outgoing():
            messages += send.messages
        lengths.append(len(messages) - start)
        expectations.append(0 if first.expected is None else first.expected + 1)
        if group.shared:
            request.part_lengths.extend([len(send.messages) for send in group.shared.open_parts])
            request.part_ids.extend([send.id for send in group.shared.open_parts])
        elif first.own_run:
            has_ids |= bool(first.id)
            request.timers.extend(first.timers)
    request.messages.extend(messages)
    request.run_lengths.extend(lengths)
    request.run_sequences.extend([group.sequence for group in runs])
    request.run_expected_sequences.extend(expectations)
    if has_ids:
        request.run_ids.extend(["" if group.shared else group.sends[0].id for group in runs])
    if request.part_lengths:
        request.run_parts.extend([len(group.shared.open_parts) if group.shared else 0 for group in runs])
    if any(group.unknown_since for group in runs):
        request.run_ages_ms.extend(map(_age_ms, runs))
    return request


def _age_ms(group: Group) -> int:
    return max(1, round((time.monotonic() - group.unknown_since) * 1000)) if group.unknown_since else 0


def _results(
    runs: list[Group], request: api.OrderedProduceRequest, response: api.OrderedProduceResponse
) -> list[Result]:
    refusals = {at: refusal for refusal in response.partition_errors for at in refusal.message_indexes}
    stored = receipts_of(
        zip(response.partitions, response.offsets, response.sequences, strict=False), response.route_epochs
    )
    statuses = list(response.statuses)
    results: list[Result] = []
    end = timers_end = 0
    for group, length in zip(runs, request.run_lengths, strict=True):
        start, end, first = end, end + length, group.sends[0]
        timers_end += len(first.timers)
        if group.shared and (start not in refusals or refusals[start].code in ID_REFUSED):
            results.append(_answer_of_parts(group, start, stored, statuses, refusals))
            continue
        if start in refusals:
            results.append(Refused(_error_of(refusals[start])))
            continue
        if first.gives == "cancel_result" and response.cancel_results:
            first.cancel_result = _CANCEL_RESULTS.get(response.cancel_results[timers_end - 1])
        is_repeat = bool(first.id) and statuses[start] == api.MESSAGE_STATUS_REPEAT
        receipts = stored[start:end]
        for receipt in receipts:
            receipt.group = group.key[1]
            if is_repeat:
                receipt.duplicate = True
        if len(receipts) < length:
            raise SeriatimError("INTERNAL", "the node's answer lacks receipts", True)
        results.append(Stored(receipts, is_repeat))
    return results


def _answer_of_parts(
    group: Group, start: int, receipts: Receipts, statuses: Sequence[int], refusals: dict[int, api.PartitionError]
) -> PartsAnswered:
    """The broker has stored the run only if no part has a verdict."""
    verdicts: Verdicts = {}
    others: Verdicts = {}
    end = start
    for send in group.outgoing():
        at, end = end, end + len(send.messages)
        if at in refusals:
            verdicts[send] = error = _error_of(refusals[at])
            if error.first_receipt:
                error.first_receipt.group = group.key[1]
            continue
        is_repeat = statuses[at] == api.MESSAGE_STATUS_REPEAT
        own = receipts[at:end]
        for receipt in own:
            receipt.group, receipt.duplicate = group.key[1], is_repeat
        (verdicts if is_repeat else others)[send] = own
    if len(receipts) < end:
        raise SeriatimError("INTERNAL", "the node's answer lacks receipts", True)
    return PartsAnswered(verdicts, 0) if verdicts else PartsAnswered(others, end - start)


def _error_of(refusal: api.PartitionError) -> SeriatimError:
    error = SeriatimError(refusal.code, refusal.message, not refusal.not_applied, 0, refusal.current_sequence)
    if refusal.HasField("first_receipt"):
        first = refusal.first_receipt
        error.first_receipt = Receipt(first.partition, first.offset, first.sequence, route_epoch=first.route_epoch)
    return marked(error, retryable=refusal.retryable)
