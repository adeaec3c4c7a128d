/** Calls PartitionTimers at a partition's leader. */
import type { CancelTimerResponse, TimerMessage } from '@seriatim/protocol';
import type { GroupRoute } from '../contracts/move.ts';
import type { TimerMark, TimerPage } from '../contracts/partition-timers.ts';
import type { Timer } from '../contracts/timers.ts';
import { CALL_KINDS } from '../peer/call.ts';
import { binary, json } from '../peer/codec.ts';
import { TIMER_LIST, TIMER_MESSAGE_LIST } from '../peer/timer-codec.ts';
import { type LeaderCall, replicaOf, type ShardRequest } from './leader-call.ts';

type ListRequest = ShardRequest & { readonly route: GroupRoute | null; readonly limit: number };
type GroupRequest = ShardRequest & { readonly route: GroupRoute };
type CancelRequest = GroupRequest & { readonly name: string; readonly only?: TimerMark };
type HandlersRequest = GroupRequest & { readonly subscription: number };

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
  groupOf: ({ route }) => route.group,
  handle: async (ports, { shard, route, name, only }, deadline) => ({
    cancelled: await replicaOf(ports, shard).timers.cancel(route, name, deadline, only),
  }),
};

export const HANDLER_TIMERS: LeaderCall<HandlersRequest, readonly Timer[]> = {
  kind: CALL_KINDS.handlerTimers,
  request: json("a request for a handler's timers"),
  answer: binary(TIMER_LIST),
  handle: (ports, { shard, route, subscription }, deadline) =>
    replicaOf(ports, shard).timers.ofHandlers(route, subscription, deadline),
};

export const TIMER_MESSAGES: LeaderCall<GroupRequest, readonly TimerMessage[]> = {
  kind: CALL_KINDS.timerMessages,
  request: json('a request for the messages of timers'),
  answer: binary(TIMER_MESSAGE_LIST),
  handle: (ports, { shard, route }, deadline) => replicaOf(ports, shard).timers.messages(route, deadline),
};
