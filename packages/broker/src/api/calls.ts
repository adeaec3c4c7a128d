/** Which function answers which RPC, except the RPCs whose messages stay bytes. */

import type { MethodDefinition } from '@grpc/grpc-js';
import type { FetchRequest, Methods, SmallCalls } from '@seriatim/protocol';
import type { Caller } from '../access/caller.ts';
import type { BackupAnswers } from '../backup/service.ts';
import { serveLeader } from '../partition-calls/leader-call.ts';
import { type ActionControls, runAction, runRecovery } from './action.ts';
import { BACKUP_WATCH_HANDLERS } from './admin/backup-watch.ts';
import { cancelMessages } from './admin/cancel-messages.ts';
import { cancelTimer } from './admin/cancel-timer.ts';
import { serveCatchUp } from './admin/catch-up-all.ts';
import { SUBSCRIPTION_DECLARATION_HANDLERS } from './admin/declaration/subscription.ts';
import { TOPIC_DECLARATION_HANDLERS } from './admin/declaration/topic.ts';
import { deleteGroup } from './admin/delete-group.ts';
import { DESCRIBE_HANDLERS } from './admin/describe.ts';
import { discardDamagedGroups } from './admin/discard-damaged.ts';
import { finishUpgrade } from './admin/finish-upgrade.ts';
import { searchGroups } from './admin/group-search.ts';
import { GROUP_HANDLERS, parkedGroups } from './admin/groups.ts';
import { MOVE_HANDLERS } from './admin/operations.ts';
import { OUTBOX_WATCH_HANDLERS } from './admin/outbox-watch.ts';
import { maySee, OverviewService } from './admin/overview-service.ts';
import { listRepairs, REPAIR_HANDLERS } from './admin/repairs.ts';
import { previewRetention, RETENTION_PREVIEW } from './admin/retention-preview.ts';
import { listRoutes } from './admin/routes.ts';
import { listSteps } from './admin/step-list.ts';
import { SUBSCRIPTION_HANDLERS } from './admin/subscriptions.ts';
import { TIMER_HANDLERS } from './admin/timers.ts';
import { TOPIC_DELETION_HANDLERS } from './admin/topic-deletion.ts';
import { TOPIC_HANDLERS } from './admin/topics.ts';
import type { TrendRecorder } from './admin/trend-recorder.ts';
import { TrendService } from './admin/trend-service.ts';
import type { CallControls, CallHandler } from './call/call-handler.ts';
import { CALL_TABLE } from './call-table.ts';
import { CAPABILITY_HANDLERS } from './capabilities.ts';
import type { FrozenConsumers } from './consume/frozen-consumers.ts';
import type { ApiContext, Handlers } from './context.ts';
import type { FetchPart } from './fetch/fetch-stream.ts';
import { Followers } from './fetch/followers.ts';
import { serveFetch } from './fetch/serve-fetch.ts';
import { requirePartition, requireTopic } from './look-up.ts';
import { openWriter } from './produce/open-writer.ts';
import type { ResponseRoom } from './response-room.ts';

/** Audit events in an answer if the request names no limit. */
const EVENTS_DEFAULT = 100;
/** First epoch of a producer id. */
const FIRST_EPOCH = 1;
/** What one response of a stream may take. */
export const PAGE_MILLISECONDS = 30_000;

/** How a transport takes part in a unary call. */
export type AnswerControls = CallControls & ActionControls;

/** Answers a call by `deadline`, monotonic milliseconds. */
type Answer<Request, Response> = (
  request: Request,
  deadline: number,
  caller: Caller,
  controls?: AnswerControls,
) => Promise<Response>;

/** The function that answers each call. */
export type Answers<Name extends keyof SmallCalls = keyof SmallCalls> = {
  readonly [Call in Name]: Answer<SmallCalls[Call][0], SmallCalls[Call][1]>;
};

/** Yields the responses of a stream. */
type OpenStream<Request, Response> = (
  request: Request,
  signal: AbortSignal,
  room: ResponseRoom,
  caller: Caller,
) => AsyncGenerator<Response>;
type Stream<Method> =
  Method extends MethodDefinition<infer Request, infer Response> ? OpenStream<Request, Response> : never;

/** The calls with one request and many responses. */
export type StreamName = 'Fetch' | 'ListRoutes' | 'ListParkedGroups' | 'WatchOverview' | 'AwaitReplies';
export type Streams = { readonly [Name in Exclude<StreamName, 'Fetch'>]: Stream<Methods[Name]> } & {
  readonly Fetch: OpenStream<FetchRequest, FetchPart>;
};

/** The functions that answer the unary calls, and those that open the streams. */
export function callsOf(
  context: ApiContext,
  backup: BackupAnswers,
  replies: CallHandler,
  recorder: TrendRecorder,
  frozen: FrozenConsumers,
): { answers: Answers; streams: Streams } {
  const overviews = new OverviewService(context, frozen);
  const trends = new TrendService(context, recorder);
  const followers = new Followers(context);
  serveLeader(context, RETENTION_PREVIEW);
  serveCatchUp(context);
  const pageDeadline = (): number => context.clock.now() + PAGE_MILLISECONDS;
  const handlers = bind(context, HANDLERS);
  return {
    answers: {
      ...backup,
      ...handlers,
      CreateTopic: renewingForNewShards(context, overviews, handlers.CreateTopic),
      DeclareTopic: renewingForNewShards(context, overviews, handlers.DeclareTopic),
      AlterTopic: renewingForNewShards(context, overviews, handlers.AlterTopic),
      DeleteGroup: async (request, deadline, ...rest) => {
        const response = await handlers.DeleteGroup(request, deadline, ...rest);
        await overviews.renew(deadline);
        return response;
      },
      Call: (...all) => replies.call(...all),
      ListSteps: (request, deadline, caller) => listSteps({ context, followers }, request, deadline, caller),
      GetTrend: (request, _deadline, { identity }) => trends.trend(request, identity),
      GetOverview: async (request, _deadline, { identity }) => ({
        overview: await overviews.overview(request, identity),
      }),
    },
    streams: {
      Fetch: (request, signal, room, caller) =>
        serveFetch({ context, followers, request, signal, room, charge: (bytes) => caller.fetch(bytes) }),
      AwaitReplies: (...all) => replies.awaitReplies(...all),
      ListRoutes: (request, signal) => listRoutes(context, request, signal),
      ListParkedGroups: (request, signal) => parkedGroups(context, request, signal, pageDeadline),
      WatchOverview: (_request, signal, _room, { identity }) => overviews.watch(identity, signal),
    },
  };
}

/** A shared report from before the call would show no leader for the partitions that it adds. */
function renewingForNewShards<Request, Response>(
  { state }: ApiContext,
  overviews: OverviewService,
  answer: Answer<Request, Response>,
): Answer<Request, Response> {
  return async (request, deadline, ...rest) => {
    const { nextShard } = state;
    const response = await answer(request, deadline, ...rest);
    if (state.nextShard > nextShard) await overviews.renew(deadline);
    return response;
  };
}

function bind<Name extends keyof SmallCalls>(context: ApiContext, handlers: Handlers<Name>): Answers<Name> {
  const answers = {} as { -readonly [Call in Name]: Answers<Name>[Call] };
  for (const name of Object.keys(handlers) as Name[]) {
    answers[name] = (request, deadline, caller, controls = {}) => {
      const answer = (own: ApiContext) => handlers[name](own, request, deadline, caller);
      const { ifLate } = CALL_TABLE[name];
      if (ifLate === 'asks-client') return runAction(context, controls, deadline, answer);
      if (ifLate === 'asks-client-once') return runRecovery(context, controls, deadline, answer);
      return answer(context);
    };
  }
  return answers;
}

/** The unary calls that keep no state of their own. */
const HANDLERS: Handlers<
  Exclude<keyof SmallCalls, keyof BackupAnswers | 'GetOverview' | 'GetTrend' | 'Call' | 'ListSteps'>
> = {
  // The service Broker.
  ...CAPABILITY_HANDLERS,
  ...TOPIC_DECLARATION_HANDLERS,
  ...TOPIC_HANDLERS,
  ...TOPIC_DELETION_HANDLERS,
  ...DESCRIBE_HANDLERS,
  ...MOVE_HANDLERS,
  ...TIMER_HANDLERS,
  SearchGroups: searchGroups,
  CancelTimer: cancelTimer,
  DeleteGroup: deleteGroup,
  DiscardDamagedGroups: discardDamagedGroups,
  InitProducer: async ({ admin, state }, _request, deadline) => ({
    producerId: await admin.producerId(deadline),
    epoch: FIRST_EPOCH,
    featureLevel: state.featureLevel,
  }),
  OpenWriter: openWriter,
  ListOperations: async ({ operations }) => ({ operations: operations.list() }),

  // The service Subscriptions.
  ...SUBSCRIPTION_DECLARATION_HANDLERS,
  ...SUBSCRIPTION_HANDLERS,
  ...GROUP_HANDLERS,
  CancelMessages: cancelMessages,

  // The service Desk.
  ...REPAIR_HANDLERS,
  ListRepairs: async ({ state }, _request, _deadline, { identity }) => ({
    repairs: listRepairs(state).filter(({ topic }) => maySee(identity, topic)),
  }),
  FindOffset: async ({ administration, state }, { topic, partition, timeMs }, deadline) => {
    const { shard } = requirePartition(requireTopic(state, topic), partition);
    return { offset: await administration.at(shard).offsetAt(timeMs, deadline) };
  },
  PreviewRetention: previewRetention,

  // The service Nodes.
  ListNodes: ({ nodes }) => nodes.list(),
  AddNode: ({ nodes }, request, deadline) => nodes.add(request, deadline).then(() => ({})),
  DrainNode: ({ nodes }, { id, cancel }, deadline) =>
    nodes.setState(id, cancel ? 'active' : 'draining', deadline).then(() => ({})),
  RemoveNode: ({ nodes }, { id }, deadline) => nodes.setState(id, 'leaving', deadline).then(() => ({})),
  FinishUpgrade: finishUpgrade,
  RecoverCluster: ({ nodes }, request, deadline) => nodes.recover(request, deadline),

  // The service BackupWatch.
  ...BACKUP_WATCH_HANDLERS,

  // The service OutboxWatch.
  ...OUTBOX_WATCH_HANDLERS,

  // The service Access.
  CreateIdentity: ({ access }, request, deadline) => access.create(request, deadline).then(() => ({})),
  RevokeIdentity: ({ access }, { name }, deadline) => access.revoke(name, deadline).then(() => ({})),
  ListIdentities: async ({ access }) => ({
    identities: access
      .identities()
      .map(({ tokenHash, ...identity }) => ({ ...identity, certificate: tokenHash === '' }))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
  }),
  DescribeCaller: async (_context, _request, _deadline, { identity: { name, grants } }) => ({ name, grants }),
  ListAuditEvents: async ({ access }, { limit, who, withoutActions, withoutRefusals }) => ({
    events: access
      .auditEvents()
      .filter(
        (event) => (who === '' || event.who === who) && !(event.refused ? withoutRefusals : withoutActions),
      )
      .reverse()
      .sort((a, b) => b.timeMs - a.timeMs)
      .slice(0, limit || EVENTS_DEFAULT),
  }),
};
