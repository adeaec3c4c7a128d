/** Consumers' streams through the relay, on whole nodes in virtual time. */
import { Cluster, OrderedProducer } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import * as protocol from '@seriatim/protocol';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CALL_KINDS } from '../../../../broker/src/peer/call.ts';
import { clientPorts } from '../../../src/nodes/cut-transport.ts';
import { addressOf } from '../../../src/nodes/node-addresses.ts';
import { type ServingNode, SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';

const IDS = [1, 2, 3] as NodeId[];
const KIB = 1024;
const TOPIC = 'orders';

let world: SimulatedCluster;
let cluster: Cluster;
/** The leader of the only partition, and the two other nodes. */
let target: ServingNode;
let relay: ServingNode;
let third: ServingNode;
let sessions = 0;

const pass = (milliseconds: number) => world.scheduler.run(world.scheduler.now + milliseconds);
const finish = (work: Promise<unknown>) => world.scheduler.finish(work, 60_000);
const openStreams = () => [relay.api.relay.streams, target.api.consumed.streams];

beforeEach(async () => {
  const random = new Random('relay');
  world = new SimulatedCluster(random.fork('world'));
  for (const id of IDS) world.start(id, IDS);
  await pass(5_000);
  cluster = new Cluster({ ...clientPorts(world, IDS, random.fork('client')), quiet: true });
  await finish(cluster.admin.topics.create({ name: TOPIC, partitions: 1, replicas: 3 }));
  await subscribe('s');
  await pass(3_000);
  const leads = ({ partitions }: ServingNode) => Number([...partitions.all()][0]?.dispatch.leads);
  const nodes = [...world.nodes.values()].sort((a, b) => leads(b) - leads(a));
  [target, relay, third] = nodes as [ServingNode, ServingNode, ServingNode];
});
afterEach(() => expect(world.faults).toEqual([]));

function subscribe(name: string): Promise<void> {
  const request = protocol.requestFromJson('CreateSubscription', JSON.stringify({ topic: TOPIC, name }));
  return finish(world.call(({ answer }, end) => answer('CreateSubscription', request as never, end)));
}

/** Stores one message in each of `count` groups. */
async function produce(count: number, bytes = 10, prefix = 'g'): Promise<void> {
  const producer = new OrderedProducer({ cluster });
  for (let at = 0; at < count; at++)
    await finish(producer.send(TOPIC, [{ group: `${prefix}${at}`, value: Buffer.alloc(bytes) }]));
}

/** A consumer that keeps the rules only as far as a test does. */
function consume(via: ServingNode, open: Partial<protocol.ConsumeOpen> = {}) {
  const seen = {
    responses: [] as protocol.DecodedConsumeResponse[],
    ends: [] as unknown[],
    pauses: [] as boolean[],
    reads: true,
  };
  const stream = via.api.consume(via.caller, {
    write: (bytes) => {
      seen.responses.push(protocol.decodeConsumeResponse(bytes));
      return seen.reads;
    },
    end: (refusal) => seen.ends.push(refusal),
    pause: (isPaused) => seen.pauses.push(isPaused),
  });
  type Request = Parameters<typeof protocol.encodeConsumeRequest>[0];
  const send = (request: Request) => stream.take(protocol.encodeConsumeRequest(request));
  const identity = { topic: TOPIC, subscription: 's', consumer: 'c', session: `session-${++sessions}` };
  send({
    open: { ...identity, announces: true, node: target.node, ...open },
    creditMessages: 100_000,
    creditBytes: protocol.CONSUME_CREDIT_BYTES_MAX,
  });
  const deliveries = () => seen.responses.filter(({ runLengths }) => runLengths.length > 0);
  return Object.assign(seen, {
    stream,
    send,
    deliveries,
    offsets: () => deliveries().flatMap(({ runOffsets }) => runOffsets),
    suspects: () => deliveries().flatMap(({ suspectRuns }) => suspectRuns),
    events: () => seen.responses.flatMap(({ events }) => events),
  });
}

const ackOf = ({ tokenEpoch, runTokenCounters }: protocol.DecodedConsumeResponse) => ({
  settleKinds: [protocol.SETTLEMENT_KIND_ACK],
  settlePartitions: [0],
  settleTokenEpochs: [tokenEpoch],
  settleTokenCounters: runTokenCounters,
  settleSequences: [1],
  settleMilliseconds: [0],
});

/** A relayed consumer that holds the only message. */
async function holder(open: Partial<protocol.ConsumeOpen> = {}) {
  await produce(1);
  const consumer = consume(relay, open);
  await pass(200);
  expect([consumer.offsets(), openStreams()]).toEqual([[0], [1, 1]]);
  return Object.assign(consumer, { delivery: consumer.deliveries()[0] as protocol.DecodedConsumeResponse });
}

test('a relayed consumer gets messages, and its last settlement is answered when it leaves', async () => {
  const consumer = await holder();
  await pass(20_000);
  consumer.send({ ...ackOf(consumer.delivery), leave: true });
  consumer.stream.halfClosed();
  await pass(200);
  expect(consumer.responses.at(-1)).toMatchObject({ settledRows: 1, refusedRows: [] });
  expect([consumer.ends, openStreams()]).toEqual([[null], [0, 0]]);
  const next = consume(relay);
  await pass(3_000);
  expect(next.offsets()).toEqual([]);
});

test.each([
  ['is gone', 'gone', [0]],
  ['sends no more', 'halfClosed', [0]],
  ['has a relaying node that stops', 'shutDown', []],
] as const)(
  'if a consumer %s, its message waits, and is a suspect only if it may have died',
  async (_, how, suspects) => {
    const consumer = await holder();
    const next = consume(target);
    consumer.stream[how](new protocol.RefusalError('SHUTTING_DOWN', 'stop'));
    await pass(1_500);
    expect([consumer.ends.length, next.offsets()]).toEqual([1, []]);
    await pass(2_000);
    expect([next.offsets(), next.suspects(), openStreams()]).toEqual([[0], suspects, [0, 1]]);
  },
);

test('a consumer resumes its lease through another node', async () => {
  const session = 'one-session';
  const consumer = await holder({ session });
  const { tokenEpoch, runTokenCounters, runRouteEpochs } = consumer.delivery;
  world.kill(relay.node);
  await pass(1_000);
  expect(target.api.consumed.streams).toBe(0);
  const open = {
    session,
    resumeGroups: ['g0'],
    resumePartitions: [0],
    resumeRouteEpochs: runRouteEpochs,
    resumeTokenEpochs: [tokenEpoch],
    resumeTokenCounters: runTokenCounters,
    resumeSequences: [1],
    resumeHeadOffsets: [1],
    resumeHeadAttempts: [1],
    resumeSettledSequences: [0],
  };
  const [resumed, astray] = [consume(third, open), consume(third, { ...open, node: third.node })];
  await pass(3_000);
  expect(resumed.events()).toContainEqual(
    expect.objectContaining({ kind: protocol.CONSUME_EVENT_KIND_HELD }),
  );
  expect(resumed.offsets()).toEqual([]);
  const leader = { leaderNode: target.node, leaderAddress: addressOf(target.node) };
  expect(astray.events()).toMatchObject([{ code: 'NOT_LEADER', ...leader }]);
});

test('a target that stops tells its relayed consumers, waits for them, and takes no new one', async () => {
  const consumer = await holder();
  target.api.close();
  const finished = target.api.relay.finish(3_000);
  const late = consume(relay);
  const start = world.scheduler.now;
  await finish(finished);
  expect(world.scheduler.now - start).toBeLessThan(1_500);
  expect(consumer.events().at(-1)?.kind).toBe(protocol.CONSUME_EVENT_KIND_DRAINING);
  expect([...consumer.ends, ...late.ends]).toMatchObject([
    { code: 'SHUTTING_DOWN' },
    { code: 'SHUTTING_DOWN' },
  ]);
});

function cutAll(senders: readonly ServingNode[], receivers: readonly ServingNode[]): void {
  for (const from of senders) for (const to of receivers) world.network.cut(from.node, to.node);
}

test.each([
  ['the target is killed', 1_000, () => world.kill(target.node)],
  ['the target is frozen', 5_000, () => target.process.pause(6_000)],
  ['each way there is cut', 5_000, () => cutAll([relay, third], [target])],
  ['each way back is cut', 5_000, () => cutAll([target], [relay, third])],
])('a stream ends when %s, within %i ms', async (_, milliseconds, fault) => {
  const consumer = await holder();
  fault();
  await pass(milliseconds);
  expect(consumer.ends).toMatchObject([{ code: 'PEER_UNREACHABLE', outcome: 'unknown' }]);
  await pass(3_000);
  expect([consumer.ends.length, relay.api.relay.streams]).toEqual([1, 0]);
  if (!target.process.dead) expect(target.api.consumed.streams).toBe(0);
});

test('a stream goes through the third node while the link to the target is cut', async () => {
  cutAll([relay, target], [relay, target]);
  await pass(2_000);
  const consumer = await holder();
  await pass(10_000);
  expect([consumer.ends, relay.paths.via(target.node)]).toEqual([[], third.node]);
});

test('a stream ends when the target restarts between two pings', async () => {
  const consumer = await holder();
  world.kill(target.node);
  world.start(target.node, IDS);
  await pass(1_000);
  expect(consumer.ends).toMatchObject([{ code: 'PEER_UNREACHABLE' }]);
});

test('refusals of the target and of the relay keep their code and outcome', async () => {
  const [absent, unknown, wrong] = [
    consume(relay, { subscription: 'x' }),
    consume(relay, { node: 9 }),
    consume(relay),
  ];
  wrong.stream.take(Buffer.of(0xff, 0xff));
  await pass(1_000);
  expect([absent, unknown, wrong].flatMap(({ ends }) => ends)).toMatchObject([
    { code: 'UNKNOWN_SUBSCRIPTION', outcome: 'not-applied' },
    { code: 'PEER_UNREACHABLE', outcome: 'not-applied', message: `node ${relay.node} does not know node 9` },
    { code: 'INVALID_REQUEST', outcome: 'not-applied' },
  ]);
  expect(openStreams()).toEqual([0, 0]);
});

test('a relayed stream is never relayed again', async () => {
  const call = relay.calls.call.bind(relay.calls);
  // The frames reach a node that the stream does not name.
  vi.spyOn(relay.calls, 'call').mockImplementation((to, kind, ...rest) =>
    call(kind === CALL_KINDS.relay ? third.node : to, kind, ...rest),
  );
  const consumer = consume(relay);
  await pass(100);
  expect([third.api.relay.streams, third.api.consumed.streams, target.api.consumed.streams]).toEqual([
    0, 0, 0,
  ]);
  await pass(1_000);
  expect(consumer.ends).toMatchObject([{ code: 'PEER_UNREACHABLE' }]);
});

test('the capabilities list the relay', async () => {
  const { requestTypes } = await relay.answer('GetCapabilities', {}, 0);
  expect(requestTypes).toContain(protocol.REQUEST_TYPES.RELAY);
});

test('a stream that nobody reads gets one window, and holds up no other stream', async () => {
  await subscribe('other');
  await produce(40, 200 * KIB);
  const [unread, read] = [consume(relay), consume(relay, { subscription: 'other' })];
  unread.reads = false;
  await pass(5_000);
  expect(read.offsets()).toHaveLength(40);
  expect(unread.deliveries().length).toBeLessThanOrEqual(1);
  expect(target.api.consumed.delivered).toBe(40 + unread.offsets().length);
  unread.reads = true;
  unread.stream.drained();
  await pass(1_000);
  expect(unread.offsets().sort()).toEqual(read.offsets().sort());
});

test('a silent consumer gets no further group, although its window has space', async () => {
  const consumer = await holder();
  consumer.reads = false;
  await produce(1, 10, 'last');
  await pass(100);
  const next = consume(target);
  await produce(5, 10, 'later');
  await pass(100);
  expect([consumer.offsets().length, next.offsets().length]).toEqual([2, 5]);
});

test('a consumer that sends faster than the link is paused', async () => {
  const consumer = await holder();
  for (let sent = 0; sent < 1_000 && consumer.pauses.length === 0; sent++) consumer.send({});
  expect(consumer.pauses).toEqual([true]);
  await pass(100);
  expect([consumer.pauses, consumer.ends]).toEqual([[true, false], []]);
});
