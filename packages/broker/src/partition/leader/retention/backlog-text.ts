/** Words the refusal BACKLOG_FULL. */
import { commandText } from '@seriatim/protocol/command-text';
import { size, span } from '@seriatim/protocol/words';
import { groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import {
  FLAG_DEAD_LETTERING,
  FLAG_PARKED,
  FLAG_PAUSED,
  FLAG_POSTPONED,
} from '../../state/subscription-rows.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import type { Hold } from './holds.ts';

export type BacklogTextOptions = Pick<
  LeaderContext,
  'definitions' | 'partition' | 'settings' | 'state' | 'topicName'
>;

/** Names the limit, the subscription and the group that hold the partition back, and the remedy. */
export function backlogText(options: BacklogTextOptions, hold: Hold): string {
  const { definitions, partition, settings, topicName: topic } = options;
  const { retentionBytes, retentionMs } = settings();
  const { group, progress, refusesFor, sizeRatio } = hold;
  const name = definitions.subscriptionById(progress.id)?.name;
  const limit =
    sizeRatio >= 1 ? `size limit of ${size(retentionBytes)}` : `retention of ${span(retentionMs)}`;
  const place = `partition ${partition} of topic "${topic}"`;
  const problem =
    refusesFor === 'size'
      ? `${place} is at its ${limit}`
      : `disk space is low, and ${place} holds messages beyond its ${limit}`;
  const subscription = name === undefined ? `subscription ${progress.id}` : `subscription "${name}"`;
  const ofGroup = group?.name ? `of group ${JSON.stringify(group.name)}` : 'without a group';
  const message = group === undefined ? 'its oldest message' : `a message ${ofGroup}`;
  const other =
    refusesFor === 'size'
      ? `Or raise the limit: npx seriatim topic alter ${topic} --retention-bytes SIZE`
      : 'Or add disk space';
  const remedy =
    name === undefined
      ? `To find it: npx seriatim subscription list ${topic}`
      : remedyOf(options, hold, name);
  return `${problem}, because ${subscription} has not settled ${message}. ${remedy}. ${other}`;
}

function remedyOf({ definitions, state, topicName }: BacklogTextOptions, hold: Hold, name: string): string {
  const { group, progress } = hold;
  const names = [topicName, name];
  const flags = group === undefined ? 0 : progress.rows.flagsOf(group.key);
  const groupName = group?.name ?? '';
  const explain = commandText('group explain', [...names, groupName]);
  if ((flags & FLAG_PARKED) !== 0)
    return `The group is parked. Fix the cause, and run: ${commandText('group resolve', [...names, groupName], { retry: true })}`;
  if (definitions.subscriptionById(progress.id)?.paused)
    return `The subscription is paused. Run: ${commandText('subscription resume', names)}`;
  if ((flags & FLAG_PAUSED) !== 0)
    return `The group is paused. Run: ${commandText('subscription resume', names, { group: groupName })}`;
  if ((flags & FLAG_DEAD_LETTERING) !== 0) return `Its dead letter is not stored yet. To see why: ${explain}`;
  if (progress.sessions.size === 0)
    return `Start a worker. If nobody needs the subscription: ${commandText('subscription delete', names)}`;
  const catchUp = `Let its workers catch up, or add some. To see the lag: ${commandText('subscription lag', names)}`;
  if (group === undefined) return catchUp;
  if (progress.rows.isRetryingKey(group.key)) return `The group is retrying. To see why: ${explain}`;
  if ((flags & FLAG_POSTPONED) !== 0) return `The group is postponed. To see why: ${explain}`;
  const number = groupOfKey(group.key);
  const hasMoved =
    group.key !== UNGROUPED_KEY && state.names.has(number) && state.records.stays(number).length > 0;
  return hasMoved ? `The group may wait for its earlier partition. To see why: ${explain}` : catchUp;
}
