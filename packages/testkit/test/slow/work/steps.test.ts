import { Buffer } from 'node:buffer';
import type { NodeId } from '@seriatim/multiraft';
import {
  type Effects,
  encodeGroupField,
  TASK_OUTCOME_DONE,
  TASK_OUTCOME_FAILED,
  TASK_OUTCOME_PARKED,
  TASK_OUTCOME_POSTPONED,
} from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { NAMES, withWorkScene } from './simulated-worker.ts';

const STEPS = { steps: true, emitsTo: [NAMES.topic] };
const NONE: Effects = { state: Buffer.alloc(0), clearsState: false, emits: [], timers: [], replies: [] };
const state = Buffer.from('kept');
/** A Message with the value `x`. */
const X = Buffer.from('\x12\x01x');
const EMIT = { topic: NAMES.topic, message: Buffer.concat([X, encodeGroupField('b')]) };
const TIMER = {
  group: '',
  name: 'late',
  afterMs: 1_000,
  atMs: 0,
  cancel: false,
  timersOnly: false,
  message: X,
};

it("a worker's effects set the state, emit, and set a timer", () =>
  withWorkScene(STEPS, async ({ worker, send, until }) => {
    await send(['a1', 'a2']);
    const one = worker(1);
    one.onTask = (task) =>
      one.answer(task, {
        effects: task.id === 1 ? { ...NONE, state, emits: [EMIT], timers: [TIMER] } : NONE,
      });
    await until(() => one.tasks.length === 4);
    expect(one.tasks.map((task) => `${task.group} ${task.values} ${task.state}`).sort()).toEqual([
      'a a1 ',
      'a a2 kept',
      'a x kept',
      'b x ',
    ]);
  }));

it("a worker's reply reaches its caller", () =>
  withWorkScene(STEPS, async ({ worker, cluster }) => {
    const one = worker(1);
    one.onTask = (task) =>
      one.answer(task, { effects: { ...NONE, replies: [{ sequence: 0, value: state }] } });
    const reply = await cluster.producer().call(NAMES.topic, NAMES.subscription, { group: 'a', value: 'x' });
    expect([reply.toString(), one.tasks[0]?.canReply]).toEqual(['kept', true]);
  }));

it("a worker's refusal reaches its caller as an error", () =>
  withWorkScene(STEPS, async ({ worker, cluster }) => {
    const one = worker(1);
    one.onTask = (task) =>
      one.answer(task, { effects: { ...NONE, replies: [{ sequence: 0, value: state, refused: true }] } });
    const call = cluster.producer().call(NAMES.topic, NAMES.subscription, { group: 'a', value: 'x' });
    await expect(call).rejects.toMatchObject({ code: 'REFUSED', details: { reply: state } });
  }));

it('a failed task has no effects and no done messages', () =>
  withWorkScene(STEPS, async ({ worker, send, until }) => {
    await send(['a1', 'a2']);
    const one = worker(1, { messagesPerTask: 2 });
    await until(() => one.seen.length === 2);
    one.answer(one.tasks[0], { outcome: TASK_OUTCOME_FAILED, doneMessages: 1, effects: { ...NONE, state } });
    await until(() => one.tasks.length === 2);
    expect([one.tasks[1]?.values, one.tasks[1]?.state.length]).toEqual([['a1'], 0]);
  }));

it('a task that is always postponed at its fourth message comes at once, one by one', () =>
  withWorkScene(STEPS, async ({ worker, send, until }) => {
    await send(Array.from({ length: 10 }, (_, at) => `a${at}`));
    const one = worker(1, { messagesPerTask: 10 });
    const postponed = { outcome: TASK_OUTCOME_POSTPONED, doneMessages: 3, postponeMs: 3_600_000 };
    one.onTask = (task) => one.answer(task, task.values.length > 3 ? postponed : {});
    await until(() => one.seen.length >= 20);
    expect(one.tasks.map(({ values }) => values.length)).toEqual([10, ...Array(10).fill(1)]);
  }));

it('a worker parks a group whose policy is skip, and no failure counts', () =>
  withWorkScene(STEPS, async ({ worker, send, sleep, cluster }) => {
    const { topics, subscriptions, groups } = cluster.admin;
    await topics.create({ name: 'dead' });
    await subscriptions.alter(NAMES.topic, NAMES.subscription, {
      poisonPolicy: 'skip',
      deadLetterTopic: 'dead',
    });
    await send(['a1', 'a2']);
    const one = worker(1, { messagesPerTask: 2 });
    one.onTask = (task) => one.answer(task, { outcome: TASK_OUTCOME_PARKED, reason: 'bad state' });
    await sleep(3_000);
    expect(one.tasks).toMatchObject([{ canPark: true }]);
    expect(await groups.get(NAMES.topic, NAMES.subscription, 'a')).toMatchObject({
      state: 'parked',
      why: 'bad state',
      failures: 0,
      settledSequence: 0,
    });
  }));

it.each<[string, object, Partial<Effects>]>([
  ['has no steps', {}, { state }],
  ['both set', STEPS, { state, clearsState: true }],
  ['65537 bytes', STEPS, { state: Buffer.alloc(65_537) }],
  ['has no message', STEPS, { state, timers: [{ ...TIMER, message: null }] }],
  ['has no steps', {}, { replies: [{ sequence: 0, value: state }] }],
  ['65537 bytes in a reply', STEPS, { replies: [{ sequence: 0, value: Buffer.alloc(65_537) }] }],
  ['does not belong', STEPS, { replies: [{ sequence: 2, value: state }] }],
  ['has one already', STEPS, { replies: [0, 1].map((sequence) => ({ sequence, value: state })) }],
  ['elsewhere', STEPS, { emits: [{ ...EMIT, topic: 'elsewhere' }] }],
])('invalid effects fail the task: %s', (reason, settings, effects) =>
  withWorkScene({ ...settings, maxDeliveries: 1 }, async ({ worker, send, sleep, cluster }) => {
    await send(['a1']);
    const one = worker(1);
    one.onTask = (task) => one.answer(task, { effects: { ...NONE, ...effects } });
    await sleep(3_000);
    const explained = await cluster.admin.groups.get(NAMES.topic, NAMES.subscription, 'a');
    expect([explained.state, one.status]).toEqual(['parked', null]);
    expect(JSON.stringify(explained)).toContain(reason);
  }),
);

it('a request with too many effects ends the stream', () =>
  withWorkScene({}, async ({ worker }) => {
    const one = worker(1);
    one.send({ results: [{ outcome: TASK_OUTCOME_DONE, effects: { emits: Array(1_052_673).fill({}) } }] });
    expect(one.message).toContain('the number of effects');
  }));

it.each([true, false])('a consumer whose option steps is wrongly %s fails', (steps) =>
  withWorkScene({ steps: !steps }, async ({ cluster }) => {
    const running = cluster.consumer({ ...NAMES, steps }).run(() => {});
    await expect(running).rejects.toMatchObject({
      code: 'INVALID_SUBSCRIPTION',
      message: expect.stringContaining('steps'),
    });
  }),
);

it.each([false, true])('counts a finished step until its answer; the worker crashes: %s', (crashes) =>
  withWorkScene(STEPS, async ({ worker, send, until, sleep, node }) => {
    await send(['a1', 'b1']);
    const { memory } = node(1).workers;
    const one = worker(1, { concurrency: 2 });
    await until(() => one.tasks.length === 2);
    one.answer(one.tasks[0], { effects: { ...NONE, state: Buffer.alloc(60_000) } });
    if (!crashes) one.answer(one.tasks[1]);
    await sleep(1);
    expect(memory.bytes).toBeGreaterThan(60_000);
    if (crashes) one.stream.gone();
    await sleep(2_000);
    expect(memory.bytes).toBe(0);
  }),
);

it('tells the consumer when a refused step parks its group', () =>
  withWorkScene({ ...STEPS, maxDeliveries: 2 }, async ({ cluster, send, sleep }) => {
    await send(['a1']);
    const consumer = cluster.consumer({ ...NAMES, steps: true });
    const told: string[] = [];
    for (const name of ['failed', 'parked'] as const) consumer.events.on(name, () => told.push(name));
    void consumer.run((_, step) => step.emit('elsewhere', { group: 'b', value: 'x' }));
    await sleep(5_000);
    await consumer.close();
    expect(told).toEqual(['failed', 'failed', 'parked']);
  }));

it('steps, emits and calls go on while the node to which their leader began to hand over is down', () =>
  withWorkScene(STEPS, async ({ cluster, node, leader, follower, worker, simulation, sleep, until }) => {
    const [leading, lost] = [leader(), follower() as NodeId];
    const id = node(leading).state.topic(NAMES.topic)?.partitions[0]?.shard;
    const { shard } = node(leading).partitions.get(id);
    // Only a target that has the whole log gets the order to campaign.
    await until(() => shard.status().progress.every(({ match }) => match === shard.status().last));
    expect(shard.transfer(node(lost).partitions.get(id).shard.replica)).toBeNull();
    simulation.world.kill(lost);
    await sleep(10_000);

    const one = worker(leading);
    const effects = { ...NONE, emits: [EMIT], replies: [{ sequence: 0, value: state }] };
    one.onTask = (task) => one.answer(task, task.group === 'a' ? { effects } : {});
    const reply = await cluster.producer().call(NAMES.topic, NAMES.subscription, { group: 'a', value: 'y' });
    await until(() => one.tasks.length === 2);
    expect([`${reply}`, one.seen]).toEqual(['kept', ['y#1', 'x#1']]);
    expect([shard.status().role, shard.leadsForSure()]).toEqual(['leader', false]);
  }));

it('a task that is postponed as a whole waits at the next leader, and stays whole until its delivery', () =>
  withWorkScene(STEPS, async ({ leader, follower, worker, simulation, send, sleep, until }) => {
    await send(['a1', 'a2']);
    const one = worker(follower(), { messagesPerTask: 3 });
    await until(() => one.seen.length === 2);
    expect(one.tasks).toMatchObject([{ canPostponeWhole: true, canShareTimers: true }]);
    one.answer(one.tasks[0], { outcome: TASK_OUTCOME_POSTPONED, postponeMs: 10_000, postponesWhole: true });
    await send(['a3']);
    await sleep(1_000);
    simulation.world.kill(leader() as NodeId);
    await sleep(8_000);
    expect(one.tasks).toHaveLength(1);
    await until(() => one.tasks.length === 2);
    expect(one.tasks[1]?.values).toEqual(['a1', 'a2', 'a3']);
    one.answer(one.tasks[1], { outcome: TASK_OUTCOME_POSTPONED, postponeMs: 1_000 });
    await until(() => one.tasks.length === 3);
    expect(one.tasks[2]?.values).toEqual(['a1']);
    // A head that keeps its failures stays alone for a while after its task was split.
    const again = { outcome: TASK_OUTCOME_POSTPONED, postponeMs: 1_000, postponesWhole: true };
    one.answer(one.tasks[2], { ...again, keepsFailures: true });
    await until(() => one.tasks.length === 4);
    expect(one.tasks[3]?.values).toEqual(['a1']);
    one.answer(one.tasks[3], again);
    await until(() => one.tasks.length === 5);
    expect(one.tasks[4]?.values).toEqual(['a1', 'a2', 'a3']);
  }));

it('a step that is postponed without whole comes one by one from the next leader', () =>
  withWorkScene(STEPS, async ({ leader, follower, worker, simulation, send, sleep, until }) => {
    await send(['a1']);
    const one = worker(follower(), { messagesPerTask: 2 });
    await until(() => one.tasks.length === 1);
    one.answer(one.tasks[0], { outcome: TASK_OUTCOME_POSTPONED, postponeMs: 10_000 });
    await send(['a2']);
    await sleep(1_000);
    simulation.world.kill(leader() as NodeId);
    await sleep(8_000);
    await until(() => one.tasks.length === 2);
    expect(one.tasks[1]?.values).toEqual(['a1']);
  }));

it("a worker's shared timer reaches another subscription from the next leader", () =>
  withWorkScene(STEPS, async ({ cluster, leader, follower, worker, simulation, send, sleep, until }) => {
    await cluster.admin.subscriptions.create({ topic: NAMES.topic, name: 'other', steps: true });
    await send(['a1']);
    const one = worker(follower());
    const other = worker(follower(), { subscription: 'other' }).finishAll();
    await until(() => one.tasks.length === 1);
    const timers = [TIMER, { ...TIMER, name: 'both', shared: true }];
    one.finishAll().answer(one.tasks[0], { effects: { ...NONE, timers } });
    await sleep(500);
    simulation.world.kill(leader() as NodeId);
    await until(() => one.tasks.length === 3 && other.tasks.length >= 2);
    expect(other.tasks.flatMap(({ sequences }) => sequences)).toEqual([1, 3]);
  }));

it.each([
  [{}, ['a1']],
  [{ postponesWhole: true }, ['a1', 'a2']],
  [{ postponesWhole: true, keepsFailures: true }, ['a1', 'a2']],
])('after a postponement with %j, the next task has %j', (options, values) =>
  withWorkScene(STEPS, async ({ worker, send, until }) => {
    await send(['a1']);
    const one = worker(1, { messagesPerTask: 2 });
    await until(() => one.tasks.length === 1);
    one.answer(one.tasks[0], { outcome: TASK_OUTCOME_POSTPONED, postponeMs: 1_000, ...options });
    await send(['a2']);
    await until(() => one.tasks.length === 2);
    expect(one.tasks[1]?.values).toEqual(values);
  }),
);
