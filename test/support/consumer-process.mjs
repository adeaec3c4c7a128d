/**
 * A consumer as a process of its own, to be killed and frozen. Writes a line to its log before each
 * settlement and for each refusal: whatever becomes of the process, what it settled is in the log.
 * SIGTERM closes it in order.
 *
 *   node consumer-process.mjs '{"endpoints":[…],"topic":…,"subscription":…,"log":…,"nackPart":0.1}'
 */
import { closeSync, openSync, writeSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { Cluster } from '@seriatim/client';
import { TEST_SEED } from '../../scripts/lib/test-seed.mjs';
import { seededRandom } from './random.mjs';

const options = JSON.parse(process.argv[2] ?? '{}');
const {
  endpoints,
  topic,
  subscription,
  log,
  name,
  nackPart = 0,
  workMilliseconds = 0,
  freezeAt = 0,
  deadly = '',
  concurrency = 0,
} = options;
/** Failures that a message gets at most, so that none is parked. */
const NACKS_MAX = 3;
/** Part of the messages that take a moment. */
const SLOW_PART = 0.01;

const random = seededRandom(TEST_SEED + crc32(name));
const file = openSync(log, 'a');
/** @param {Record<string, unknown>} entry */
const note = (entry) => writeSync(file, `${JSON.stringify({ at: Date.now(), ...entry })}\n`);

const cluster = new Cluster({ endpoints });
const consumer = cluster.consumer({ topic, subscription, name });
consumer.events.on('refused', ({ group, sequence, kind, code }) =>
  note({ what: 'refused', group, sequence, kind, code }),
);
consumer.events.on('leaseLost', ({ group, code }) => note({ what: 'lost', group, code }));
process.on('SIGTERM', () => consumer.stop());

let handled = 0;
/** @param {import('@seriatim/client').ConsumedMessage} message */
const handle = async (message) => {
  if (deadly !== '' && message.value.toString() === deadly) process.kill(process.pid, 'SIGKILL');
  if (workMilliseconds > 0 || random() < SLOW_PART) {
    await new Promise((resolve) => setTimeout(resolve, workMilliseconds || random() * 5));
  }
  if (++handled === freezeAt) {
    closeSync(openSync(`${log}.frozen`, 'w'));
    // Between work and settlement: when it goes on it settles before it can hear that its lease has
    // ended.
    process.kill(process.pid, 'SIGSTOP');
  }
  if (message.signal.aborted) return;
  const { group, sequence, attempt, token } = message;
  const fails = attempt <= NACKS_MAX && random() < nackPart;
  const what = fails ? 'nack' : 'ack';
  note({ what, group, sequence, attempt, ...token, value: message.value.toString() });
  if (fails) message.nack({ delay: 0, reason: 'by chance' });
  else message.ack();
};
if (concurrency > 0) await consumer.run(handle, { concurrency });
else for await (const message of consumer) await handle(message);
await consumer.close();
cluster.close();
closeSync(file);
