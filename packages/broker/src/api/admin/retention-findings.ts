/** Says which subscription holds back a topic's retention, and what ends that. */
import type { Finding } from '@seriatim/protocol';
import { commandText } from '@seriatim/protocol/command-text';
import { count } from '@seriatim/protocol/words';
import type { KeptMessages } from '../../contracts/repair.ts';
import { finding } from './findings.ts';
import { isOld, type ReportedSubscription } from './subscription-findings.ts';

const RUNBOOK = 34;
/** As in cluster/prometheus/alerts.yml. */
const SIZE_RATIO_WARNING = 0.5;

/** `canExpire` is true if the subscription can get an `expireAfter`. */
export function* retentionFindings(one: ReportedSubscription, canExpire: boolean): Generator<Finding> {
  const { topic, name, kept } = one;
  if (kept === undefined) return;
  const { overdue, sizeRatio, group, refuses = false } = kept;
  const isLarge = sizeRatio >= SIZE_RATIO_WARNING;
  const isOverdue = overdue > 0 && (refuses || !isBrief(one, kept));
  if (!refuses && !isLarge && !isOverdue) return;
  const facts = [
    isLarge && `holds back ${Math.floor(sizeRatio * 100)} % of the size limit`,
    isOverdue && `keeps ${count(overdue, 'message')} beyond the retention`,
  ].filter((fact) => fact !== false);
  const problem = [
    `Subscription ${name} of ${topic} ${facts.join(' and ') || 'holds back retention'}.`,
    group && `Its oldest unsettled message is of group ${JSON.stringify(group)}.`,
    refuses && 'Producers are refused with BACKLOG_FULL.',
  ];
  const [remedy, command] = remedyOf(one, kept);
  const advice = [
    remedy,
    isLarge && "To gain time, raise the topic's --retention-bytes.",
    refuses && sizeRatio < 1 && 'Disk space is low, so free some.',
    canExpire && 'If old messages may be lost, give the subscription --expire-after.',
    command,
  ];
  yield finding(RUNBOOK, sentences(problem), sentences(advice), refuses);
}

/** With a short retention, even the messages that consumers are working on outlast it. */
function isBrief(
  { consumers, oldestUnsettledMs, paused }: ReportedSubscription,
  { state }: KeptMessages,
): boolean {
  return consumers > 0 && !paused && state !== 'parked' && state !== 'paused' && !isOld(oldestUnsettledMs);
}

/** What lets the oldest message be settled, and a command for it. */
function remedyOf(
  { topic, name, consumers, oldest, oldestUnsettledMs, paused }: ReportedSubscription,
  { group, state }: KeptMessages,
): readonly [remedy: string, command: string] {
  const names = [topic, name];
  if (paused) return ['It is paused.', `To resume it: ${commandText('subscription resume', names)}`];
  if (state === 'parked') {
    const command = group
      ? `To retry the group: ${commandText('group resolve', [...names, group], { retry: true })}`
      : `To list the causes: ${commandText('group causes', names)}`;
    return [`Fix the cause of the parked group${consumers === 0 ? ', and start a worker' : ''}.`, command];
  }
  if (state === 'paused' && group)
    return ['The group is paused.', `To resume it: ${commandText('subscription resume', names, { group })}`];
  if (consumers === 0)
    return ['Start its worker.', `If nobody needs it: ${commandText('subscription delete', names)}`];
  const isReady = state === undefined || state === 'ready';
  if (isReady && oldest?.blocked !== oldestUnsettledMs)
    return [
      'Its workers are behind, so add some.',
      `To see the slowest groups: ${commandText('subscription lag', names)}`,
    ];
  const command = group
    ? commandText('group explain', [...names, group])
    : commandText('group waiting', names);
  return [`Find out why the group is ${isReady ? 'blocked' : state}.`, `To see the reason: ${command}`];
}

const sentences = (parts: readonly (string | false | undefined)[]): string => parts.filter(Boolean).join(' ');
