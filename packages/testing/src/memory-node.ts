import * as broker from '@seriatim/broker/internal';
import type { Clock, NodeId } from '@seriatim/multiraft';
import { type FileSystem, openNodeStore } from '@seriatim/storage';
import type { VirtualClock } from './virtual-clock.ts';

/** The address that the node gives to clients. Nothing listens there. */
export const NODE_ADDRESS = 'test-broker:7101';

const DIRECTORY = '/data';
const MEBIBYTE = 1024 * 1024;

/**
 * Timers up to this length fire by themselves, in milliseconds. The node uses them to collect work,
 * for example settlements. Its periodic timers are longer.
 */
const COLLECTING_MILLISECONDS_MAX = 10;

/**
 * Emits wait for the common command, so each hop takes virtual time. Otherwise the clock would
 * hardly move during an endless cycle of emits, and no time limit could end the cycle.
 */
const SUBSCRIPTION_LIMITS = { ...broker.defaultSubscriptionLimits, urgentEmitsMin: Number.MAX_SAFE_INTEGER };

/** A real node without sockets, from its start until it is killed. */
export interface MemoryNode extends Pick<broker.OpenNode, 'api' | 'caller'> {
  /** Aborts when the node is killed. */
  readonly killed: AbortSignal;
  /** Number of messages that the node has delivered. */
  delivered(): number;
  /** The dispatchers of all subscriptions in all partitions. */
  dispatchers(): broker.SubscriptionDispatcher[];
  /** When the first timer of a group is due, on the virtual clock. Infinity: none can fire. */
  nextDue(): number;
  /** Like {@link nextDue} for sleeping groups. It can be too early, but never too late. */
  nextSleepingDue(): number;
  /** The partitions with an outbox. It lists a send until shortly after the target has it. */
  sending(): broker.OpenPartition[];
}

/** Starts a node on these files. When `killed` aborts, none of its timers fires any more. */
export async function startMemoryNode(
  time: VirtualClock,
  files: FileSystem,
  random: () => number,
  killed: AbortSignal,
): Promise<MemoryNode> {
  const options = nodeOptions(time, killed);
  const { config, clock, onFault } = options;
  const opened = await openNodeStore({
    directory: DIRECTORY,
    node: config.nodeId as NodeId,
    files,
    lock: async () => async () => {},
    clock,
    random,
    onFault,
    config: { journalFileBytes: MEBIBYTE, journalBytesMax: 64 * MEBIBYTE },
  });
  if (opened.type === 'lost') throw new Error(`the test broker lost its data: ${opened.reason}`);
  const storage = new broker.NodeStorage(DIRECTORY, opened, files);
  // Nobody runs this list: without timers, a node does nothing and holds no resources.
  const stops = new broker.StopList(() => {});
  const machine = {
    storage,
    links: broker.NO_LINKS,
    random,
    token: () => `${random()}`,
    processToken: `start ${storage.bootNumber}`,
    subscriptionLimits: SUBSCRIPTION_LIMITS,
    // Work takes no virtual time, so no topic has to give way. A wait would move the test's clock.
    quietTopics: { note: () => {}, recentLoad: () => 0, hasOther: () => false, isBusy: () => false },
  };
  const { api, caller, meta, partitions, state } = await broker.openNode(options, stops, machine);
  while (!meta.ready) await new Promise<void>((resolve) => clock.after(1, resolve));
  const firstDue = (dueIn: (state: broker.PartitionState) => number): number => {
    const firing = [...partitions.all()].filter(({ topic }) => !state.topicById(topic)?.holdTimers);
    const dues = (firing as broker.OpenPartition[]).map((one) => dueIn(one.state));
    return Math.min(...dues) - time.wallTime() + time.now();
  };
  return {
    api,
    caller,
    killed,
    delivered: () => api.consumed.delivered,
    nextDue: () =>
      firstDue(({ sleep, timers }) => Math.min(timers.firstDue, sleep.lasting.first('firstDue'))),
    nextSleepingDue: () => firstDue(({ sleep }) => sleep.lasting.first('firstDue')),
    sending: () =>
      ([...partitions.all()] as broker.OpenPartition[]).filter(({ state }) => state.steps.outboxes.size > 0),
    dispatchers: () => [...partitions.all()].flatMap(dispatchersOf),
  };
}

function nodeOptions(time: VirtualClock, killed: AbortSignal): broker.NodeOptions {
  const whileAlive = (run: () => void) => (): void => {
    if (!killed.aborted) run();
  };
  const clock: Clock = {
    now: () => time.now(),
    wallTime: () => time.wallTime(),
    after: (milliseconds, run) =>
      time.after(milliseconds, whileAlive(run), milliseconds <= COLLECTING_MILLISECONDS_MAX && 'weakly'),
    soon: (run) => time.soon(whileAlive(run)),
  };
  const environment = {
    SERIATIM_NODE_ID: '1',
    SERIATIM_DATA_DIRECTORY: DIRECTORY,
    SERIATIM_ADVERTISE_CLIENT: NODE_ADDRESS,
    SERIATIM_ADVERTISE_PEER: 'test-broker:7201',
    SERIATIM_PEERS: '1=test-broker:7201',
    // All virtual time counts as age, also across a restart.
    SERIATIM_TRUST_CLOCK: 'true',
  };
  // A fault is a bug of the broker. It becomes an uncaught exception, so that the test fails.
  const onFault = (error: Error): void =>
    time.soon(() => {
      throw error;
    });
  const config = broker.loadConfig({ arguments: [], environment });
  return { config, clock, log: broker.openLog('error', config.nodeId), onFault, signal: killed };
}

function dispatchersOf({ dispatch }: broker.Partition): broker.SubscriptionDispatcher[] {
  if (!(dispatch instanceof broker.ReplicaDispatch)) return [];
  return [...dispatch.standings()].flatMap(({ subscription }) => dispatch.dispatcher(subscription) ?? []);
}
