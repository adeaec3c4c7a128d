/** Lists what steps did with some messages of a group. */
import { type ListStepsRequest, type ListStepsResponse, RefusalError } from '@seriatim/protocol';
import type { Caller } from '../../access/caller.ts';
import type { TopicView } from '../../contracts/cluster.ts';
import type { GroupStay } from '../../contracts/partition.ts';
import { type SearchPlace, STEP_LIST_MESSAGES_MAX } from '../../contracts/step-list.ts';
import { placeOfGroup } from '../../partition-calls/sleeping-groups.ts';
import type { ApiContext } from '../context.ts';
import { requireGroupName, requirePartition } from '../look-up.ts';
import { requireSteps } from './group-state.ts';
import { type EmitReader, withReadableEmits } from './readable-emits.ts';
import { requireSubscription } from './subscription-requests.ts';

/** A page asks no further stay after this time. */
const PAGE_MILLISECONDS = 250;

/** The stay that a search has reached, and its place there. Null: the stay's search begins. */
interface Cursor {
  readonly routeEpoch: number;
  readonly from: SearchPlace | null;
}

const FIELDS = ['index', 'offset', 'settled', 'flags', 'generation', 'time'] as const;
const CURSOR = /^\d{1,15}((_\d{1,15}){2}(_(-1|\d{1,15})){2}(_\d{1,15}){2})?$/;

/** Answers ListSteps. A page has records of only one stay. */
export async function listSteps(
  reader: EmitReader,
  request: ListStepsRequest,
  deadline: number,
  caller: Caller,
): Promise<ListStepsResponse> {
  const { context } = reader;
  const { administration, clock, limits, state } = context;
  const { firstSequence: first, group, lastSequence: last } = request;
  requireGroupName(limits, group);
  requireRange(request);
  const cursor = readCursor(request.cursor);
  // A node that is behind could miss the group's newest stay.
  await context.catchUp(deadline);
  const { topic, subscription } = requireSubscription(state, request.topic, request.name);
  requireSteps(subscription);
  const all = await staysOf(context, topic, group, deadline);
  const stays = all.filter(({ routeEpoch }) => routeEpoch >= cursor.routeEpoch);
  const end = clock.now() + PAGE_MILLISECONDS;
  for (const [at, { partition, routeEpoch }] of stays.entries()) {
    const from = routeEpoch === cursor.routeEpoch ? cursor.from : null;
    const question = { subscription: subscription.id, group, routeEpoch, first, last, from };
    const leader = administration.at(requirePartition(topic, partition).shard);
    const { found, next } = await leader.stepPage(question, deadline);
    if (next === null && found.length === 0 && clock.now() < end) continue;
    const stay = stays[next === null ? at + 1 : at];
    return {
      records: await withReadableEmits(reader, found, caller),
      nextCursor: stay === undefined ? '' : writeCursor({ routeEpoch: stay.routeEpoch, from: next }),
      searchedSequence: Math.max(0, next?.settled ?? 0),
    };
  }
  return { records: [], nextCursor: '', searchedSequence: 0 };
}

function requireRange({ firstSequence: first, lastSequence: last }: ListStepsRequest): void {
  if (first >= 1 && last >= first && last - first < STEP_LIST_MESSAGES_MAX) return;
  const message = `the sequences are ${first} to ${last}; ask for 1 to ${STEP_LIST_MESSAGES_MAX} messages, whose sequences count from 1`;
  throw new RefusalError('INVALID_REQUEST', message);
}

/** The oldest first. It leaves out the partitions that a recovery has given up. */
async function staysOf(
  context: ApiContext,
  topic: TopicView,
  group: string,
  deadline: number,
): Promise<readonly GroupStay[]> {
  const present = await placeOfGroup(context, topic.id, group, deadline);
  if (present === undefined) return [];
  const leader = context.administration.at(requirePartition(topic, present.partition).shard);
  const [stays = []] = await leader.stays([group], deadline);
  if (stays.length === 0)
    throw new RefusalError('STALE_ROUTE', 'the group moves, or has no message yet; try again');
  return stays.filter(({ partition }) => requirePartition(topic, partition).replicas.length > 0);
}

const writeCursor = ({ routeEpoch, from }: Cursor): string =>
  [routeEpoch, ...(from === null ? [] : FIELDS.map((field) => from[field]))].join('_');

function readCursor(text: string): Cursor {
  if (text !== '' && !CURSOR.test(text))
    throw new RefusalError('INVALID_REQUEST', 'cursor must be empty, or the next_cursor of a response');
  const [routeEpoch = 0, ...numbers] = text.split('_').map(Number);
  const from = Object.fromEntries(FIELDS.map((field, at) => [field, numbers[at]]));
  return { routeEpoch, from: numbers.length === 0 ? null : (from as Record<keyof SearchPlace, number>) };
}
