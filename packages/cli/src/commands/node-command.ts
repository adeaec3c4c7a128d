import { setTimeout as pause } from 'node:timers/promises';
import { type ClusterAdmin, SeriatimError } from '@seriatim/client';
import type { ListNodesResponse, NodeDetails, RecoveredShardInfo } from '@seriatim/protocol';
import { about, count } from '@seriatim/protocol/words';
import { callOf, say, withAdmin } from '../options/clients.ts';
import { type CommonOptions, UsageError } from '../options/usage.ts';
import { type ConfirmOptions, confirm } from '../output/confirmation.ts';
import { UNKNOWN } from '../output/figures.ts';
import { type Columns, prose, writeSummary, writeTable } from '../output/table.ts';
import { note, Progress, type Terminal, writeJson } from '../output/terminal.ts';
import { type Outage, reading, unknownField } from './outage.ts';
import { isExpected, stuckDrains } from './stuck-drains.ts';

/** Pause between two looks of `--wait`. */
const LOOK_MILLISECONDS = 500;
const NOT_A_MEMBER = 'not a member';

interface NodeOptions extends CommonOptions {
  readonly wait?: boolean;
  readonly peer?: string;
}

/** The ids of the nodes that a command changes. */
type Change = { readonly [Action in 'add' | 'drain' | 'keep' | 'remove']?: number };

const NODES: Columns<NodeDetails> = {
  Node: ({ id }) => id,
  Address: ({ address }) => address || '-',
  State: ({ state, alive }) => (alive ? state : `${state}, down`),
  Role: ({ role }) => role,
  Version: ({ version, featureLevel }) =>
    prose(featureLevel === 0 ? '-' : `${version} level ${featureLevel}`.trim()),
  Place: ({ zone, machine }) => [zone, machine].filter(Boolean).join('/') || '-',
  Replicas: ({ replicas }) => replicas,
  Leads: ({ alive, ledPartitions }) => (alive ? ledPartitions : UNKNOWN),
};

const SHARDS: Columns<RecoveredShardInfo> = {
  Shard: ({ topic, partition }) => (topic === '' ? 'meta' : `${topic}/${partition}`),
  'Best replica': ({ node }) => (node === 0 ? 'none' : `node ${node}`),
  'May be lost': ({ topic, node, safeOffset, offsetUnknown }) => {
    if (topic === '') return prose('the last changes to topics, routes and tokens');
    if (offsetUnknown) return prose('unknown: the newest messages, if this copy was behind');
    return prose(
      node === 0
        ? 'EVERYTHING; delete the topic'
        : `any messages from offset ${safeOffset} on, where this copy ends`,
    );
  },
};

/** `node list`. */
export async function listNodes(terminal: Terminal, options: NodeOptions): Promise<void> {
  const show = async (list: ListNodesResponse, outage?: Outage): Promise<void> => {
    if (options.json) return writeJson(terminal, { ...list, ...(outage && unknownField(outage)) });
    await writeTable(terminal, list.nodes, NODES);
    const advice = stuckDrains(list).map((one) => one.advice);
    await writeSummary(terminal, [...workOf(list), ...advice, upgradeOf(list)].join('\n'));
  };
  if (options.wait) await show(await withAdmin(options, (admin) => whenDone(terminal, admin, options)));
  else
    await reading(terminal, options, async (admin, call, outage) =>
      show(await admin.nodes.list(call), outage),
    );
}

/** `node add`, `node drain`, `node remove` and `node replace`. */
export function changeNodes(
  terminal: Terminal,
  options: NodeOptions & { readonly change: Change },
): Promise<void> {
  const { change } = options;
  const { add, drain, keep, remove } = change;
  return withAdmin(options, async (admin, call) => {
    if (add !== undefined && remove !== undefined) {
      if (add === remove) throw new UsageError('the new node needs another id than the old one');
      const { nodes } = await admin.nodes.list(call);
      if (nodes.every(({ id }) => id !== remove)) {
        const isMember = nodes.some(({ id }) => id === add);
        const hint = isMember ? `. Node ${add} is a member, so the replacement may be done already` : '';
        throw new UsageError(`the cluster has no node ${remove}${hint}`);
      }
    }
    const begin = async (id: number | undefined, run: (id: number) => Promise<void>, text: string) => {
      if (id === undefined) return;
      await run(id);
      if (!options.json) note(terminal, `Node ${id} ${text}`);
    };
    await begin(
      add,
      (id) => admin.nodes.add(id, options.peer ?? '', call),
      'is added. Start it if it does not run yet.',
    );
    await begin(keep, (id) => admin.nodes.cancelDrain(id, call), 'is active again.');
    await begin(drain, (id) => admin.nodes.drain(id, call), 'gives its replicas away.');
    await begin(
      remove,
      (id) => admin.nodes.remove(id, call),
      'leaves as soon as other nodes have its replicas.',
    );
    if (options.wait) await whenDone(terminal, admin, options, change);
    await say(
      terminal,
      options,
      change,
      options.wait ? 'Done. The change is complete.' : 'To see the progress: npx seriatim node list',
    );
  });
}

/** `cluster upgrade`. */
export async function upgradeCluster(
  terminal: Terminal,
  options: CommonOptions & ConfirmOptions & { readonly finish?: boolean },
): Promise<void> {
  if (!options.finish) return listNodes(terminal, options);
  const { nodes } = await withAdmin(options, (admin, call) => admin.nodes.list(call));
  const finish = (acceptBacklogs: boolean): Promise<number> =>
    withAdmin(options, (admin, call) => admin.cluster.finishUpgrade({ ...call, acceptBacklogs }));
  const featureLevel = await finish(false).catch(async (error: unknown) => {
    if (!(error instanceof SeriatimError) || error.code !== 'CONFIRMATION_NEEDED') throw error;
    await confirm(terminal, options, () => error.message);
    return finish(true);
  });
  // A node of an earlier version knows no higher level, so it finds nothing to do.
  const earlier = nodes.find((node) => node.featureLevel === featureLevel);
  if (earlier !== undefined && nodes.some((node) => node.featureLevel > featureLevel))
    throw new Error(`node ${earlier.id} runs an earlier version; upgrade it first`);
  const text = `The upgrade is finished. The feature level is ${featureLevel}.`;
  await say(terminal, options, { featureLevel }, text);
}

/** `cluster recover`. Returns false if a shard still has no majority. */
export function recoverCluster(
  terminal: Terminal,
  options: CommonOptions & { readonly lost?: readonly number[]; readonly acceptDataLoss?: boolean },
): Promise<boolean> {
  const { lost: lostNodes = [], acceptDataLoss = false } = options;
  return withAdmin(options, async (admin, call) => {
    const shards = await admin.cluster.recover({ lostNodes, acceptDataLoss }, call);
    if (options.json) await writeJson(terminal, { applied: acceptDataLoss, shards });
    else await writeTable(terminal, shards, SHARDS, 'Every shard has a majority. Nothing is lost.');
    if (shards.length === 0) {
      if (lostNodes.length > 0) note(terminal, removalText(lostNodes, acceptDataLoss));
      return true;
    }
    note(
      terminal,
      acceptDataLoss
        ? 'RECOVERED. ACKNOWLEDGED MESSAGES MAY BE LOST, and settled ones may come again.\nRestart all clients, add new nodes, and back up into a new directory. Never start a lost node with its old data.'
        : 'NOTHING WAS CHANGED. If the lost nodes can start again, start them: that loses nothing.\nOtherwise make sure that they stay off, and repeat this with --accept-data-loss.',
    );
    return acceptDataLoss && shards.every(({ node }) => node !== 0);
  });
}

function removalText(lost: readonly number[], isApplied: boolean): string {
  const nodes = `node ${lost.join(' and node ')}`;
  return isApplied
    ? `Removed ${nodes}. Add new nodes, and never start a lost one with its old data.`
    : `NOTHING WAS CHANGED. With --accept-data-loss, this command removes ${nodes} from the cluster.`;
}

/** Waits for the nodes of the change, or without one for all nodes. */
async function whenDone(
  terminal: Terminal,
  admin: ClusterAdmin,
  options: CommonOptions,
  change?: Change,
): Promise<ListNodesResponse> {
  const progress = new Progress(terminal);
  const isAwaited = (id: number): boolean => change === undefined || Object.values(change).includes(id);
  const isDone = ({ id, state, alive }: NodeDetails): boolean =>
    !isAwaited(id) || state === 'drained' || (state === 'active' && alive);
  try {
    for (;;) {
      const list = await admin.nodes.list(callOf(options));
      // A list that is not settled may be older than the change.
      if (list.settled && change !== undefined) failIfCancelled(change, list.nodes);
      if (list.settled && list.nodes.every(isDone)) return list;
      progress.show(() => workOf(list).join(' '));
      await pause(LOOK_MILLISECONDS);
    }
  } finally {
    progress.end();
  }
}

function failIfCancelled({ add, drain, keep, remove }: Change, nodes: readonly NodeDetails[]): void {
  const requireState = (id: number | undefined, states: readonly string[]): void => {
    const state = nodes.find((node) => node.id === id)?.state ?? NOT_A_MEMBER;
    if (id === undefined || states.includes(state)) return;
    throw new Error(
      `another command has cancelled the change: node ${id} is ${state}. See: npx seriatim node list`,
    );
  };
  requireState(add, ['joining', 'active']);
  requireState(keep, ['joining', 'active']);
  requireState(drain, ['draining', 'drained', 'leaving', NOT_A_MEMBER]);
  requireState(remove, ['leaving', NOT_A_MEMBER]);
}

/** What goes on, and what it waits for, a sentence each. */
function workOf({ nodes, settled }: ListNodesResponse): readonly string[] {
  // `settled` only says that nothing moves with the nodes that are up now.
  const awaited = nodes.find(isExpected);
  const obstacle =
    awaited === undefined ? ', but no move is possible now' : `, waiting for node ${awaited.id}`;
  const lines = nodes.flatMap(({ id, alive, state, peerAddress, movesLeft, copiedPercent, timeLeftMs }) => {
    if (!alive && state === 'joining')
      return `Node ${id} has not joined yet at ${peerAddress}. If that takes long, look for "peer not reached" in its log.`;
    if (!alive && state === 'active')
      return `Node ${id} does not answer at ${peerAddress}. If it runs, look for "peer not reached" in its log.`;
    if (movesLeft === 0) return [];
    const copied = copiedPercent > 0 ? `, the running ones at ${copiedPercent} %` : '';
    const time = timeLeftMs > 0 ? `, about ${about(timeLeftMs)}` : '';
    return `Node ${id}: ${count(movesLeft, 'move')} left${settled ? obstacle : copied + time}.`;
  });
  return lines.length > 0
    ? lines
    : [
        settled
          ? 'No replica moves.'
          : 'Waiting for an election, a change of the voters, or a node that is being filled.',
      ];
}

function upgradeOf({ nodes, featureLevel }: ListNodesResponse): string {
  const level = `The cluster has feature level ${featureLevel}.`;
  const old = nodes.filter((node) => node.featureLevel <= featureLevel).map(({ id }) => id);
  if (old.length === nodes.length) return level;
  return old.length > 0
    ? `${level} Nodes to upgrade: ${old.join(', ')}.`
    : `${level} All nodes are upgraded. To finish: npx seriatim cluster upgrade --finish`;
}
