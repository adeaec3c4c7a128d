import type { ChildProcess } from 'node:child_process';
import { Cluster } from '@seriatim/client';
import type { Answer, Command } from '../clients/commands.ts';
import type { Processes } from '../clusters.ts';
import { awaitIdle, cpuMicrosOfAll, Dialogue } from '../processes.ts';
import { KNOWN_GROUPS, MESSAGE_BYTES, PARTITIONS } from '../rows.ts';
import { LONG_GROUP_MESSAGES, type Load, type OneKeyLoad } from './options.ts';
import type { Figures } from './report.ts';
import { lineOf, type Turn } from './turn.ts';

const HANDLERS = 256;
/** The default limit of nats.go and nats-py. */
const PENDING_SENDS_MAX = 4_000;
const ONE_KEY_CONCURRENCY = 64;
const ONE_KEY_ACTIONS = {
  'one-key-calls': 'call',
  'one-key-sends': 'produce',
  'one-key-ids': 'produce-ids',
} as const;
const COUNTER = 'counter';

/** What all turns of a load on one cluster have in common. */
export type Plan = Omit<Turn, 'subscription' | 'seconds'>;

/** A cluster on which clients take turns. Its own client only prepares topics and subscriptions. */
export class Testbed {
  readonly servers: readonly ChildProcess[];
  readonly endpoints: readonly string[];
  readonly #admin: Dialogue;

  constructor(name: string, { servers, endpoints, client }: Processes) {
    this.servers = servers;
    this.endpoints = endpoints;
    this.#admin = new Dialogue(name, client);
  }

  /** Creates the load's topic, with its backlog or its known groups. */
  async prepare(load: Load, messages: number): Promise<Plan> {
    const messagesPerGroup = load === 'consume-200' ? LONG_GROUP_MESSAGES : 1;
    const groups = load === 'produce' ? KNOWN_GROUPS : messages / messagesPerGroup;
    const shape = { topic: load, groups, bytes: MESSAGE_BYTES };
    const { leader = 0 } = await this.#ask({
      type: 'open',
      partitions: PARTITIONS,
      messagesPerGroup,
      ...shape,
    });
    return load === 'produce'
      ? { ...shape, leader, messages, action: 'produce', concurrency: PENDING_SENDS_MAX }
      : { ...shape, leader, messages, action: 'consume', concurrency: HANDLERS };
  }

  /** Creates a topic for one client. It stays, because its worker does. */
  async prepareOneKey(load: OneKeyLoad, topic: string, messages: number, worker: Dialogue): Promise<Plan> {
    const action = ONE_KEY_ACTIONS[load];
    const plan = {
      action,
      topic,
      messages,
      leader: 0,
      groups: 1,
      bytes: MESSAGE_BYTES,
      concurrency: ONE_KEY_CONCURRENCY,
    };
    const cluster = new Cluster({ endpoints: this.endpoints });
    // With the default window, a long run would reach the group's limit of ids.
    await cluster.admin.topics.create({ name: topic, partitions: 1, idWindow: '5s' });
    if (action === 'call') {
      await cluster.admin.subscriptions.create({ topic, name: COUNTER, steps: true });
      await worker.ask(lineOf({ ...plan, action: 'serve', subscription: COUNTER, seconds: 0 }));
    }
    await cluster.close();
    return plan;
  }

  /** Lets `client` take one turn, of at most `seconds`, when its neighbours are idle too. */
  async measure(
    client: Dialogue,
    plan: Plan,
    seconds: number,
    neighbours: readonly ChildProcess[],
  ): Promise<Figures> {
    const { subscription = COUNTER, leader = plan.leader } =
      plan.action === 'consume' ? await this.#ask({ type: 'subscribe', topic: plan.topic }) : {};
    const processes = [client.process, ...this.servers];
    await awaitIdle([...new Set([...processes, ...neighbours])]);

    const cpuMicros = (): number[] => processes.map((one) => cpuMicrosOfAll([one]));
    const [before, start] = [cpuMicros(), performance.now()];
    const answer = await client.ask(lineOf({ ...plan, subscription, leader, seconds }));
    const [milliseconds, after] = [performance.now() - start, cpuMicros()];

    const messages = Number(answer);
    if (!(messages > 0 && messages <= plan.messages)) {
      throw new Error(`A client has counted "${answer}" of the ${plan.messages} messages of ${plan.topic}.`);
    }
    const [clientMicros = 0, ...nodeMicros] = after.map(
      (micros, index) => (micros - (before[index] ?? 0)) / messages,
    );
    const messagesPerSecond = (messages * 1000) / milliseconds;
    return { messagesPerSecond, clientMicros, nodeMicros, endedEarly: messages < plan.messages };
  }

  async remove(load: Load): Promise<void> {
    await this.#ask({ type: 'delete', topic: load });
  }

  async #ask(command: Command): Promise<Answer> {
    return JSON.parse(await this.#admin.ask(JSON.stringify(command)));
  }
}
