/** Lists the states of a subscription with steps, page by page. It wakes no group. */
import {
  decodeStoredState,
  type ListedState,
  type ListStatesRequest,
  type ListStatesResponse,
  RefusalError,
  STATES_PAGE_BYTES_MAX,
  STATES_PAGE_MAX,
} from '@seriatim/protocol';
import type { StatePage } from '../../contracts/steps.ts';
import { timeSlices } from '../../runtime/time-slices.ts';
import type { ApiContext } from '../context.ts';
import { AbsentError, requirePartition } from '../look-up.ts';
import { requireSteps } from './group-state.ts';
import { firstCursor, readCursor, type StateCursor, unlessMoved, writeCursor } from './state-cursor.ts';
import { requireSubscription } from './subscription-requests.ts';

/** A page asks no further partition after this time, or after this many questions. */
const PAGE_MILLISECONDS = 250;
const PAGE_QUESTIONS_MAX = 64;

/** Answers ListStates. A page can be empty although the list goes on. */
export async function listStates(
  context: ApiContext,
  request: ListStatesRequest,
  deadline: number,
): Promise<ListStatesResponse> {
  const { clock } = context;
  const limit = limitOf(request);
  const walk = new StateWalk(context, request, deadline);
  const end = Math.min(clock.now() + PAGE_MILLISECONDS, (clock.now() + deadline) / 2);
  const slices = timeSlices(clock);
  const states: ListedState[] = [];
  let bytes = 0;
  for (let asked = 0; asked < PAGE_QUESTIONS_MAX; asked++) {
    if (slices.over) await slices.next();
    const found = await walk.next(limit - states.length, STATES_PAGE_BYTES_MAX - bytes).catch((error) => {
      // The caller gets what was found so far. Its next call meets the error again.
      if (asked === 0 || !(error instanceof RefusalError)) throw error;
      return null;
    });
    for (const { group, stored, isDamaged } of found ?? []) {
      const { state } = decodeStoredState(stored);
      bytes += stored.length;
      // Earlier releases stored a group's timers beside its state, which may be empty.
      if (state.length > 0 || isDamaged)
        states.push({ group, state, code: isDamaged ? 'RECORDS_DAMAGED' : '' });
    }
    const isFull = states.length >= limit || bytes >= STATES_PAGE_BYTES_MAX;
    if (found === null || isFull || walk.isPastEnd || clock.now() >= end) break;
  }
  return { states, nextCursor: await walk.confirm() };
}

function limitOf({ limit }: ListStatesRequest): number {
  if (limit <= STATES_PAGE_MAX) return limit || STATES_PAGE_MAX;
  const message = `limit is ${limit}, allowed are 0 to ${STATES_PAGE_MAX}; use the cursor to get more states`;
  throw new RefusalError('INVALID_REQUEST', message);
}

/** Moves a cursor through the partitions, during one call. */
class StateWalk {
  #cursor: StateCursor;
  readonly #context: ApiContext;
  readonly #request: ListStatesRequest;
  readonly #deadline: number;

  constructor(context: ApiContext, request: ListStatesRequest, deadline: number) {
    const { topic, subscription } = requireSubscription(context.state, request.topic, request.name);
    requireSteps(subscription);
    this.#cursor =
      request.cursor === ''
        ? firstCursor(context.state, topic.id, subscription.id)
        : readCursor(request.cursor);
    if (this.#cursor.subscription !== subscription.id) {
      const message = `the cursor is of another subscription, or "${request.name}" was deleted and created again; begin the list again`;
      throw new AbsentError('INVALID_REQUEST', message);
    }
    this.#context = context;
    this.#request = request;
    this.#deadline = deadline;
  }

  /** True if the cursor is behind the partitions that this node knows. */
  get isPastEnd(): boolean {
    return this.#cursor.partition >= this.#topic().partitions.length;
  }

  /** Asks at most one partition. If it rejects, the cursor has passed no state. */
  async next(limit: number, bytesMax: number): Promise<StatePage['states']> {
    if (this.isPastEnd) return [];
    const { subscription, routeEpoch, partition, from } = this.#cursor;
    const { prefix } = this.#request;
    const question = { subscription, prefix, from, routeEpoch, arrivals: false, limit, bytesMax };
    const { shard } = requirePartition(this.#topic(), partition);
    const { states, next } = await this.#context.administration.at(shard).statePage(question, this.#deadline);
    this.#cursor = { ...this.#cursor, from: next, partition: next === 0 ? partition + 1 : partition };
    return states;
  }

  /** Checks that no group has moved so far. Gives the next cursor, or '' at the end of the list. */
  async confirm(): Promise<string> {
    const { catchUp, state } = this.#context;
    // This node might not know all partitions and moves yet.
    await catchUp(this.#deadline);
    const { id, name } = this.#topic();
    const cursor = unlessMoved(state, id, this.#cursor);
    if (cursor !== null) return this.isPastEnd ? '' : writeCursor(cursor);
    // Before the first page, the caller has nothing to drop, so its client can try again.
    if (this.#request.cursor === '')
      throw new RefusalError('STALE_ROUTE', `groups of topic "${name}" are moving; try again`);
    const message = `groups of topic "${name}" may have moved during the list, so it could repeat or miss some; drop the states that you have, and list again`;
    throw new RefusalError('READ_RESET', message);
  }

  #topic(): ReturnType<typeof requireSubscription>['topic'] {
    return requireSubscription(this.#context.state, this.#request.topic, this.#request.name).topic;
  }
}
