import { Buffer } from 'node:buffer';
import type { Cluster, NewSubscription } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import * as protocol from '@seriatim/protocol';
import type { NodeSimulation } from '../../../src/nodes/node-simulation.ts';
import type { ServingNode } from '../../../src/nodes/simulated-cluster.ts';
import { onThreeNodes } from '../../support/node-scenario.ts';

export const NAMES = { topic: 'jobs', subscription: 'workers' };

export type SeenTask = protocol.DecodedTask & { readonly values: readonly string[] };

/** A worker that a test plays by hand, on the API of a simulated node. */
export class SimulatedWorker {
  readonly tasks: SeenTask[] = [];
  readonly lost: number[] = [];
  readonly cancelled: number[] = [];
  readonly stream: ReturnType<ServingNode['api']['work']>;
  /** Each `extra_wait_ms` above 0. */
  readonly waits: number[] = [];
  /** The missing partitions of each heartbeat with a status. */
  readonly statuses: (readonly number[])[] = [];
  heartbeats = 0;
  responses = 0;
  bytes = 0;
  /** False: the connection is full after each response. */
  reads = true;
  /** OK or an error's code; null while the stream is open. */
  status: string | null = null;
  message = '';
  /** Called in a later turn, as on a network. */
  onTask: (task: SeenTask) => void = () => {};
  onHeartbeat: () => void = () => {};
  onEnd: () => void = () => {};
  readonly #node: ServingNode;

  constructor(
    node: ServingNode,
    open: Partial<protocol.WorkOpen> | null,
    headers: { readonly stream?: string; readonly slots?: string } = {},
    caller: ServingNode['caller'] = node.caller,
  ) {
    this.#node = node;
    const wire: Parameters<ServingNode['api']['work']>[1] = {
      write: (bytes) => this.#read(bytes),
      end: (error) => {
        const { code = 'OK', message = '' } = error === null ? {} : protocol.toRefusal(error);
        [this.status, this.message] = [code, message];
        this.onEnd();
      },
    };
    this.stream = node.api.work(caller, wire, { stream: '', slots: '', ...headers });
    if (open !== null) this.send({ open: { ...NAMES, ...open } });
  }

  send(request: Parameters<typeof protocol.writeWorkRequest>[1]): void {
    const writer = new protocol.WireWriter(64);
    protocol.writeWorkRequest(writer, request);
    this.stream.take(writer.take());
  }

  answer(task: SeenTask | undefined, result: Partial<protocol.TaskResult> = {}): void {
    this.send({ results: [{ task: task?.id, outcome: protocol.TASK_OUTCOME_DONE, ...result }] });
  }

  /** Answers each further task with DONE. */
  finishAll(): this {
    this.onTask = (task) => this.answer(task);
    return this;
  }

  /** Each message that it got, as `VALUE#ATTEMPT`. */
  get seen(): string[] {
    return this.tasks.flatMap(({ values, attempt }) => values.map((value) => `${value}#${attempt}`));
  }

  #read(bytes: Buffer): boolean {
    const { clock } = this.#node.process;
    const response = protocol.decodeWorkResponse(Buffer.from(bytes));
    this.responses++;
    this.bytes += bytes.length;
    this.lost.push(...response.lostTasks);
    this.cancelled.push(...(response.cancelledTasks ?? []));
    if (response.extraWaitMs > 0) this.waits.push(response.extraWaitMs);
    if (response.status) this.statuses.push(response.status.missingPartitions);
    if (bytes.length === 0 || response.status) {
      this.heartbeats++;
      clock.soon(() => this.onHeartbeat());
    }
    for (const decoded of response.tasks as readonly protocol.DecodedTask[]) {
      const values = ([decoded, ...(decoded.parts ?? [])] as protocol.DecodedTask[]).flatMap((part) =>
        part.messageStarts.map((start, at) =>
          protocol.decodeMessage(part.bytes, start, part.messageEnds[at] ?? 0).value.toString(),
        ),
      );
      const task = { ...decoded, values };
      this.tasks.push(task);
      clock.soon(() => this.onTask(task));
    }
    return this.reads;
  }
}

/** Three nodes with a topic and a subscription. */
export interface WorkScene {
  readonly simulation: NodeSimulation;
  readonly cluster: Cluster;
  node(id: number): ServingNode;
  /** The node that leads a partition now, and one that does not. */
  leader(partition?: number): number;
  follower(partition?: number): number;
  worker(node: number, open?: Partial<protocol.WorkOpen> | null): SimulatedWorker;
  /** Sends values. The first letter of each is its group, unless `groupOf` names another. */
  send(values: readonly string[], groupOf?: (value: string, at: number) => string): Promise<unknown>;
  sleep(milliseconds: number): Promise<void>;
  until(holds: () => boolean): Promise<void>;
}

export function withWorkScene(
  { partitions = 1, ...settings }: Partial<NewSubscription> & { readonly partitions?: number },
  scenario: (scene: WorkScene) => Promise<void>,
): Promise<void> {
  return onThreeNodes(async (simulation, connect) => {
    const { nodes, scheduler } = simulation.world;
    const cluster = connect();
    const producer = cluster.producer();
    await cluster.admin.topics.create({ name: NAMES.topic, partitions, compress: 1 });
    await cluster.admin.subscriptions.create({ topic: NAMES.topic, name: NAMES.subscription, ...settings });
    const node = (id: number): ServingNode => nodes.get(id as NodeId) as ServingNode;
    const leader = (partition = 0): number => {
      const leads = ([, { state, partitions: local }]: [NodeId, ServingNode]): boolean =>
        local.get(state.topic(NAMES.topic)?.partitions[partition]?.shard as never)?.dispatch.leads === true;
      return [...nodes].find(leads)?.[0] ?? 0;
    };
    await scenario({
      simulation,
      cluster,
      node,
      leader,
      follower: (partition) => (leader(partition) % 3) + 1,
      worker: (id, open = {}) => new SimulatedWorker(node(id), open),
      send: (values, groupOf = (value) => value.charAt(0)) =>
        Promise.all(
          values.map((value, at) => producer.send(NAMES.topic, { group: groupOf(value, at), value })),
        ),
      sleep: (milliseconds) => scheduler.sleep(milliseconds),
      until: async (holds) => {
        for (const end = scheduler.now + 60_000; !holds(); await scheduler.sleep(10))
          if (scheduler.now > end) throw new Error(`timeout: ${holds}`);
      },
    });
  });
}
