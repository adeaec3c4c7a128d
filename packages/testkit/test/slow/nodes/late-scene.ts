import { Cluster } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { type MethodName, type RefusalError, requestFromJson } from '@seriatim/protocol';
import type { Attempt } from '@seriatim/protocol/attempts';
import { defaultStorageConfig } from '@seriatim/storage';
import { expect } from 'vitest';
import { CALL_KINDS } from '../../../../broker/src/peer/call.ts';
import { clientPorts } from '../../../src/nodes/cut-transport.ts';
import { type ServingNode, SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';

const IDS = [1, 2, 3] as NodeId[];
const CHANGES: readonly number[] = [
  CALL_KINDS.metaCommand,
  CALL_KINDS.append,
  CALL_KINDS.forwardedProduce,
  CALL_KINDS.fencedAppend,
  CALL_KINDS.fencedAdministration,
  CALL_KINDS.fencedCancelTimer,
];

export const FIRST: Attempt = { client: 'client', number: 1, givenUp: [] };
export const REPEAT: Attempt = { client: 'client', number: 2, givenUp: [1] };

/** Three whole nodes with the topic `t`, whose group `g` is in partition 0. Nobody asks for pings. */
export class LateScene {
  readonly world: SimulatedCluster;
  readonly cluster: Cluster;

  static async run(work: (scene: LateScene) => Promise<void>): Promise<void> {
    const scene = new LateScene();
    await scene.world.scheduler.finish(
      scene.#form().then(() => work(scene)),
      300_000,
    );
    expect(scene.world.faults).toEqual([]);
  }

  constructor() {
    const random = new Random('late attempts');
    this.world = new SimulatedCluster(random.fork('world'), { storage: defaultStorageConfig });
    for (const id of IDS) {
      this.world.disk(id).capacityBytes = 2 ** 40;
      this.world.start(id, IDS, ['--retention-check-milliseconds=1000']);
    }
    this.cluster = new Cluster({ ...clientPorts(this.world, IDS, random.fork('client')), quiet: true });
  }

  async #form(): Promise<void> {
    await this.sleep(3_000);
    await this.cluster.admin.topics.create({ name: 't', partitions: 1 });
    await this.send('x');
  }

  get metaLeader(): ServingNode {
    return this.#nodes.find(({ state }) => state.leadership.leads);
  }

  get shard(): number {
    return this.metaLeader.state.topic('t').partitions[0].shard;
  }

  get partitionLeader(): ServingNode {
    return this.#nodes.find(({ host }) => host.get(this.shard).status().role === 'leader');
  }

  /** A node that has to pass each change on. */
  get follower(): ServingNode {
    return this.#nodes.find((node) => node !== this.metaLeader && node !== this.partitionLeader);
  }

  get #nodes(): ServingNode[] {
    return [...this.world.nodes.values()];
  }

  sleep(milliseconds: number): Promise<void> {
    return this.world.scheduler.sleep(milliseconds);
  }

  /** Makes one attempt. `fields` are the request as JSON. */
  call(
    name: MethodName,
    fields: object,
    attempt?: Attempt,
    node: ServingNode = this.metaLeader,
  ): Promise<unknown> {
    const { api, caller, process } = node;
    const request = requestFromJson(
      name === 'OrderedProduceStream' ? 'OrderedProduce' : name,
      JSON.stringify(fields),
    );
    const deadline = process.clock.now() + 60_000;
    return api.answers(name)
      ? api.answer(name, caller, request, deadline, { attempt })
      : api.produce(name, caller, request, deadline, attempt);
  }

  async send(value: string, topic = 't'): Promise<void> {
    await this.cluster.producer().send(topic, { group: 'g', value });
  }

  /** Makes the subscription `s`. The value `bad` parks its group, and `emit` gets stuck. */
  async subscribe(topic = 't'): Promise<void> {
    const { subscriptions, topics } = this.cluster.admin;
    await topics.create({ name: 'full', partitions: 1, groupsMax: 1 });
    await subscriptions.create({ topic: 'full', name: 'idle' });
    await this.send('x', 'full');
    // A paused group does not go to sleep, which would make room.
    await this.call('PauseSubscription', { topic: 'full', name: 'idle', group: 'g' });
    await subscriptions.create({ topic, name: 's', steps: true, maxDeliveries: 1, emitsTo: ['full'] });
    const consumer = this.cluster.consumer({ topic, subscription: 's', steps: true });
    for (const name of ['connected', 'disconnected', 'failed', 'parked'] as const)
      consumer.events.on(name, () => {});
    const running = consumer.run(({ value }, step) => {
      if (`${value}` === 'bad') throw new Error('bad');
      if (`${value}` === 'emit') step.emit('full', { group: 'other', value });
    });
    // The consumer ends with its topic.
    running.catch(() => {});
  }

  /**
   * Holds back the next change that the node passes on. With `failure`, the node gets that at once.
   * The result delivers the change, with a deadline that counts from then.
   */
  holdChange({ context: { calls, clock } }: ServingNode, failure?: RefusalError): () => Promise<void> {
    const call = calls.call.bind(calls);
    let deliver = (): Promise<void> => Promise.reject(new Error('the node has passed no change on'));
    calls.call = (to, kind, parts, deadline) => {
      if (!CHANGES.includes(kind)) return call(to, kind, parts, deadline);
      calls.call = call;
      const body = Buffer.concat(parts);
      return new Promise((resolve, reject) => {
        deliver = () => call(to, kind, [body], clock.now() + 5_000).then(resolve, reject);
        if (failure !== undefined) reject(failure);
      });
    };
    return () => deliver();
  }

  /** What calls can change, once the nodes have come to rest. */
  async contents(): Promise<unknown> {
    await this.sleep(500);
    const { state, partitions } = this.metaLeader;
    return structuredClone({
      topics: state.placedTopics(),
      subscriptions: state.topics().map(({ id }) => state.subscriptions(id)),
      identities: state.access.document(),
      members: state.membership,
      repairs: state.repairs,
      backups: state.backups,
      relays: state.relays,
      entries: partitions.get(this.shard).state.appliedIndex.toString(),
    });
  }
}
