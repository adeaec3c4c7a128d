/** DeclareTopic and DeclareSubscription through all nodes of a cluster, before and after level 11. */
import type { NodeId } from '@seriatim/multiraft';
import { type DeclarationReport, requestFromJson, type SmallCalls } from '@seriatim/protocol';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { PREVIOUS_LEVEL, type ServingNode, SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';

const IDS = [1, 2, 3] as NodeId[];
const HOUR = 3_600_000;
const NOTHING = { created: false, changed: [], kept: [] };
const AS_DECLARED = { ...NOTHING, removedMessages: 0 };

describe.each([10, 11])('at feature level %d', (level) => {
  const world = new SimulatedCluster(new Random(`declaration ${level}`));
  const finish = <Result>(work: Promise<Result>) => world.scheduler.finish(work, 60_000).then(() => work);
  function ask<Name extends keyof SmallCalls>(
    name: Name,
    fields: object,
    at = 0,
  ): Promise<SmallCalls[Name][1]> {
    const node = world.nodes.get(IDS[at % IDS.length] as NodeId);
    if (node === undefined) throw new Error('the node does not run');
    const request = requestFromJson(name, JSON.stringify(fields));
    return node.answer(name, request as never, node.process.clock.now() + 10_000);
  }
  const topic = (fields: object, more = {}, at = 0) =>
    ask('DeclareTopic', { topic: { partitions: 1, ...fields }, ...more }, at);
  const subscription = (fields: object, more = {}, at = 0) =>
    ask('DeclareSubscription', { subscription: { topic: 't', ...fields }, ...more }, at);
  const names = (differences: DeclarationReport['kept'] = []) => differences.map(({ setting }) => setting);

  beforeAll(async () => {
    if (level === PREVIOUS_LEVEL) world.olderLevel = level;
    for (const id of IDS) world.start(id, IDS);
    await finish(world.scheduler.sleep(5_000));
    for (const name of ['t', 'a', 'b', 'dead']) await finish(topic({ name }));
    expect((await finish(ask('GetCapabilities', {}))).featureLevel).toBe(level);
  });
  afterAll(() => expect(world.faults).toEqual([]));

  it('create refuses a topic that keeps less than is named, and reports other differences', async () => {
    const found = { name: 'short', retentionMs: HOUR, retentionBytes: 1e9, idWindowMs: 60_000 };
    expect((await finish(topic(found))).report).toEqual({ ...NOTHING, created: true });
    await expect(finish(topic({ name: 'short', retentionMs: 720 * HOUR }, {}, 1))).rejects.toMatchObject({
      code: 'TOPIC_EXISTS',
      outcome: 'not-applied',
      message: expect.stringMatching(/retention 1h \(not 30d\).*ensure.* topic alter short --retention 30d$/),
    });
    for (const name of ['retention_ms', 'retention_bytes', 'id_window_ms'])
      await expect(finish(topic({ name: 'short' }, { named: [name] }))).rejects.toMatchObject({
        code: 'TOPIC_EXISTS',
      });
    expect((await finish(topic({ name: 'short' }))).report).toEqual(NOTHING);
    const answer = await finish(topic({ name: 'short', partitions: 2, retentionMs: 60_000 }, {}, 2));
    expect(answer.topic).toMatchObject({ ...found, partitions: 1 });
    expect(answer.report?.kept).toEqual([
      { setting: 'partitions', found: '1', wanted: '2' },
      { setting: 'retention_ms', found: '1h', wanted: '1m' },
    ]);
  });

  it('refuses a name that is no setting, and a request without its subject', async () => {
    const wrong = [
      () => topic({ name: 'never' }, { named: ['retension_ms'] }),
      () => subscription({ name: 'never' }, { named: ['lease'] }),
      () => ask('DeclareTopic', {}),
      () => ask('DeclareSubscription', {}),
    ];
    for (const call of wrong) await expect(finish(call())).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
  });

  const SKIP = { poisonPolicy: 1, deadLetterTopic: 'dead' };
  it.each([
    ['retain_unread', {}, { retainUnread: true }],
    ['timers_in_order', { steps: true }, { steps: true, timersInOrder: true }],
    ['poison_policy', SKIP, {}],
    ['max_deliveries', SKIP, { ...SKIP, maxDeliveries: 9 }],
    ['retry_for_ms', SKIP, { ...SKIP, retryForMs: HOUR }],
  ])(
    'create refuses a subscription with a risky %s, until ensure has raised it',
    async (name, older, newer) => {
      await finish(subscription({ name, ...older }, { named: name === 'poison_policy' ? [] : [name] }));
      const declare = (ensure: boolean) =>
        finish(subscription({ name, ...newer }, { named: [name], ensure }));
      await expect(declare(false)).rejects.toMatchObject({ code: 'SUBSCRIPTION_EXISTS' });
      expect(names((await declare(true)).report?.changed)).toEqual([name]);
      expect((await declare(false)).report).toEqual(AS_DECLARED);
    },
  );

  it('takes an expiry only at level 11', async () => {
    await finish(subscription({ name: 'waits' }));
    const expiring = { topic: 't', name: 'waits', expireAfterMs: HOUR };
    const calls = [
      () => subscription({ ...expiring, name: 'expires' }),
      () => subscription(expiring, { ensure: true }),
      () => ask('AlterSubscription', { subscription: expiring, changed: ['expire_after_ms'] }),
    ];
    const answers = [];
    for (const call of calls)
      answers.push(
        await finish(call()).then(
          (one) => one.subscription?.expireAfterMs,
          ({ code }) => code,
        ),
      );
    expect(answers).toEqual(level === 11 ? [HOUR, 0, HOUR] : Array(3).fill('UNSUPPORTED'));
  });

  it('create only reports fewer attempts before a group is parked', async () => {
    await finish(subscription({ name: 'parks', maxDeliveries: 5 }));
    const { report } = await finish(subscription({ name: 'parks', retryForMs: Number.MAX_SAFE_INTEGER }));
    expect(report?.kept).toEqual([{ setting: 'retry_for_ms', found: '0', wanted: 'forever' }]);
  });

  it('create adds targets, also at the same moment, and none if it fails', async () => {
    const steps = { name: 'emits', steps: true };
    await finish(subscription({ ...steps, emitsTo: ['t'] }, { named: ['timers_in_order'] }));
    await expect(
      finish(subscription({ ...steps, emitsTo: ['dead'], timersInOrder: true })),
    ).rejects.toThrow();
    const adding = ['a', 'b'].map((target, at) => subscription({ ...steps, emitsTo: [target] }, {}, at));
    for (const { report } of await finish(Promise.all(adding)))
      expect(names(report?.changed)).toEqual(['emits_to']);
    const answer = await finish(subscription({ ...steps, emitsTo: ['a'] }));
    expect([answer.subscription?.emitsTo?.toSorted(), answer.report]).toEqual([['a', 'b', 't'], AS_DECLARED]);
  });

  it('calls of ensure at the same moment leave the highest values', async () => {
    const ensure = { ensure: true };
    for (const [round, values] of [
      [4, 3, 2],
      [5, 7, 6],
      [8, 9, 10],
    ].entries()) {
      const began = world.scheduler.now;
      const calls = values.flatMap((value, at) => [
        topic({ name: 'raced', idWindowMs: value * HOUR, partitions: Math.ceil(value / 3) }, ensure, at),
        subscription({ name: 'raced', maxDeliveries: value, start: at % 2 }, ensure, at),
      ]);
      await finish(Promise.all(calls));
      const highest = Math.max(...values);
      const found = await finish(topic({ name: 'raced' }, ensure));
      expect(found.topic).toMatchObject({ idWindowMs: highest * HOUR, partitions: round + 2 });
      expect((await finish(subscription({ name: 'raced' }, ensure))).subscription?.maxDeliveries).toBe(
        highest,
      );
      if (level === 10 && round > 0) expect(world.scheduler.now - began).toBeGreaterThanOrEqual(1_000);
    }
  });

  it('only level 11 stores a condition, and then ensure does not wait', async () => {
    const began = world.scheduler.now;
    const calls = [2, 1].map((hours, at) =>
      topic({ name: 'a', idWindowMs: hours * HOUR }, { ensure: true }, at),
    );
    await finish(Promise.all(calls));
    expect(world.scheduler.now - began < 1_000).toBe(level === 11);
    expect((await finish(topic({ name: 'a' }))).topic?.idWindowMs).toBe(2 * HOUR);
  });

  it('the calls of 0.2.0 accept a risky difference with a hint', async () => {
    await finish(topic({ name: 'old', retentionMs: HOUR }));
    const { hint } = await finish(ask('CreateTopic', { name: 'old', partitions: 2, retentionMs: 48 * HOUR }));
    expect(hint).toBe(
      'topic old exists and stays as it is. To change it: npx seriatim topic alter old --partitions 2 --retention 2d',
    );
  });

  it('first_only refuses to create a subscription after one with steps was deleted', async () => {
    const place = { topic: 'b', name: 'entity' };
    const declare = () => finish(subscription({ ...place, steps: true }, { ensure: true, firstOnly: true }));
    expect((await declare()).report?.created).toBe(true);
    await finish(ask('DeleteSubscription', place));
    await expect(declare()).rejects.toMatchObject({ code: 'UNKNOWN_SUBSCRIPTION' });
    await finish(subscription({ ...place, steps: true }));
    expect((await declare()).report).toEqual(AS_DECLARED);
  });

  it('ensure asks for the right admin only if it has something to change', async () => {
    const { caller } = world.nodes.get(IDS[0] as NodeId) as ServingNode;
    await finish(subscription({ name: 'rights', steps: true }));
    const { identity } = caller;
    onTestFinished(() => void Object.assign(caller, { identity }));
    const grant = (...grants: string[]) => Object.assign(caller, { identity: { ...identity, grants } });
    const ensure = { ensure: true };
    grant('produce:t');
    expect((await finish(topic({ name: 't', idWindowMs: 60_000 }, ensure))).report?.kept).toHaveLength(1);
    expect((await finish(subscription({ name: 'rights' }, ensure))).report).toEqual(AS_DECLARED);
    const denied = [
      () => topic({ name: 't' }),
      () => topic({ name: 'a' }, ensure),
      () => topic({ name: 't', idWindowMs: HOUR }, ensure),
      () => subscription({ name: 'rights', steps: true }),
      () => subscription({ name: 'missing' }, ensure),
      () => subscription({ name: 'rights', maxDeliveries: 9 }, ensure),
    ];
    for (const call of denied)
      await expect(finish(call())).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
    grant('admin:t', 'produce:new');
    await expect(finish(topic({ name: 'new' }, ensure))).rejects.toThrow('admin:new');
    await expect(finish(subscription({ name: 'rights', emitsTo: ['a'] }, ensure))).rejects.toThrow(
      'produce:a',
    );
  });

  it('ensure waits while the subscription is being created', async () => {
    const creating = subscription({ name: 'slow' });
    const { state } = world.nodes.get(IDS[1] as NodeId) as ServingNode;
    const find = () => state.subscription(state.topic('t')?.id as never, 'slow');
    const ensuring = new Promise<void>((resolve) => state.onChange(() => find() && resolve())).then(() => {
      expect(find()?.ready).toBe(false);
      return subscription({ name: 'slow' }, { ensure: true }, 1);
    });
    const [, answer] = await finish(Promise.all([creating, ensuring]));
    expect(answer).toMatchObject({ subscription: { ready: true }, report: NOTHING });
  });

  it('the calls of 0.2.0 add targets, and name those that the request lacks', async () => {
    const create = (emitsTo: string[]) =>
      finish(ask('CreateSubscription', { topic: 't', name: 'old', steps: true, emitsTo }));
    await create(['a']);
    expect(await create(['b'])).toMatchObject({
      subscription: { emitsTo: ['a', 'b'] },
      hint: expect.stringMatching(/^subscription t old can also emit to a\..* --emits-to b$/),
    });
  });

  it('the audit log gets an ensure only if it has changed something', async () => {
    const { caller } = world.nodes.get(IDS[0] as NodeId) as ServingNode;
    const acted = vi.spyOn(caller, 'acted');
    const counts = [];
    for (const idWindowMs of [0, 0, HOUR, HOUR]) {
      await finish(topic({ name: 'audited', idWindowMs }, { ensure: true }));
      counts.push(acted.mock.calls.length);
    }
    expect(counts).toEqual([1, 1, 2, 2]);
  });
});
