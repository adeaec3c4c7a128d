import {
  decodeOrderedProduceResponse,
  encodeGroupField,
  encodeMessage,
  messageSize,
  NO_PARTITION,
  WireWriter,
  writeOrderedProduceRequest,
} from '@seriatim/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import { ManualClock, REAL_TURNS } from '../../../testkit/test/support/manual-clock.ts';
import type { ApiContext } from '../../src/api/context.ts';
import type { TopicView } from '../../src/contracts/cluster.ts';
import { Fitness } from '../../src/contracts/fitness.ts';
import { MetaClient } from '../../src/control/client.ts';
import { MetaLeader } from '../../src/control/meta-leader.ts';
import { RouteAssigner } from '../../src/control/route-assigner.ts';
import { Router } from '../../src/control/router.ts';
import { FEATURE_LEVEL } from '../../src/meta/levels.ts';
import { FakeLeaders, FakeMetaShard, FakeNetwork, registerNodes, topicCommand } from '../meta/fakes.ts';
import { type ApiClient, apiClient } from './api-client.ts';
import { FakeCluster, FakePartition, node } from './fakes.ts';

const GROUPS_MAX = 3;

/** The API of a node with the real meta state and the real assigner of routes. */
function newClient(): { readonly client: ApiClient; readonly deadline: () => number } {
  const clock = new ManualClock(REAL_TURNS);
  const meta = new FakeMetaShard(1);
  registerNodes(meta, 1);
  meta.apply({ type: 'raiseFeatureLevel', level: FEATURE_LEVEL });
  meta.apply(topicCommand('orders', 1, 1, GROUPS_MAX));
  const state = meta.state(1);
  for (const { id } of state.operations()) meta.apply({ type: 'endOperation', operation: id, time: 1 });
  meta.lead(1);
  const metaClient = new MetaClient({
    processToken: crypto.randomUUID(),
    node: node(1),
    clock,
    fitness: new Fitness(clock),
    leader: new MetaLeader(state, new FakeLeaders()),
    state,
    shard: () => meta.shard(1),
    calls: new FakeNetwork().callsOf(1),
  });
  const topic = state.topic('orders') as TopicView;
  const partition = new FakePartition(0).asPartition(topic.id, 0);
  const context: ApiContext = {
    ...new FakeCluster(1, 1).context(node(1)),
    clock,
    state,
    router: new Router(state),
    assigner: new RouteAssigner({
      clock,
      state,
      awakeGroups: { prepareRefusal: async () => {}, refusal: () => expect.fail('no group wakes') },
      submit: (command, deadline) => metaClient.submit(command, deadline),
    }),
    leaders: { leader: () => ({ node: node(1), term: 1 }), onChange: () => () => {} },
    partitions: { get: () => partition, all: () => [partition] },
  };
  return { client: apiClient(context), deadline: () => clock.now() + 1_000 };
}

function request(groups: readonly string[]): Buffer {
  const writer = new WireWriter(256);
  for (const group of groups) {
    const field = encodeGroupField(group);
    encodeMessage(writer, { value: 'x' }, field, messageSize({ value: 'x' }, field.length));
  }
  const head = { topic: 'orders', producerId: 0, producerEpoch: 0, runLengths: [], runSequences: [] };
  writeOrderedProduceRequest(writer, head);
  return Buffer.from(writer.take());
}

describe('a topic with as many groups as it allows', () => {
  let client: ApiClient;
  let deadline: () => number;
  beforeEach(() => {
    ({ client, deadline } = newClient());
  });

  it('refuses messages of new groups for good, and stores those of known groups', async () => {
    await client.orderedProduce(request(['a', 'b']), deadline());
    const response = await client.orderedProduce(request(['new 1', 'a', 'new 2', 'b']), deadline());
    const answer = decodeOrderedProduceResponse(response);
    expect(answer.successfulMessages).toBe(3);
    expect(answer.partitionErrors).toMatchObject([
      { partition: NO_PARTITION, code: 'TOO_MANY_GROUPS', notApplied: true, messageIndexes: [2] },
    ]);
  });

  it('tells a named producer which groups are refused, and where it stands in the others', async () => {
    await client.orderedProduce(request(['a', 'b', 'c']), deadline());
    const opening = { topic: 'orders', producerName: 'billing', epoch: 0, producerId: 0 };
    const groups = ['new 1', 'a', 'new 2', 'c'];
    const answer = await client.call(
      'OpenWriter',
      { ...opening, instance: 'one', previousEpoch: 0, groups },
      deadline(),
    );
    expect(answer.partitionErrors).toMatchObject([
      { partition: NO_PARTITION, code: 'TOO_MANY_GROUPS', notApplied: true, messageIndexes: [0, 2] },
    ]);
    expect(answer.lastProducerSequences).toEqual([0, 3, 0, 3]);
  });
});
