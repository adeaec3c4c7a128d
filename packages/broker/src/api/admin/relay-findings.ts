/** Says in words why the messages of a PostgreSQL outbox are late. */
import type { Finding, OutboxStop } from '@seriatim/protocol';
import { about, count } from '@seriatim/protocol/words';
import {
  keptRelays,
  LATE_MILLISECONDS_MAX,
  type RelayRecord,
  silenceOf,
  troubleOf,
} from '../../meta/relay-record.ts';
import { finding } from './findings.ts';

const RUNBOOK = 35;

const STOP_ADVICE: ReadonlyMap<string, string> = new Map([
  ['UNKNOWN_TOPIC', 'Create the topic, and the relay goes on by itself.'],
  [
    'WRITER_UNKNOWN',
    "An interrupted send might be stored already, so you must decide. Call the outbox's retry(id) to send it again, or skip(id) to delete it.",
  ],
]);
const OTHER_STOP_ADVICE =
  "The outbox's status() gives the reason. Remove the cause, and the relay goes on by itself. Or delete the message with skip(id).";

/** `hasMetaLeader`: without one the cluster takes no report, so silence says nothing of a relay. */
export function* relayFindings(
  records: readonly RelayRecord[],
  now: number,
  hasMetaLeader: boolean,
): Generator<Finding> {
  for (const record of keptRelays(records, now)) {
    const { id, name, look, failure } = record;
    const outbox = `PostgreSQL outbox ${name} (${id})`;
    switch (troubleOf(record, now)) {
      case 'no-relay':
        if (!hasMetaLeader) break;
        yield finding(
          RUNBOOK,
          `No relay of ${outbox} has reported for ${about(silenceOf(record, now))}.`,
          `Start a program with its relay. If one runs, check that it reaches the database and the cluster. If you have retired this outbox: npx seriatim outbox forget ${id}`,
        );
        break;
      case 'no-database':
        yield finding(
          RUNBOOK,
          `A relay of ${outbox} can't use its database (${failure?.code || 'no answer'}).`,
          "The relay's log has the error. Check PostgreSQL, its tables, rights and locks, and the network to it. The relay goes on when the cause is gone.",
        );
        break;
      case 'stopped-group':
        for (const stop of look?.stops ?? [])
          if (stop.waitedMs > LATE_MILLISECONDS_MAX) yield stopFinding(outbox, stop);
        break;
      case 'slow':
        yield finding(
          RUNBOOK,
          `The relay of ${outbox} is behind. A message has waited for ${about(look?.oldestMs ?? 0)}.`,
          'After an outage or a burst, it catches up by itself. Otherwise check the load of the database and the cluster, and look for a transaction that stays open.',
        );
        break;
      case null:
    }
  }
}

/** It names a topic and a group, so it is a finding of that topic, which only its watchers see. */
function stopFinding(outbox: string, stop: OutboxStop): Finding {
  const { topic, group, groups, messageId, code, waitedMs } = stop;
  if (topic === '')
    return finding(
      RUNBOOK,
      `${outbox} can't send to a topic on which its relay has no right (${code}). A message has waited for ${about(waitedMs)}.`,
      "The outbox's status() names the topic. Give the relay a token with the right `produce` on it.",
    );
  const problem = [
    `${outbox} can't send to group ${JSON.stringify(group)} of topic ${topic} (${code}).`,
    `The message with the id ${messageId} has waited for ${about(waitedMs)}.`,
    ...(groups > 1 ? [`At least ${count(groups, 'group')} of that topic are stopped.`] : []),
  ];
  return { ...finding(RUNBOOK, problem.join(' '), STOP_ADVICE.get(code) ?? OTHER_STOP_ADVICE), topic };
}
