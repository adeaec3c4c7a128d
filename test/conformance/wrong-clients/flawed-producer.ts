import { setTimeout as sleep } from 'node:timers/promises';
import type { Receipt } from '@seriatim/testkit';
import { SeriatimError } from 'seriatim';
import type { InitProducerResponse, OrderedProduceResponse } from 'seriatim/protocol';
import type { Connect, Send } from '../driver-protocol.ts';
import type { Flaw } from './flaws.ts';
import { dial } from './services.ts';

const RETRY_MILLISECONDS = 100;

interface Group {
  sequence: number;
  /** Resolves when the group's last send is settled. */
  last: Promise<unknown>;
  /** Counts failures, so that a waiting send can tell that one came before its turn. */
  failures: number;
}

/** A producer with one request for each send. It is just correct enough for its scenarios. */
export function flawedProducer(settings: Connect, flaw: Flaw): (send: Send) => Promise<readonly Receipt[]> {
  const { client, metadata } = dial('Broker', settings);
  const groups = new Map<string, Group>();
  let identity: Promise<InitProducerResponse> | undefined;

  async function call<Response>(method: string, request: object): Promise<Response> {
    for (;;) {
      const response = await new Promise<Response | undefined>((resolve) => {
        client[method]?.(request, metadata, (_: unknown, answer?: Response) => resolve(answer));
      });
      if (response !== undefined) return response;
      await sleep(RETRY_MILLISECONDS);
    }
  }

  async function store({ topic, group: messageGroup, values, expectedSequence }: Send, group: Group) {
    identity ??= call('InitProducer', {});
    const { producerId, epoch: producerEpoch } = await identity;
    const run = {
      producerId,
      producerEpoch,
      runLengths: [values.length],
      runSequences: [group.sequence],
      runExpectedSequences: expectedSequence === undefined ? [] : [expectedSequence + 1],
    };
    const messages = values.map((value) => ({ messageGroup, value: Buffer.from(value) }));
    const request = { topic, messages, ...(flaw === 'retries without a producer id' ? {} : run) };
    const response = await call<OrderedProduceResponse>('OrderedProduce', request);
    // Any other error of a request with one run fails the whole call.
    const [conflict] = response.partitionErrors;
    if (conflict !== undefined) {
      group.failures++;
      throw new SeriatimError('SEQUENCE_CONFLICT', conflict.message);
    }
    group.sequence += values.length;
    return response.offsets.map((offset, at) => ({
      partition: response.partitions[at] ?? 0,
      offset,
      sequence: response.sequences[at] ?? 0,
    }));
  }

  async function timeOut(): Promise<never> {
    await sleep(settings.sendTimeoutMs, undefined, { ref: false });
    const outcome = flaw === 'reports a timeout as not applied' ? 'not-applied' : 'unknown';
    throw new SeriatimError('DEADLINE', 'no answer came', { outcome });
  }

  return (send) => {
    const key = `${send.topic}/${send.group}`;
    const group = groups.get(key) ?? { sequence: 1, last: Promise.resolve(), failures: 0 };
    groups.set(key, group);
    const { failures } = group;
    const stored = group.last.then(() => {
      if (group.failures === failures || flaw === 'sends on after a failure') return store(send, group);
      throw new SeriatimError('EARLIER_FAILED', 'an earlier send failed');
    });
    group.last = stored.catch(() => {});
    return Promise.race([stored, timeOut()]);
  };
}
