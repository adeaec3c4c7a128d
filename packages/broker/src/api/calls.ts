/** Which function answers which RPC, except the RPCs whose messages stay bytes. */

import type { MethodDefinition } from '@grpc/grpc-js';
import {
  type AccessMethod,
  type BrokerMethod,
  type DeskMethod,
  type Methods,
  type NodesMethod,
  REQUEST_TYPES,
  type SmallCalls,
  type SubscriptionsMethod,
} from '@seriatim/protocol';
import type { Caller } from '../access/caller.ts';
import type { BackupAnswers } from '../backup/service.ts';
import { serveLeader } from '../partition-calls/leader-call.ts';
import { VERSION } from '../runtime/version.ts';
import { describeCluster, describeTopic, getRoute, listRoutes, topicInfo } from './admin/describe.ts';
import { GroupCalls } from './admin/groups.ts';
import { describeTraffic, moveGroups, pinGroup } from './admin/operations.ts';
import { maySee, OverviewService } from './admin/overview-service.ts';
import { controlRepair, listRepairs, startRepair } from './admin/repairs.ts';
import { previewRetention, RETENTION_PREVIEW } from './admin/retention-preview.ts';
import { SubscriptionCalls } from './admin/subscriptions.ts';
import { alterTopic, createTopic } from './admin/topics.ts';
import type { ApiContext } from './context.ts';
import { serveFetch } from './fetch/group-fetch.ts';
import { requirePartition, requireTopic } from './look-up.ts';
import { openWriter } from './produce/open-writer.ts';

/** Audit events in an answer if the request names no limit. */
const EVENTS_DEFAULT = 100;
/** First epoch of a producer id. */
const FIRST_EPOCH = 1;
/** What one step of a stream may take. */
export const STEP_MILLISECONDS = 30_000;

/** How calls are answered by `deadline`, monotonic milliseconds. */
export type Answers<Name extends keyof SmallCalls = keyof SmallCalls> = {
  readonly [Call in Name]: (
    request: SmallCalls[Call][0],
    deadline: number,
    caller: Caller,
  ) => Promise<SmallCalls[Call][1]>;
};

/** Yields the responses of a stream; each should have about `responseBytesMax()` bytes at most. */
type OpenStream<Request, Response> = (
  request: Request,
  signal: AbortSignal,
  responseBytesMax: () => number,
  caller: Caller,
) => AsyncGenerator<Response>;
type Stream<Method> =
  Method extends MethodDefinition<infer Request, infer Response> ? OpenStream<Request, Response> : never;

/** The calls with one request and many responses. */
export type StreamName = 'Fetch' | 'ListRoutes' | 'ListParkedGroups' | 'WatchOverview';
export type Streams = { readonly [Name in StreamName]: Stream<Methods[Name]> };

/** The functions that answer the unary calls, and those that open the streams. */
export function callsOf(context: ApiContext, backup: BackupAnswers): { answers: Answers; streams: Streams } {
  const overviews = new OverviewService(context);
  serveLeader(context, RETENTION_PREVIEW);
  const groups = new GroupCalls(context);
  const stepDeadline = (): number => context.clock.now() + STEP_MILLISECONDS;
  return {
    answers: {
      ...backup,
      ...brokerAnswers(context),
      ...subscriptionAnswers(new SubscriptionCalls(context), groups),
      ...accessAnswers(context),
      ...deskAnswers(context, overviews),
      ...nodeAnswers(context),
    },
    streams: {
      Fetch: (request, signal, responseBytesMax) => serveFetch(context, request, signal, responseBytesMax),
      ListRoutes: (request, signal) => listRoutes(context, request, signal),
      ListParkedGroups: (request, signal) => groups.parked(request, signal, stepDeadline),
      WatchOverview: (_request, signal, _bytes, { identity }) => overviews.watch(identity, signal),
    },
  };
}

/** Unary calls of the service Broker. */
const brokerAnswers = (context: ApiContext): Answers<BrokerMethod & keyof SmallCalls> => ({
  GetCapabilities: async () => {
    const { messageBytesMax, requestBytesMax, requestMessagesMax, groupBytesMax } = context.limits;
    const limits = { messageBytesMax, requestBytesMax, requestMessagesMax, groupBytesMax };
    const { featureLevel } = context.view;
    return { requestTypes: Object.values(REQUEST_TYPES), version: VERSION, featureLevel, ...limits };
  },
  DescribeCluster: async (request, _deadline, caller) => {
    const cluster = await describeCluster(context, request.nodesOnly);
    return { ...cluster, partitions: cluster.partitions.filter(({ topic }) => caller.sees(topic)) };
  },
  CreateTopic: (request, deadline) => createTopic(context, request, deadline),
  ListTopics: async (_request, _deadline, caller) => ({
    topics: context.view
      .topics()
      .filter(({ name }) => caller.sees(name))
      .map(topicInfo),
  }),
  DescribeTopic: ({ name }) => describeTopic(context, name),
  AlterTopic: (request, deadline) => alterTopic(context, request, deadline),
  DeleteTopic: ({ name }, deadline) => context.admin.deleteTopic(name, deadline).then(() => ({})),
  InitProducer: async (_request, deadline) => ({
    producerId: await context.admin.producerId(deadline),
    epoch: FIRST_EPOCH,
  }),
  OpenWriter: (request, deadline) => openWriter(context, request, deadline),
  GetRoute: (request) => getRoute(context, request),
  MoveGroups: (request, deadline) => moveGroups(context, request, deadline),
  PinGroup: (request, deadline) => pinGroup(context, request, deadline),
  DescribeTraffic: (request, deadline) => describeTraffic(context, request, deadline),
  // This node may be a moment behind the meta leader.
  ListOperations: async () => ({ operations: context.operations.list() }),
});

/** Unary calls of the service Subscriptions. */
const subscriptionAnswers = (
  subscriptions: SubscriptionCalls,
  groups: GroupCalls,
): Answers<SubscriptionsMethod & keyof SmallCalls> => ({
  CreateSubscription: (request, deadline) => subscriptions.create(request, deadline),
  AlterSubscription: (request, deadline) => subscriptions.alter(request, deadline),
  ListSubscriptions: async (request, _deadline, caller) => ({
    subscriptions: (await subscriptions.list(request)).subscriptions.filter(({ topic }) =>
      caller.sees(topic),
    ),
  }),
  DescribeSubscription: (request, deadline) => subscriptions.describe(request, deadline),
  DeleteSubscription: (request, deadline) => subscriptions.delete(request, deadline),
  ResetSubscription: (request, deadline) => subscriptions.reset(request, deadline),
  PauseSubscription: (request, deadline) =>
    (request.group === '' ? subscriptions : groups).pause(request, true, deadline),
  ResumeSubscription: (request, deadline) =>
    (request.group === '' ? subscriptions : groups).pause(request, false, deadline),
  RewindGroup: (request, deadline) => groups.rewind(request, deadline),
  ExplainGroup: (request, deadline) => groups.explain(request, deadline),
  ResolveGroup: (request, deadline) => groups.resolve(request, deadline),
  ListSubscriptionActions: (request, deadline) => subscriptions.actions(request, deadline),
});

/** Unary calls of the service Desk. */
const deskAnswers = (
  context: ApiContext,
  overviews: OverviewService,
): Answers<DeskMethod & keyof SmallCalls> => ({
  GetOverview: async (request, _deadline, { identity }) => ({
    overview: await overviews.overview(request, identity),
  }),
  StartRepair: async (request, deadline) => ({ repair: await startRepair(context, request, deadline) }),
  ControlRepair: (request, deadline) => controlRepair(context, request, deadline).then(() => ({})),
  ListRepairs: async (_request, _deadline, { identity }) => ({
    repairs: listRepairs(context.state).filter(({ topic }) => maySee(identity, topic)),
  }),
  FindOffset: async ({ topic, partition, timeMs }, deadline) => {
    const { shard } = requirePartition(requireTopic(context.view, topic), partition);
    return { offset: await context.administration.at(shard).offsetAt(timeMs, deadline) };
  },
  PreviewRetention: (request, deadline) => previewRetention(context, request, deadline),
});

/** Calls of the service Nodes. */
const nodeAnswers = ({ nodes }: ApiContext): Answers<NodesMethod> => ({
  ListNodes: () => nodes.list(),
  AddNode: (request, deadline) => nodes.add(request, deadline).then(() => ({})),
  DrainNode: ({ id, cancel }, deadline) =>
    nodes.setState(id, cancel ? 'active' : 'draining', deadline).then(() => ({})),
  RemoveNode: ({ id }, deadline) => nodes.setState(id, 'leaving', deadline).then(() => ({})),
  FinishUpgrade: async (_request, deadline) => ({ featureLevel: await nodes.finishUpgrade(deadline) }),
  RecoverCluster: (request, deadline) => nodes.recover(request, deadline),
});

/** Calls of the service Access. */
const accessAnswers = ({ access }: ApiContext): Answers<AccessMethod> => ({
  CreateIdentity: (request, deadline) => access.create(request, deadline).then(() => ({})),
  RevokeIdentity: ({ name }, deadline) => access.revoke(name, deadline).then(() => ({})),
  ListIdentities: async () => ({
    identities: access
      .identities()
      .map(({ tokenHash, ...identity }) => ({ ...identity, certificate: tokenHash === '' }))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
  }),
  DescribeCaller: async (_request, _deadline, { identity: { name, grants } }) => ({ name, grants }),
  ListAuditEvents: async ({ limit, who, withoutActions, withoutRefusals }) => ({
    events: access
      .auditEvents()
      .filter(
        (event) => (who === '' || event.who === who) && !(event.refused ? withoutRefusals : withoutActions),
      )
      .reverse()
      .sort((a, b) => b.timeMs - a.timeMs)
      .slice(0, limit || EVENTS_DEFAULT),
  }),
});
