/** Finishes an upgrade. A subscription that would then hold its topic back needs a yes first. */
import { type FinishUpgradeRequest, type FinishUpgradeResponse, RefusalError } from '@seriatim/protocol';
import type { NodeView, TopicView } from '../../contracts/cluster.ts';
import type { MetaState } from '../../meta/state.ts';
import { callPeer } from '../../peer/call.ts';
import { pause } from '../../runtime/deadline.ts';
import type { ApiContext } from '../context.ts';
import { catchUpAll } from './catch-up-all.ts';
import { type NodeReport, REPORT, reportOf, sumFigures } from './node-report.ts';
import { retentionFindings } from './retention-findings.ts';

/** The figures of a node that takes longer count as not known. */
const REPORT_MILLISECONDS = 2_000;
/** Time for an election, and for the new leader's first look at its backlogs. */
const WAIT_MILLISECONDS = 3_000;
const LOOK_MILLISECONDS = 500;
/** The list travels in a trailer of gRPC, which some clients limit to 8 KiB. */
const LIST_BYTES_MAX = 4_000;

/** The call FinishUpgrade. */
export async function finishUpgrade(
  context: ApiContext,
  { acceptBacklogs }: FinishUpgradeRequest,
  deadline: number,
): Promise<FinishUpgradeResponse> {
  const { nodes } = context;
  if (!acceptBacklogs && (await nodes.hasUpgradeToFinish(deadline))) await refuseBacklogs(context, deadline);
  const featureLevel = await nodes.finishUpgrade(deadline);
  // Programs may use the new level at once, through any node.
  await catchUpAll(context, deadline);
  return { featureLevel };
}

async function refuseBacklogs(context: ApiContext, deadline: number): Promise<void> {
  const { clock, state } = context;
  const end = clock.now() + Math.min(WAIT_MILLISECONDS, (deadline - clock.now()) / 2);
  for (;;) {
    const reports = await Promise.all(state.nodes().map((node) => askReport(context, node, deadline)));
    const { held, unknown } = backlogsOf(state, reports.flat());
    if (held.length + unknown.length === 0) return;
    if (unknown.length === 0 || clock.now() >= end)
      throw new RefusalError('CONFIRMATION_NEEDED', questionOf([...held, ...unknown]));
    await pause(clock, LOOK_MILLISECONDS);
  }
}

async function askReport(context: ApiContext, { id }: NodeView, deadline: number): Promise<NodeReport[]> {
  const { calls, clock, health, node } = context;
  if (id === node) return [await reportOf(context, health())];
  try {
    return [await callPeer(calls, id, REPORT, null, Math.min(deadline, clock.now() + REPORT_MILLISECONDS))];
  } catch (error) {
    if (error instanceof RefusalError) return [];
    throw error;
  }
}

/** A line for each subscription that holds its topic back, and for each of which that is not known. */
function backlogsOf(state: MetaState, reports: readonly NodeReport[]): Record<'held' | 'unknown', string[]> {
  const led = new Set(reports.flatMap(({ partitions }) => partitions.map(({ shard }) => shard)));
  const sums = sumFigures(reports.flatMap(({ subscriptions }) => subscriptions));
  const held: string[] = [];
  const unknown: string[] = [];
  for (const { id: topicId, name: topic, partitions } of state.topics().filter(hasLimit)) {
    const isPartial = partitions.some(({ shard }) => !led.has(shard));
    for (const { id, name, paused } of state.subscriptions(topicId)) {
      const figures = sums.get(id);
      const [found] = figures ? retentionFindings({ ...figures, topic, name, paused, isPartial }, false) : [];
      if (found !== undefined) held.push(`- ${found.problem} ${found.advice}`);
      else if (isPartial || figures === undefined || (figures.keptUnknown && figures.unsettled > 0))
        unknown.push(`- The backlog of subscription ${name} of ${topic} is not known yet. Try again later.`);
    }
  }
  return { held, unknown };
}

const hasLimit = ({ retentionMs, retentionBytes }: TopicView): boolean => retentionMs + retentionBytes > 0;

const questionOf = (lines: readonly string[]): string =>
  [
    'After the upgrade, retention waits for unsettled messages, and a partition refuses producers when they fill its size limit.',
    ...shortened(lines),
    'If old messages may be lost, finish the upgrade, and then run: npx seriatim subscription alter TOPIC NAME --expire-after TIME',
  ].join('\n');

function shortened(lines: readonly string[]): string[] {
  let bytes = 0;
  const shown = lines.filter((line) => {
    bytes += encodeURI(line).length;
    return bytes <= LIST_BYTES_MAX;
  });
  const rest = lines.length - shown.length;
  return rest === 0 ? shown : [...shown, `- And ${rest} more. To see them: npx seriatim doctor`];
}
