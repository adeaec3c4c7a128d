/** Calls PartitionTimers at a partition's leader. All calls need at least feature level 8. */
import type { CancelTimerResponse } from '@seriatim/protocol';
import type { GroupRoute } from '../contracts/move.ts';
import type { TimerPage } from '../contracts/partition-timers.ts';
import type { Timer } from '../contracts/timers.ts';
import { CALL_KINDS } from '../peer/call.ts';
import { binary, json } from '../peer/codec.ts';
import { TIMER_LIST } from '../peer/timer-codec.ts';
import { type LeaderCall, replicaOf, type ShardRequest } from './leader-call.ts';

type ListRequest = ShardRequest & { readonly route: GroupRoute | null; readonly limit: number };
type CancelRequest = ShardRequest & { readonly route: GroupRoute; readonly name: string };
type HandlersRequest = ShardRequest & { readonly route: GroupRoute; readonly subscription: number };

export const LIST_TIMERS: LeaderCall<ListRequest, TimerPage> = {
  kind: CALL_KINDS.listTimers,
  request: json('a request for timers'),
  answer: json('a list of timers'),
  handle: (ports, { shard, route, limit }, deadline) =>
    replicaOf(ports, shard).timers.list(route, limit, deadline),
};

export const CANCEL_TIMER: LeaderCall<CancelRequest, CancelTimerResponse> = {
  kind: CALL_KINDS.cancelTimer,
  request: json('a timer to cancel'),
  answer: json('the result of a cancel'),
  isAction: () => true,
  handle: async (ports, { shard, route, name }, deadline) => ({
    cancelled: await replicaOf(ports, shard).timers.cancel(route, name, deadline),
  }),
};

/** Needs feature level 9. */
export const HANDLER_TIMERS: LeaderCall<HandlersRequest, readonly Timer[]> = {
  kind: CALL_KINDS.handlerTimers,
  request: json("a request for a handler's timers"),
  answer: binary(TIMER_LIST),
  handle: (ports, { shard, route, subscription }, deadline) =>
    replicaOf(ports, shard).timers.ofHandlers(route, subscription, deadline),
};
