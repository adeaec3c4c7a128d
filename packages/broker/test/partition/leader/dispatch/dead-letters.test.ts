import { describe, expect, it } from 'vitest';
import type { TopicId } from '../../../../src/contracts/cluster.ts';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { type Setup, settle } from '../../setup.ts';
import { store } from '../append/appending.ts';
import type { FakeConsumer } from './fake-consumer.ts';
import { LetterTopic } from './letter-topic.ts';
import {
  consumer,
  nextLeader,
  pass,
  pin,
  produce,
  progress,
  remove,
  subscribed,
  turn,
} from './subscribed.ts';

const SKIP = { maxDeliveries: 1, poisonPolicy: 1, deadLetterTopic: 5 as TopicId };

/** Fails the message with this content. */
function fail(one: FakeConsumer, content: string, reason = 'poison'): void {
  const message = one.open.find((open) => open.content === content);
  if (message === undefined) throw new Error(`${content} is not there`);
  one.nack(message, 0, reason);
}

const places = (setup: Setup) =>
  setup.letters.map(({ group, producerSequence, origin }) => [group, producerSequence, origin.sequence]);

async function passInSteps(setup: Setup): Promise<void> {
  for (let step = 0; step < 10; step++) await pass(setup, 50);
}

describe('a head that goes to the dead-letter topic', () => {
  it('is written when the row that says so is applied, not before, and the group goes on behind it', async () => {
    const setup = await subscribed(SKIP);
    await produce(setup, 'a1 a2 b1');
    const one = await consumer(setup, 'one');
    fail(one, 'a:1');
    setup.clock.turn();
    expect(setup.letters).toEqual([]);
    await progress(setup);
    await turn(setup);
    expect(setup.letters).toMatchObject([
      {
        topic: 5,
        group: 'a',
        producerId: 901,
        producerSequence: 1,
        failures: 1,
        reason: 'poison',
        origin: { partition: 0, offset: 0, sequence: 1, routeEpoch: 1 },
      },
    ]);
    expect(one.contents()).toEqual(['a:1', 'a:2', 'b:1', 'a:2']);
    one.ackAll();
    await progress(setup);
    expect(setup.partition.state.subscriptions.get(1)).toMatchObject({ done: 3, floor: 3, lost: 0 });
  });

  it('is numbered group by group, so that the next one is not taken for a repetition', async () => {
    const setup = await subscribed(SKIP);
    await produce(setup, 'a1 a2 b1');
    const one = await consumer(setup, 'one');
    fail(one, 'a:1');
    fail(one, 'b:1');
    await progress(setup);
    await turn(setup);
    fail(one, 'a:2');
    await progress(setup);
    await turn(setup);
    expect(places(setup)).toEqual([
      ['a', 1, 1],
      ['b', 1, 1],
      ['a', 2, 2],
    ]);
  });

  it('is parked if the policy has changed to parking before the letter was written', async () => {
    const setup = await subscribed(SKIP);
    await produce(setup, 'a1 a2');
    const one = await consumer(setup, 'one');
    fail(one, 'a:1');
    setup.definitions.change(1, { poisonPolicy: 0, deadLetterTopic: null });
    await progress(setup);
    await progress(setup);
    expect(setup.letters).toEqual([]);
    const asked = setup.partition.administration.parked(1 as SubscriptionId, null, setup.clock.time + 1_000);
    await turn(setup);
    expect(await asked).toMatchObject([{ group: 'a', headSequence: 1, reason: 'poison' }]);
  });

  it('is numbered on after a reset', async () => {
    const setup = await subscribed(SKIP);
    await produce(setup, 'a1 a2');
    const one = await consumer(setup, 'one');
    fail(one, 'a:1');
    await progress(setup);
    await progress(setup);
    setup.definitions.change(1, { generation: 2 });
    await pin(setup, 1, 2);
    fail(one, 'a:1');
    await progress(setup);
    expect(places(setup)).toEqual([
      ['a', 1, 1],
      ['a', 2, 1],
    ]);
    await progress(setup);
    one.ackAll();
    await progress(setup);
    expect(setup.partition.state.subscriptions.get(1)).toMatchObject({ done: 2, floor: 2 });
  });

  it('is written again, and alike, while its fate is not known', async () => {
    const setup = await subscribed(SKIP);
    setup.letterResult = { type: 'retry' };
    await produce(setup, 'a1 a2');
    const one = await consumer(setup, 'one');
    fail(one, 'a:1');
    await progress(setup);
    await pass(setup, 250);
    setup.letterResult = { type: 'stored' };
    await pass(setup, 250);
    expect(setup.letters.length).toBeGreaterThan(1);
    for (const letter of setup.letters) expect(letter).toEqual(setup.letters[0]);
    expect(one.contents().at(-1)).toBe('a:2');
  });

  it('is written again by the next leader, and alike, when the first one fell before it was settled', async () => {
    const setup = await subscribed(SKIP);
    setup.letterResult = { type: 'retry' };
    await produce(setup, 'a1 a2');
    const one = await consumer(setup, 'one');
    fail(one, 'a:1');
    await progress(setup);
    await turn(setup);
    const before = setup.letters.length;
    setup.shard.lose();
    await turn(setup);
    setup.letterResult = { type: 'stored' };
    setup.shard.lead();
    await turn(setup);
    await pass(setup, 500);
    expect(setup.letters.length).toBeGreaterThan(before);
    expect(setup.letters.at(-1)).toEqual(setup.letters[0]);
    const two = await consumer(setup, 'two');
    await pass(setup, 2_100);
    expect(two.contents()).toEqual(['a:2']);
  });

  it('parks its group when the topic refuses it for good', async () => {
    const setup = await subscribed(SKIP);
    setup.letterResult = { type: 'refused', code: 'MESSAGE_TOO_LARGE' };
    await produce(setup, 'a1 a2');
    const one = await consumer(setup, 'one');
    fail(one, 'a:1');
    await progress(setup);
    await progress(setup);
    const parked = setup.partition.administration.parked(1 as SubscriptionId, null, setup.clock.time + 1_000);
    await turn(setup);
    expect(await parked).toMatchObject([
      { group: 'a', headSequence: 1, waiting: 2, reason: 'MESSAGE_TOO_LARGE' },
    ]);
    expect(one.contents()).toEqual(['a:1', 'a:2']);
  });

  it('gets the sequence that the topic expects, when letters before it were not counted or the topic forgot the group', async () => {
    const setup = await subscribed(SKIP);
    const topic = new LetterTopic();
    await produce(setup, 'a1 a2 a3 a4');
    const one = await consumer(setup, 'one');
    fail(one, 'a:1');
    // The letter of a:1 is stored, and the subscription begins anew before that is noted.
    setup.answerLetter = (letter) => {
      topic.answer(letter);
      return { type: 'retry' };
    };
    await progress(setup);
    setup.definitions.change(1, { generation: 2, ready: true });
    await pin(setup, 1, 2);
    setup.answerLetter = (letter) => topic.answer(letter);
    await turn(setup);
    fail(one, 'a:1');
    await passInSteps(setup);
    fail(one, 'a:2');
    await passInSteps(setup);
    expect(topic.stored).toEqual(['1: a1', '2: a2']);
    topic.forget();
    fail(one, 'a:3');
    await passInSteps(setup);
    expect(topic.stored).toEqual(['1: a1', '2: a2', '1: a3']);
    setup.shard.lose();
    await turn(setup);
    setup.shard.leadConfirmed();
    await pass(setup, 3_000);
    const two = await consumer(setup, 'two');
    await pass(setup, 3_000);
    fail(two, 'a:4');
    await passInSteps(setup);
    expect(topic.stored).toEqual(['1: a1', '2: a2', '1: a3', '2: a4']);
  });

  it('is stored once if the topic forgot the group, and the leader falls before it knows of the letter', async () => {
    const setup = await subscribed(SKIP);
    const topic = new LetterTopic();
    setup.answerLetter = (letter) => topic.answer(letter);
    await produce(setup, 'a1 a2');
    const one = await consumer(setup, 'one');
    fail(one, 'a:1');
    await passInSteps(setup);
    topic.forget();
    setup.answerLetter = (letter) => {
      const result = topic.answer(letter);
      return result.type === 'stored' ? { type: 'retry' } : result;
    };
    fail(one, 'a:2');
    await passInSteps(setup);
    expect(topic.stored).toEqual(['1: a1', '1: a2']);
    setup.answerLetter = (letter) => topic.answer(letter);
    await nextLeader(setup);
    await passInSteps(setup);
    expect(topic.stored).toEqual(['1: a1', '1: a2']);
    expect(setup.partition.state.subscriptions.get(1)?.done).toBe(2);
  });

  it.each([2, 4, 6, 10])(
    'is stored once if an earlier release put it behind %i uncounted letters',
    async (earlier) => {
      const setup = await subscribed(SKIP);
      const topic = new LetterTopic();
      setup.answerLetter = (letter) => {
        for (let sequence = topic.stored.length + 1; sequence <= earlier + 1; sequence++)
          topic.answer({
            ...letter,
            producerSequence: sequence,
            probe: false,
            ...(sequence <= earlier && { reason: 'earlier' }),
          });
        return topic.answer(letter);
      };
      await produce(setup, 'a1');
      fail(await consumer(setup, 'one'), 'a:1');
      await passInSteps(setup);
      expect(topic.stored).toHaveLength(earlier + 1);
      expect(setup.partition.state.subscriptions.get(1)?.done).toBe(1);
    },
  );

  it('follows thousands of letters of an earlier epoch after a few probes', async () => {
    const setup = await subscribed(SKIP);
    const topic = new LetterTopic();
    setup.answerLetter = (letter) => {
      for (let sequence = topic.stored.length + 1; sequence <= 5_000; sequence++)
        topic.answer({ ...letter, producerSequence: sequence, reason: 'earlier' });
      return topic.answer(letter);
    };
    await produce(setup, 'a1');
    fail(await consumer(setup, 'one'), 'a:1');
    await passInSteps(setup);
    expect(topic.stored.slice(5_000)).toEqual(['5001: a1']);
    expect(setup.letters.length).toBeLessThan(32);
  });

  it('is another one after a reset in which the first was stored', async () => {
    const setup = await subscribed(SKIP);
    const topic = new LetterTopic();
    await produce(setup, 'a1 a2');
    const one = await consumer(setup, 'one');
    setup.answerLetter = (letter) => {
      topic.answer(letter);
      return { type: 'retry' };
    };
    fail(one, 'a:1');
    await progress(setup);
    setup.definitions.change(1, { generation: 2, ready: true });
    await pin(setup, 1, 2, { kind: 2, offset: 1, time: 0 });
    setup.answerLetter = (letter) => topic.answer(letter);
    await turn(setup);
    fail(one, 'a:2');
    await passInSteps(setup);
    expect(topic.stored).toEqual(['1: a1', '2: a2']);
    await progress(setup);
    expect(setup.partition.state.subscriptions.get(1)).toMatchObject({ floor: 2, done: 2 });
  });

  it('is not made of what lies behind a head that retention removed: that is delivered', async () => {
    const setup = await subscribed(SKIP, {}, { tailBytesMax: 10 });
    await produce(setup, 'a1');
    await produce(setup, 'a2 b1');
    const one = await consumer(setup, 'one');
    setup.letterResult = { type: 'retry' };
    fail(one, 'a:1');
    await progress(setup);
    await remove(setup, 1);
    setup.letterResult = { type: 'stored' };
    setup.letters.length = 0;
    await pass(setup, 500);
    expect(setup.letters).toEqual([]);
    expect(one.contents().at(-1)).toBe('a:2');
    one.ackAll();
    await progress(setup);
    expect(setup.partition.state.subscriptions.get(1)).toMatchObject({ floor: 3, done: 3, lost: 1 });
  });

  it('is alike when its group was paused and resumed meanwhile', async () => {
    const setup = await subscribed(SKIP);
    setup.letterResult = { type: 'retry' };
    await produce(setup, 'a1 a2');
    const one = await consumer(setup, 'one');
    fail(one, 'a:1');
    await progress(setup);
    const { administration } = setup.partition;
    for (const type of ['pause', 'resume'] as const) {
      const action = { type, who: 'me', why: 'because' };
      const done = administration.act(1 as SubscriptionId, 'a', action, setup.clock.time + 1_000);
      await turn(setup);
      await done;
    }
    await nextLeader(setup);
    await pass(setup, 500);
    expect(setup.letters.length).toBeGreaterThan(2);
    for (const letter of setup.letters) expect(letter).toEqual(setup.letters[0]);
  });

  it('is written of a message without group also when retention removed what lies before it', async () => {
    const setup = await subscribed(SKIP, {}, { tailBytesMax: 10 });
    const ungrouped = async (value: string): Promise<void> => {
      await store(setup, [{ group: '', values: [value] }], { id: 0, epoch: 0 });
      await turn(setup);
    };
    const one = await consumer(setup, 'one');
    await ungrouped(':1');
    fail(one, ':1');
    await progress(setup);
    await turn(setup);
    await produce(setup, 'g1 g2 g3');
    one.ackAll();
    await progress(setup);
    await remove(setup, 3);
    await ungrouped(':2');
    fail(one, ':2');
    await progress(setup);
    await pass(setup, 500);
    expect(setup.letters.map(({ producerSequence, origin }) => [producerSequence, origin.sequence])).toEqual([
      [1, 1],
      [2, 5],
    ]);
  });

  it('is written of the head that fails before it is stored that the one before it is gone', async () => {
    const setup = await subscribed(SKIP, {}, { tailBytesMax: 10 });
    await produce(setup, 'a1');
    await produce(setup, 'a2 a3');
    const one = await consumer(setup, 'one');
    setup.letterResult = { type: 'retry' };
    fail(one, 'a:1');
    await progress(setup);
    await remove(setup, 1);
    setup.letterResult = { type: 'stored' };
    setup.letters.length = 0;
    // It is noticed that a:1 is gone, a:2 is delivered, and fails before that is stored.
    setup.clock.advance(210);
    for (let round = 0; round < 4; round++) {
      setup.clock.turn();
      await settle();
    }
    fail(one, 'a:2');
    await pass(setup, 500);
    expect(setup.letters.map(({ origin }) => origin.sequence)).toEqual([2]);
    expect(one.contents().at(-1)).toBe('a:3');
  });
});

it('counts dead letters, and reports the cause of the last one for 10 minutes', async () => {
  const setup = await subscribed(SKIP);
  await produce(setup, 'a1');
  fail(await consumer(setup, 'one'), 'a:1');
  await progress(setup);
  await turn(setup);
  const { dispatch } = setup.partition;
  expect([...dispatch.standings()]).toMatchObject([{ deadLetters: 1 }]);
  expect(await dispatch.figures()).toMatchObject([{ deadLetterCause: 'poison' }]);
  await pass(setup, 600_001);
  expect(await dispatch.figures()).toMatchObject([{ deadLetterCause: undefined }]);
});
