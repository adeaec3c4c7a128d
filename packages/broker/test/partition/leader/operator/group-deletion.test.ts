import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it, vi } from 'vitest';
import { keyOf } from '../../../../src/partition/leader/operator/group-standing.ts';
import type { Setup } from '../../setup.ts';
import { FakeConsumer } from '../dispatch/fake-consumer.ts';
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
} from '../dispatch/subscribed.ts';
import { Stepper, withSteps } from '../steps/stepper.ts';

const ACTOR = { who: 'me', why: 'a test' };
const STAY = { ...ACTOR, group: 'a', routeEpoch: 1, isPresent: true, refused: [] };

const beginDeletion = ({ clock, partition }: Setup) =>
  partition.administration.deleteStay(STAY, clock.time + 10_000);

async function deleteGroup(setup: Setup): Promise<void> {
  await Promise.all([beginDeletion(setup), turn(setup)]);
}

async function pause(setup: Setup, group: string): Promise<void> {
  const action = { ...ACTOR, type: 'pause' };
  await Promise.all([
    setup.partition.administration.act(1, group, action, setup.clock.time + 1_000),
    turn(setup),
  ]);
}

const applied = ({ partition }: Setup) => partition.state.subscriptions.get(1);

describe('messages that the scan has not reached', () => {
  it('are not delivered while their deletion waits for its commit', async () => {
    const setup = await subscribed();
    const one = await consumer(setup, 'one');
    setup.definitions.change(1, { paused: true });
    await produce(setup, 'a1 b1');
    setup.shard.commit = () => {};
    const deleted = beginDeletion(setup);
    await turn(setup);
    setup.definitions.change(1, { paused: false });
    one.grant(10);
    await turn(setup);
    expect([setup.partition.state.deleted.isEmpty, one.contents()]).toEqual([true, ['b:1']]);
    delete setup.shard.commit;
    await Promise.all([deleted, turn(setup)]);
    await produce(setup, 'a2');
    expect(one.contents()).toEqual(['b:1', 'a:2']);
  });

  it('are taken from a holder that resumes at a new leader', async () => {
    const setup = await subscribed();
    await produce(setup, 'a1 a2');
    const leases = (await consumer(setup, 'one')).leases();
    await nextLeader(setup);
    await deleteGroup(setup);
    const back = new FakeConsumer('one');
    void back.attach(setup.partition, 1, leases);
    await pass(setup, 100);
    await progress(setup);
    expect([back.lost(), back.contents(), applied(setup).done]).toEqual([['GROUP_REWOUND'], [], 2]);
  });

  it('get no state from a step that is repeated at a new leader', async () => {
    const { setup, one, state } = await withSteps();
    await produce(setup, 'a1');
    const leases = one.leases().map((lease) => ({ ...lease, headOffset: -1, headAttempt: 0 }));
    await nextLeader(setup);
    await deleteGroup(setup);
    const back = Object.assign(new Stepper('one'), { open: one.open, states: one.states });
    void back.attach(setup.partition, 1, leases);
    await turn(setup);
    back.step('secret');
    await pass(setup, 100);
    await progress(setup);
    expect([back.answered, await state('a'), applied(setup).done]).toEqual([1, '', 1]);
  });

  it('leave no row ahead of the floor if their group was paused', async () => {
    const setup = await subscribed();
    await produce(setup, 'b1 a1 a2');
    await pause(setup, 'a');
    await deleteGroup(setup);
    expect(setup.partition.state.subscriptions.needed(false)(1)).toBe(false);
    const one = await consumer(setup, 'one');
    await progress(setup);
    expect([one.contents(), one.events, applied(setup).done]).toEqual([['b:1'], [], 2]);
  });

  it('count once, as does the removed backlog before them', async () => {
    const setup = await subscribed();
    await produce(setup, 'a1 a2 a3 b1');
    const one = await consumer(setup, 'one');
    one.reject(one.open[0]);
    await progress(setup);
    setup.definitions.change(1, { paused: true });
    await produce(setup, 'a4');
    await remove(setup, 1);
    await deleteGroup(setup);
    expect(applied(setup)).toMatchObject({ done: 3, lost: 1 });
    setup.definitions.change(1, { paused: false });
    one.grant(10);
    await progress(setup);
    await progress(setup);
    expect(applied(setup)).toMatchObject({ done: 4, lost: 1 });
  });
});

describe('a deletion', () => {
  it('waits for a dead letter that is being written', async () => {
    const setup = await subscribed({ maxDeliveries: 1, poisonPolicy: 1, deadLetterTopic: 5 });
    const order: string[] = [];
    let answer = (_: unknown): void => {};
    setup.answerLetter = () =>
      new Promise((resolve) => {
        answer = resolve;
      });
    await produce(setup, 'a1');
    const one = await consumer(setup, 'one');
    one.nack(one.open[0]);
    await progress(setup);
    const deleted = beginDeletion(setup).then(() => order.push('deleted'));
    await pass(setup, 100);
    order.push('answered');
    answer({ type: 'retry' });
    for (const milliseconds of [10, 10, 1_000]) await pass(setup, milliseconds);
    await deleted;
    expect([order, setup.letters.length]).toEqual([['answered', 'deleted'], 1]);
  });

  it('names an outbox that it cannot read, and keeps no send away', async () => {
    const { setup, one } = await withSteps();
    await produce(setup, 'b1 a1');
    one.step('B', ['x1']);
    await progress(setup);
    setup.source.command = () => Promise.reject(new RefusalError('RECORDS_DAMAGED', 'lost'));
    await nextLeader(setup);
    const refusal = beginDeletion(setup).catch((error) => error);
    await produce(setup, 'a2');
    expect(setup.partition.state.nextOffset).toBe(3);
    await pass(setup, 3_000);
    const message = expect.stringMatching(/emits and timer changes of subscription ".+" can't be read/);
    expect(await refusal).toMatchObject({ code: 'RECORDS_DAMAGED', message });
    delete setup.source.command;
    await pass(setup, 100);
    await deleteGroup(setup);
    expect(setup.partition.state.deleted.isEmpty).toBe(false);
  });

  it('hides the bytes of a head that was read together with another group', async () => {
    const setup = await subscribed({}, {}, { tailBytesMax: 1 });
    await produce(setup, 'b1 a1');
    await produce(setup, 'c1');
    await deleteGroup(setup);
    setup.definitions.change(1, { generation: 2 });
    await pin(setup, 1, 2);
    for (const group of 'ab') await pause(setup, group);
    await consumer(setup, 'one');
    const dispatcher = setup.partition.dispatch.dispatcher(1);
    await dispatcher.kept.head(keyOf(dispatcher, 'b'), 0);
    expect(dispatcher.kept.after(keyOf(dispatcher, 'a'), 1)).toBeDefined();
    const head = await dispatcher.kept.head(keyOf(dispatcher, 'a'), 1);
    expect([head.sequence, head.message.length]).toEqual([1, 0]);
  });
});

describe('a deletion whose leader steps down', () => {
  it.each([
    ['its commit', 'NOT_COMMITTED', () => {}],
    ['an append', 'NOT_LEADER', (setup: Setup) => produce(setup, 'a2')],
  ])('does not read the state again after it has waited for %s', async (_, code, before) => {
    const setup = await subscribed();
    await produce(setup, 'a1');
    setup.shard.commit = () => {};
    const earlier = Promise.allSettled([before(setup)]);
    await turn(setup);
    const refusal = beginDeletion(setup).catch((error) => error);
    await turn(setup);
    setup.shard.lose(setup.shard.log.length - 1);
    const has = vi.spyOn(setup.partition.state.names, 'has');
    delete setup.shard.commit;
    await pass(setup, 100);
    expect(await refusal).toMatchObject({ code });
    expect(has).not.toHaveBeenCalled();
    await earlier;
  });
});
