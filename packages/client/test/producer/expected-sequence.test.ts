import { describe, expect, it } from 'vitest';
import { OrderedProducer, type ProducerOptions } from '../../src/producer/producer.ts';
import type { Fate } from '../support/fake-transport.ts';
import { failure, messagesOf, setUp } from './producer-setup.ts';

describe('OrderedProducer: expectedSequence', () => {
  it('lets one of two writers win and tells the other the current sequence', async () => {
    const { broker, clock, transport, producer } = setUp();
    const other = new OrderedProducer({ endpoints: ['n:1'], clock, transport } as ProducerOptions);
    await clock.until(producer.send('t', { group: 'a', value: '1' }));
    const expecting = { expectedSequence: 1 };
    const results = await clock.until(
      Promise.allSettled([
        producer.send('t', { group: 'a', value: 'mine' }, expecting),
        other.send('t', { group: 'a', value: 'theirs' }, expecting),
      ]),
    );
    expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
    const [lost] = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []));
    expect(lost).toMatchObject({
      code: 'SEQUENCE_CONFLICT',
      outcome: 'not-applied',
      retryable: false,
      details: { currentSequence: 2 },
    });
    expect(broker.group('t', 'a')).toHaveLength(2);
    // It asked a question and has its answer: the group goes on without being resumed.
    const again = { expectedSequence: 2 };
    for (const one of [producer, other]) {
      const outcome = one.send('t', { group: 'a', value: 'again' }, again);
      await clock.until(
        outcome.then(
          () => {},
          () => {},
        ),
      );
    }
    expect(broker.group('t', 'a')).toHaveLength(3);
  });

  it('is answered with the first receipt when the answer was lost', async () => {
    const { broker, clock, transport, producer } = setUp();
    await clock.until(producer.send('t', { group: 'a', value: '1' }));
    const fates: Fate[] = ['answer lost'];
    transport.fate = () => fates.shift() ?? 'ok';
    const sent = producer.send('t', { group: 'a', value: '2' }, { expectedSequence: 1 });
    expect(await clock.until(sent)).toMatchObject({ sequence: 2, duplicate: true });
    expect(broker.group('t', 'a')).toEqual(['1', '2']);
  });

  it('stores a batch whole or not at all, in a run of its own', async () => {
    const { broker, clock, producer } = setUp({ requestBytesTarget: 200 });
    const values = Array.from({ length: 10 }, (_, index) => ({ value: `value ${index}` }));
    const calls = [
      producer.send('t', { group: 'a', value: 'before' }),
      producer.sendMessageGroupBatch('t', 'a', values, { expectedSequence: 1 }),
      producer.send('t', { group: 'a', value: 'behind' }),
      producer.send('t', { group: 'b', value: 'x'.repeat(150) }),
    ];
    await clock.until(Promise.all(calls));
    expect(broker.group('t', 'a')).toEqual(['before', ...values.map(({ value }) => value), 'behind']);
    const runs = broker.requests.flatMap(({ walked }) => walked.runExpectedSequences);
    expect(runs.filter((expected) => expected > 0)).toEqual([2]);
  });

  it('fails what waits behind a conflict', async () => {
    const { broker, clock, producer } = setUp();
    const conflict = failure(producer.send('t', { group: 'a', value: 'x' }, { expectedSequence: 5 }));
    const behind = failure(producer.send('t', { group: 'a', value: 'y' }));
    expect(await clock.until(conflict)).toMatchObject({ details: { currentSequence: 0 } });
    expect(await clock.until(behind)).toMatchObject({ code: 'EARLIER_FAILED', name: 'GroupHaltedError' });
    expect(broker.topic('t').groups.get('a')?.lastSequence).toBe(0);
  });

  it('takes 0 for several groups, and checks each group alone', async () => {
    const { broker, clock, producer } = setUp();
    const isNew = { expectedSequence: 0 } as never;
    const receipts = await clock.until(producer.send('t', messagesOf(4, 2), isNew));
    expect(receipts.map(({ sequence }) => sequence)).toEqual([1, 1, 2, 2]);
    const again = await clock.until(producer.sendSettled('t', messagesOf(3, 3), isNew));
    expect(again.failures).toMatchObject([
      { index: 0, error: { code: 'SEQUENCE_CONFLICT', details: { currentSequence: 2 } } },
      { index: 1, error: { code: 'SEQUENCE_CONFLICT', details: { currentSequence: 2 } } },
    ]);
    const { groups } = broker.topic('t');
    expect(['g0', 'g1', 'g2'].map((group) => groups.get(group)?.lastSequence)).toEqual([2, 2, 1]);
  });

  it('refuses another sequence for several groups, and stores nothing', async () => {
    const { broker, clock, producer } = setUp();
    const sent = failure(producer.send('t', messagesOf(2, 2), { expectedSequence: 1 } as never));
    expect(await clock.until(sent)).toMatchObject({ details: { field: 'expectedSequence' } });
    expect(broker.requests).toEqual([]);
  });

  it("counts all bytes against a broker's limit, and does not halt the group", async () => {
    const { clock, producer } = setUp();
    const message = { value: 'x', headers: [{ name: 'h', value: '漢'.repeat(300_000) }] };
    const send = (count: number) =>
      producer.sendMessageGroupBatch('t', 'a', new Array(count).fill(message), { expectedSequence: 0 });
    expect(await clock.until(failure(send(5)))).toMatchObject({ details: { field: 'expectedSequence' } });
    expect(await clock.until(send(4))).toHaveLength(4);
  });

  it('refuses what it can not keep', async () => {
    const { clock, producer } = setUp();
    const sent = (value: string, expectedSequence: number) =>
      clock.until(failure(producer.send('t', { group: 'a', value }, { expectedSequence })));
    expect(await sent('x', -1)).toMatchObject({ code: 'INVALID_ARGUMENT' });
    const careless = setUp({ idempotent: false });
    const error = failure(careless.producer.send('t', { group: 'a', value: 'x' }, { expectedSequence: 0 }));
    expect(await careless.clock.until(error)).toMatchObject({ code: 'INVALID_ARGUMENT' });
  });
});
