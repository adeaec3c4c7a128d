/** Checks of what single nodes answer. A client gets only sums, which hide much, and come later. */
import { callPeer, FLAG_PARKED, type OpenPartition, REPORT } from '@seriatim/broker/internal';
import { RefusalError } from '@seriatim/protocol';
import type { ServingNode } from '../nodes/simulated-cluster.ts';
import { SUBSCRIPTION } from '../operations/clients.ts';
import { ORDERS } from '../operations/ledger.ts';
import type { Scene } from '../operations/scene.ts';
import { searchRestMilliseconds } from './interrupter.ts';

const ANSWER_MILLISECONDS = 10_000;
const SAMPLE_MILLISECONDS = 100;
/** After its walk, a leader reads the heads. Without rests, that takes fewer samples than this. */
const RECENT_SAMPLES = 4;

/** Runs `ask` in the process of each node. Nobody waits for it, because the node may die. */
export function atEachNode(
  { world }: Scene,
  ask: (node: ServingNode, deadline: number) => Promise<unknown>,
): void {
  const onError = (error: Error): void => {
    if (!(error instanceof RefusalError) || error.code === 'INTERNAL')
      world.faults.push(`internal: ${error.stack}`);
  };
  for (const node of world.nodes.values())
    node.clock.soon(() => void ask(node, node.clock.now() + ANSWER_MILLISECONDS).catch(onError));
}

/** A node that answers for a partition has figures for it, and counts no message twice. */
export function checkReports(scene: Scene): void {
  const { founders, ledger, world } = scene;
  atEachNode(scene, async (node, deadline) => {
    const [work, peer] = [workAt(node), founders[node.node % founders.length]];
    if (work === undefined || peer === undefined) return;
    const report = await callPeer(node.calls, peer, REPORT, null, deadline);
    const led = work.partitions.map(({ shard }) => report.partitions.some((one) => one.shard === shard));
    if (!led.includes(true)) return;
    const { length } = ledger.all(ORDERS).filter(({ partition }) => led[partition]);
    const unsettled = report.subscriptions.find(({ id }) => id === work.id)?.unsettled;
    if (unsettled === undefined || unsettled > length)
      world.faults.push(
        `figures: node ${peer} answers for ${length} messages, with ${unsettled ?? 'no count of'} unsettled ones`,
      );
    scene.count('reportsChecked');
  });
}

/** However long a leader's walk has rested, it lists only groups that were parked just now. */
export function checkParkedAtLeaders(scene: Scene): void {
  atEachNode(scene, async (node, deadline) => {
    const work = workAt(node);
    if (work === undefined) return;
    const check = async ({ administration, state }: OpenPartition): Promise<void> => {
      const samples: { readonly time: number; readonly groups: readonly string[] }[] = [];
      let stop = (): void => {};
      const sample = (): void => {
        samples.push({ time: node.clock.wallTime(), groups: parkedIn(state, work.id) });
        stop = node.clock.after(SAMPLE_MILLISECONDS, sample);
      };
      sample();
      const restedBefore = searchRestMilliseconds(node.clock);
      const listed = await administration.parked(work.id, null, deadline).finally(() => stop());
      // The search for one head can rest, after the groups before it have been listed.
      const rested = searchRestMilliseconds(node.clock) - restedBefore;
      const recent = samples.slice(-RECENT_SAMPLES - Math.ceil(rested / SAMPLE_MILLISECONDS));
      const parked = [...recent.flatMap(({ groups }) => groups), ...parkedIn(state, work.id)];
      const stale = listed.find(
        ({ group, sinceMs }) =>
          !parked.includes(group) && recent.every(({ time }) => sinceMs < time - SAMPLE_MILLISECONDS),
      );
      if (stale !== undefined)
        scene.world.faults.push(`list: node ${node.node} lists ${stale.group}, which is no longer parked`);
    };
    const replicas: OpenPartition[] = work.partitions.flatMap(
      ({ shard }) => node.partitions.get(shard) ?? [],
    );
    await Promise.all(replicas.filter(({ leader }) => leader?.confirmed).map(check));
  });
}

type Topic = NonNullable<ReturnType<ServingNode['state']['topic']>>;
type SubscriptionId = Parameters<OpenPartition['administration']['parked']>[0];

/** The subscription without steps, if the node knows it. */
function workAt({ state }: ServingNode): { id: SubscriptionId; partitions: Topic['partitions'] } | undefined {
  const topic = state.topic(ORDERS);
  const work = topic && state.subscriptions(topic.id).find(({ name }) => name === SUBSCRIPTION);
  return topic && work && { id: work.id, partitions: topic.partitions };
}

function parkedIn(state: OpenPartition['state'], id: SubscriptionId): string[] {
  const rows = state.subscriptions.get(id)?.rows;
  if (rows === undefined) return [];
  return Array.from({ length: rows.count }, (_, row) => row)
    .filter((row) => (rows.flags(row) & FLAG_PARKED) !== 0)
    .map((row) => state.nameOf(rows.key(row)));
}
