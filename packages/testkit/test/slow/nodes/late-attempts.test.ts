/** Attempts that arrive after their repeat, where no ping can show that their client has left. */
import { GROUP_RESOLUTION_SKIP, type MethodName, RefusalError } from '@seriatim/protocol';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { CALL_TABLE } from '../../../../broker/src/api/call-table.ts';
import { causeOf } from '../../../../broker/src/contracts/causes.ts';
import { FENCED_MESSAGE, FENCES_MAX } from '../../../../broker/src/meta/fence-table.ts';
import { GroupSleep } from '../../../../broker/src/partition/leader/sleep/group-sleep.ts';
import { CALL_KINDS } from '../../../../broker/src/peer/call.ts';
import { FIRST, LateScene, REPEAT } from './late-scene.ts';

type Step = (scene: LateScene) => Promise<unknown>;

interface Case {
  readonly fields: object;
  /** Before the first attempt. */
  readonly before?: readonly Step[];
  /** After the repeat, it uses the name again. Null: there is no way to do that. */
  readonly again: Step | null;
  /** The answer of the repeat, if the scene has nothing for it to change. */
  readonly refusal?: string;
}

const GROUP = { topic: 't', group: 'g' };
const SUBSCRIPTION = { topic: 't', name: 's' };
const HANDLED = { ...SUBSCRIPTION, group: 'g' };
const NEW_TOPIC = { name: 'n', partitions: 1 };
const NEW_NODE = { id: 4, peerAddress: 'broker4:7201' };
const IDENTITY = { name: 'ann', grants: ['produce:t'] };
const SCHEDULE = { location: '/backups', everyMs: 60_000 };
const OUTBOX = { name: 'shop.public.seriatim_outbox', key: '7', backlog: { oldestMs: 0 } };
const OUTBOX_ID = { id: 'b18f5d1e9d80b7c8' };
const REPAIR = { ...SUBSCRIPTION, cause: causeOf('bad', 'g').id, resolution: GROUP_RESOLUTION_SKIP };
const message = { messageGroup: 'g', value: btoa('late') };
const SEND = { topic: 't', messages: [message] };
const KEEP_STATE = 1;
const FENCED = { outcome: 'unknown', message: expect.stringContaining(FENCED_MESSAGE) };
const lost = (): RefusalError => new RefusalError('PEER_UNREACHABLE', 'lost', { outcome: 'unknown' });

const call =
  (name: MethodName, fields: object): Step =>
  (scene) =>
    scene.call(name, fields);
const send =
  (value: string): Step =>
  (scene) =>
    scene.send(value).then(() => scene.sleep(1_000));
const subscribe: Step = (scene) => scene.subscribe().then(() => scene.sleep(1_000));
const grow = call('AlterTopic', { name: 't', partitions: 2 });
const retention = (value: number) => ({ name: 't', settings: [{ name: 'retention_ms', value }] });
const lease = (leaseMs: number) => ({ subscription: { ...SUBSCRIPTION, leaseMs }, changed: ['lease_ms'] });
const setTimer = call('OrderedProduce', {
  ...SEND,
  timers: [{ group: 'g', name: 'due', afterMs: 3_600_000, message: { value: message.value } }],
});
const deleteWithEmit: Step = async (scene) => {
  await scene.cluster.admin.topics.create(NEW_TOPIC);
  await scene.subscribe('n');
  await scene.send('emit', 'n');
  await scene.sleep(1_000);
  await scene.cluster.admin.topics.delete('n');
};
const parkOthers: Step = async (scene) => {
  const messages = [...'abcdefghijklmnop'].map((messageGroup) => ({ messageGroup, value: btoa('bad') }));
  await scene.call('OrderedProduce', { topic: 't', messages });
  await scene.sleep(1_000);
};
/** A call that undoes `step`. */
const undoing = (fields: object, step: Step, ...first: Step[]): Case => ({
  fields,
  before: [...first, step],
  again: step,
});

const CASES: Partial<Record<MethodName, Case>> = {
  CreateTopic: { fields: NEW_TOPIC, again: call('DeleteTopic', { name: 'n' }) },
  DeclareTopic: { fields: { topic: NEW_TOPIC }, again: call('DeleteTopic', { name: 'n' }) },
  AlterTopic: undoing(retention(3_600_000), call('AlterTopic', retention(7_200_000))),
  DeleteTopic: undoing({ name: 'n' }, call('CreateTopic', NEW_TOPIC)),
  DiscardEmits: undoing({ name: 'n' }, deleteWithEmit),
  OrderedProduce: { fields: SEND, again: call('DeleteGroup', GROUP) },
  OrderedProduceStream: { fields: SEND, again: call('DeleteGroup', GROUP) },
  Produce: { fields: { topic: 't', messages: [{ value: btoa('late') }] }, again: send('x') },
  Call: { fields: { ...SUBSCRIPTION, message }, before: [subscribe], again: call('DeleteGroup', GROUP) },
  MoveGroups: undoing(
    { topic: 't', groups: ['g'], toPartition: 1 },
    call('MoveGroups', { topic: 't', groups: ['g'] }),
    grow,
  ),
  PinGroup: { fields: GROUP, again: call('PinGroup', { ...GROUP, unpin: true }) },
  DeleteGroup: undoing(GROUP, send('x')),
  DiscardDamagedGroups: { fields: { topic: 't', entry: 1 }, again: null, refusal: 'nothing was discarded' },
  CancelTimer: undoing({ ...GROUP, name: 'due' }, setTimer),
  CreateSubscription: { fields: SUBSCRIPTION, again: call('DeleteSubscription', SUBSCRIPTION) },
  DeclareSubscription: {
    fields: { subscription: SUBSCRIPTION },
    again: call('DeleteSubscription', SUBSCRIPTION),
  },
  AlterSubscription: undoing(lease(5_000), call('AlterSubscription', lease(9_000)), subscribe),
  DeleteSubscription: undoing(SUBSCRIPTION, call('CreateSubscription', SUBSCRIPTION)),
  ResetSubscription: undoing({ ...SUBSCRIPTION, state: KEEP_STATE }, send('x'), subscribe),
  PauseSubscription: {
    fields: SUBSCRIPTION,
    before: [subscribe],
    again: call('ResumeSubscription', SUBSCRIPTION),
  },
  ResumeSubscription: undoing(HANDLED, call('PauseSubscription', HANDLED), subscribe),
  RewindGroup: undoing({ ...HANDLED, sequence: 1, state: KEEP_STATE }, send('x'), subscribe),
  ResolveGroup: undoing({ ...HANDLED, resolution: GROUP_RESOLUTION_SKIP }, send('bad'), subscribe),
  CancelMessages: undoing(
    { ...HANDLED, upTo: 2 },
    call('RewindGroup', { ...HANDLED, sequence: 1, state: KEEP_STATE }),
    subscribe,
    send('x'),
    call('PauseSubscription', HANDLED),
  ),
  DiscardSends: undoing(HANDLED, (scene) => scene.send('emit').then(() => scene.sleep(20_000)), subscribe),
  SetState: undoing(
    { ...HANDLED, state: btoa('old') },
    call('SetState', { ...HANDLED, state: btoa('new') }),
    subscribe,
    send('bad'),
  ),
  StartRepair: undoing(REPAIR, (scene) => scene.sleep(5_000).then(() => send('bad')(scene)), subscribe),
  ControlRepair: undoing(
    { topic: 't', id: 1, state: 'running' },
    call('ControlRepair', { topic: 't', id: 1, state: 'paused' }),
    subscribe,
    parkOthers,
    call('StartRepair', { ...REPAIR, groupsPerSecond: 1 }),
  ),
  AddNode: { fields: NEW_NODE, again: call('RemoveNode', { id: 4 }) },
  DrainNode: {
    fields: { id: 4 },
    before: [call('AddNode', NEW_NODE)],
    again: call('DrainNode', { id: 4, cancel: true }),
  },
  RemoveNode: { fields: { id: 4 }, before: [call('AddNode', NEW_NODE)], again: null },
  FinishUpgrade: { fields: {}, again: null },
  RecoverCluster: {
    fields: { lostNodes: [4] },
    before: [call('AddNode', NEW_NODE)],
    again: null,
  },
  CreateIdentity: { fields: IDENTITY, again: call('RevokeIdentity', { name: 'ann' }) },
  RevokeIdentity: undoing({ name: 'ann' }, call('CreateIdentity', IDENTITY)),
  ReportBackup: { fields: SCHEDULE, again: call('ExpectBackups', { ...SCHEDULE, everyMs: 0 }) },
  ExpectBackups: undoing({ ...SCHEDULE, everyMs: 0 }, call('ReportBackup', SCHEDULE)),
  ReportOutbox: { fields: OUTBOX, again: call('ForgetOutbox', OUTBOX_ID) },
  ForgetOutbox: undoing(OUTBOX_ID, call('ReportOutbox', OUTBOX)),
};

const CHANGES = (Object.keys(CALL_TABLE) as MethodName[]).filter((name) =>
  CALL_TABLE[name].ifLate.startsWith('asks'),
);
/** In a cluster that is upgraded and whole, these pass no change on. */
const LOCAL: readonly MethodName[] = ['FinishUpgrade', 'RecoverCluster'];

test.each(CHANGES)('a %s that was held up before its node or behind it changes nothing', (name) =>
  LateScene.run(async (scene) => {
    const { fields, before = [], again, refusal } = CASES[name];
    for (const step of before) await step(scene);
    await scene.sleep(200);
    const { follower } = scene;
    const attempt = (number: number): Promise<unknown> =>
      scene.call(name, fields, { ...FIRST, number }, follower).catch((error: unknown) => error);
    const deliver = LOCAL.includes(name) ? null : scene.holdChange(follower);
    const behind = deliver && attempt(1);
    await scene.sleep(500);

    const repeat = scene.call(name, fields, { ...FIRST, number: 3, givenUp: [1, 2] });
    await (refusal === undefined ? repeat : expect(repeat).rejects.toThrow(refusal));
    await again?.(scene);
    await scene.sleep(2_000);
    const contents = await scene.contents();

    await deliver?.();
    const answers = await Promise.all(behind ? [behind, attempt(2)] : [attempt(2)]);
    expect(await scene.contents()).toEqual(contents);
    expect(answers).toMatchObject(answers.map(() => FENCED));
  }),
);

describe('the first send of a producer', () => {
  const ends: Step = async (scene) => {
    const { state } = scene.metaLeader;
    while (state.routeCount(state.topic('n').id) > 0) await scene.sleep(1_000);
    await scene.sleep(5_000);
  };
  const SHORT = { ...NEW_TOPIC, retentionMs: 2_000, groupTtlMs: 4_000, cleanupIntervalMs: 1_000 };
  const isReplaced: Step = (scene) =>
    scene.call('DeleteTopic', { name: 'n' }).then(() => scene.call('CreateTopic', SHORT));

  test.each([
    ['its group has ended', 'before its node', ends],
    ['its group has ended', 'while it asks for a route', ends],
    ['its group has ended', 'on its way to the partition', ends],
    ['its group was deleted', 'on its way to the partition', call('DeleteGroup', { topic: 'n', group: 'g' })],
    ['its topic was replaced', 'before its node', isReplaced],
  ])('is not stored again after %s, if it was held up %s', (_what, where, change) =>
    LateScene.run(async (scene) => {
      await scene.call('CreateTopic', SHORT);
      if (where.includes('partition')) await scene.send('x', 'n');
      const { producerId } = await scene.call('InitProducer', {});
      await scene.sleep(200);
      const { state, partitions, context } = scene.metaLeader;
      const shard = (): number => state.topic('n').partitions[0].shard;
      const node = [...scene.world.nodes.values()].find(
        (one) => one !== scene.metaLeader && one.node !== context.leaders.leader(shard()).node,
      );
      const fields = {
        ...SEND,
        topic: 'n',
        producerId,
        producerEpoch: 1,
        runLengths: [1],
        runSequences: [1],
      };
      const first = (): Promise<unknown> =>
        scene.call('OrderedProduce', fields, FIRST, node).catch(() => null);
      const deliver = where === 'before its node' ? first : scene.holdChange(node);
      if (deliver !== first) void first();
      await scene.sleep(200);
      await scene.call('OrderedProduce', fields, REPEAT);
      await change(scene);
      await scene.sleep(500);
      const stored = partitions.get(shard()).highWatermark;
      await deliver();
      await scene.sleep(1_000);
      expect(partitions.get(shard()).highWatermark).toBe(stored);
    }),
  );
});

test.each([
  ['its client has given it up', undefined, REPEAT],
  ['its node has lost the answer', lost(), { ...FIRST, number: 2 }],
])('a batch is not stored after its repeat by another producer, if %s', (_why, failure, repeat) =>
  LateScene.run(async (scene) => {
    const [one, other] = [await scene.call('InitProducer', {}), await scene.call('InitProducer', {})].map(
      ({ producerId }) => ({ ...SEND, producerId, producerEpoch: 1, runLengths: [1], runSequences: [1] }),
    );
    await scene.sleep(200);
    loseCommands(scene.follower, [CALL_KINDS.metaCommand]);
    const deliver = scene.holdChange(scene.follower, failure);
    void scene.call('OrderedProduce', one, FIRST, scene.follower).catch(() => {});
    await scene.sleep(200);
    await scene.call('OrderedProduce', other, repeat);
    const contents = await scene.contents();
    await deliver();
    expect(await scene.contents()).toEqual(contents);
  }),
);

test.each(['OrderedProduce', 'DeleteGroup'] as const)(
  'a second node has the fence of a lost %s before the client hears of the loss',
  (name) =>
    LateScene.run(async (scene) => {
      const { producerId } = await scene.call('InitProducer', {});
      const send = { ...SEND, producerId, producerEpoch: 1, runLengths: [1], runSequences: [1] };
      await scene.sleep(200);
      const { follower, world } = scene;
      const others = [...world.nodes.values()].filter((node) => node !== follower);
      const holds = others.map(({ context }) => vi.spyOn(context.fences, 'hold'));
      scene.holdChange(follower, lost());
      const report = scene.call(name, name === 'DeleteGroup' ? GROUP : send, FIRST, follower);
      await expect(report).rejects.toMatchObject({ outcome: 'unknown' });
      const heldAtReport = holds.flatMap(({ mock }) => mock.calls.flat(2));
      expect(heldAtReport).toContainEqual(expect.stringContaining(`${follower.context.processToken}/`));
    }),
);

describe('for a client that numbers no attempts', () => {
  test('a node with a stalled disk fences the request that it has forwarded and lost', () =>
    LateScene.run(async (scene) => {
      const { producerId } = await scene.call('InitProducer', {});
      const send = { ...SEND, producerId, producerEpoch: 1, runLengths: [1], runSequences: [1] };
      const contents = await scene.contents();
      const { follower } = scene;
      const deliver = scene.holdChange(follower, lost());
      vi.spyOn(follower.fitness, 'trouble', 'get').mockReturnValue('stalled-disk');
      await expect(scene.call('OrderedProduce', send, undefined, follower)).rejects.toMatchObject({
        outcome: 'unknown',
      });
      await scene.sleep(200);
      await deliver();
      expect(await scene.contents()).toEqual(contents);
    }));

  test('a node fences the command that it repeats', () =>
    LateScene.run(async (scene) => {
      await scene.call('CreateTopic', NEW_TOPIC);
      const deliver = scene.holdChange(scene.follower, lost());
      await scene.call('AlterTopic', retention(60_000), undefined, scene.follower);
      await scene.call('AlterTopic', retention(7_200_000));
      await deliver();
      expect(scene.metaLeader.state.topic('t').retentionMs).toBe(7_200_000);
    }));

  test.each(['DeleteGroup', 'OrderedProduce'] as const)(
    'a node fences a %s whose outcome it reports as unknown',
    (name) =>
      LateScene.run(async (scene) => {
        const deliver = scene.holdChange(scene.follower, lost());
        await expect(scene.call(name, CASES[name].fields, undefined, scene.follower)).rejects.toMatchObject({
          outcome: 'unknown',
        });
        await scene.call(name, CASES[name].fields);
        await scene.send('new');
        const contents = await scene.contents();
        await deliver();
        expect(await scene.contents()).toEqual(contents);
      }),
  );
});

test.each([
  ['with numbers', FIRST, REPEAT],
  ['without numbers', undefined, undefined],
])('a deletion %s does not overtake one that waits for its group to wake', (_, attempt, repeat) =>
  LateScene.run(async (scene) => {
    const { whileAwake } = GroupSleep.prototype;
    const slow = vi.spyOn(GroupSleep.prototype, 'whileAwake').mockImplementationOnce(function (...given) {
      return scene.sleep(3_000).then(() => whileAwake.apply(this, given));
    });
    onTestFinished(() => slow.mockRestore());
    const first = scene.call('DeleteGroup', GROUP, attempt);
    await scene.sleep(500);
    expect(slow).toHaveBeenCalledOnce();
    expect(await scene.call('DeleteGroup', GROUP, repeat)).toMatchObject({ lastSequence: 1 });
    await scene.send('new');
    expect(await first).toMatchObject({ lastSequence: 1 });
  }),
);

test('a repeat does not overtake an attempt that waits inside the leader', () =>
  LateScene.run(async (scene) => {
    await setTimer(scene);
    const { timers } = scene.partitionLeader.partitions.get(scene.shard);
    const cancel = timers.cancel.bind(timers);
    timers.cancel = (...given) => {
      timers.cancel = cancel;
      return scene.sleep(3_000).then(() => cancel(...given));
    };
    const first = scene.call('CancelTimer', CASES.CancelTimer.fields, FIRST);
    await scene.sleep(500);
    await scene.call('CancelTimer', CASES.CancelTimer.fields, REPEAT);
    await setTimer(scene);
    await first;
    expect(await scene.call('ListTimers', GROUP)).toMatchObject({ total: 1 });
  }));

test.each([
  ['ResetSubscription', 'late', SUBSCRIPTION],
  ['AlterSubscription', 'late', lease(5_000)],
  ['AlterSubscription', 'lost', lease(5_000)],
] as const)(
  'a %s with a %s answer does not go on to the next subscription of its name',
  (name, fate, fields) =>
    LateScene.run(async (scene) => {
      await scene.call('CreateSubscription', SUBSCRIPTION);
      await scene.sleep(200);
      const { follower } = scene;
      const { calls } = follower.context;
      const pass = calls.call.bind(calls);
      calls.call = async (to, kind, ...rest) => {
        if (kind !== CALL_KINDS.metaCommand) return pass(to, kind, ...rest);
        calls.call = pass;
        const answer = await pass(to, kind, ...rest);
        await scene.sleep(300);
        await scene.call('DeleteSubscription', SUBSCRIPTION);
        await scene.call('CreateSubscription', SUBSCRIPTION);
        if (fate === 'lost') throw lost();
        return answer;
      };
      await expect(scene.call(name, fields, FIRST, follower)).rejects.toMatchObject({
        code: 'UNKNOWN_SUBSCRIPTION',
        outcome: 'unknown',
      });
    }),
);

test('the deletion of a group does not go on to the next topic of its name', () =>
  LateScene.run(async (scene) => {
    const { follower } = scene;
    const { calls } = follower.context;
    const pass = calls.call.bind(calls);
    calls.call = async (to, kind, ...rest) => {
      if (kind !== CALL_KINDS.fencedAdministration) return pass(to, kind, ...rest);
      calls.call = pass;
      await scene.call('DeleteTopic', { name: 't' });
      await scene.call('CreateTopic', { name: 't', partitions: 1 });
      await scene.send('new');
      throw new RefusalError('NOT_LEADER', 'the partition is gone');
    };
    await expect(scene.call('DeleteGroup', GROUP, FIRST, follower)).rejects.toMatchObject({
      code: 'UNKNOWN_TOPIC',
    });
  }));

test('a fence spares the other attempts of its client, and the same number of another client', () =>
  LateScene.run(async (scene) => {
    await scene.call('DeleteGroup', GROUP, { ...FIRST, number: 3, givenUp: [2] });
    for (const attempt of [FIRST, { client: 'other', number: 2, givenUp: [] }])
      expect(await scene.call('DeleteGroup', GROUP, attempt)).toMatchObject({ existed: true });
  }));

/** Returns a function that lets these calls of the node arrive again. */
function loseCommands(
  { context: { calls } }: LateScene['follower'],
  kinds: number[] = [CALL_KINDS.metaCommand, CALL_KINDS.shareFences],
): () => void {
  const pass = calls.call.bind(calls);
  let isLosing = true;
  calls.call = (to, kind, ...rest) =>
    isLosing && kinds.includes(kind) ? Promise.reject(lost()) : pass(to, kind, ...rest);
  return () => {
    isLosing = false;
  };
}

test.each([
  ['OrderedProduce', 500],
  ['DeleteGroup', 2_500],
] as const)('a repeated %s needs no meta command, and its leader refuses the first attempt', (name, most) =>
  LateScene.run(async (scene) => {
    const { follower, world } = scene;
    const { fields } = CASES[name];
    const deliver = scene.holdChange(follower);
    const first = scene.call(name, fields, FIRST, follower).catch((error: unknown) => error);
    await scene.sleep(200);
    const stopLosing = loseCommands(follower);
    const start = world.scheduler.now;
    await scene.call(name, fields, REPEAT, follower);
    expect(world.scheduler.now - start).toBeLessThan(most);
    await deliver();
    expect(await first).toMatchObject(FENCED);
    stopLosing();
    await scene.sleep(500);
    const elsewhere = { ...fields, topic: 'n' };
    await expect(scene.call(name, elsewhere, FIRST)).rejects.toMatchObject(FENCED);
  }),
);

test.each(['OrderedProduce', 'DeleteGroup'] as const)(
  'the fence of a repeated %s holds on all nodes, also if its own node never commits it',
  (name) =>
    LateScene.run(async (scene) => {
      const { fields } = CASES[name];
      loseCommands(scene.follower, [CALL_KINDS.metaCommand]);
      const stopLosing = loseCommands(scene.follower, [CALL_KINDS.shareFences]);
      const repeat = scene.call(name, fields, REPEAT, scene.follower);
      await scene.sleep(100);
      stopLosing();
      await repeat;
      await scene.sleep(20);
      for (const node of scene.world.nodes.values())
        await expect(scene.call(name, { ...fields, topic: 'n' }, FIRST, node)).rejects.toMatchObject(FENCED);
      await scene.sleep(500);
      expect(scene.metaLeader.state.fences.all).toContainEqual(expect.stringMatching(/client 1$/));
    }),
);

test('a repeat carries a fence that another call has named, and that is not committed', () =>
  LateScene.run(async (scene) => {
    const { follower } = scene;
    const deliver = scene.holdChange(follower);
    const first = scene.call('DeleteGroup', GROUP, FIRST, follower).catch((error: unknown) => error);
    await scene.sleep(200);
    loseCommands(follower);
    await scene.call('DeleteGroup', { ...GROUP, group: 'unknown' }, REPEAT, follower);
    await scene.call('DeleteGroup', GROUP, { ...FIRST, number: 3 }, follower);
    await deliver();
    expect(await first).toMatchObject(FENCED);
  }));

test('a repeated send fences its first attempt while it still waits for a partition', () =>
  LateScene.run(async (scene) => {
    const partition = scene.partitionLeader.partitions.get(scene.shard);
    vi.spyOn(partition, 'append').mockReturnValueOnce(new Promise(() => {}));
    void scene.call('OrderedProduce', SEND, REPEAT).catch(() => {});
    await scene.sleep(500);
    await expect(scene.call('OrderedProduce', { ...SEND, topic: 'n' }, FIRST)).rejects.toMatchObject(FENCED);
  }));

test('an action that was given up and still runs holds up no other group', () =>
  LateScene.run(async (scene) => {
    const { timers } = scene.partitionLeader.partitions.get(scene.shard);
    await scene.cluster.producer().send('t', { group: 'h', value: 'x' });
    vi.spyOn(timers, 'cancel').mockReturnValueOnce(new Promise(() => {}));
    for (const attempt of [FIRST, REPEAT]) {
      void scene.call('CancelTimer', CASES.CancelTimer.fields, attempt).catch(() => {});
      await scene.sleep(500);
    }
    expect(
      await scene.call('CancelTimer', { topic: 't', group: 'h', name: 'due' }, { ...REPEAT, number: 3 }),
    ).toEqual({ cancelled: false });
  }));

test('the fences of many sends do not displace that of an action', () =>
  LateScene.run(async (scene) => {
    await scene.call('CreateTopic', NEW_TOPIC, REPEAT);
    const givenUp = Array.from({ length: FENCES_MAX }, (_, at) => at + 2);
    await scene.call('OrderedProduce', SEND, { client: 'other', number: 1, givenUp });
    await scene.sleep(2_000);
    await expect(scene.call('CreateTopic', NEW_TOPIC, FIRST)).rejects.toMatchObject(FENCED);
  }));
