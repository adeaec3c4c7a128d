/** Which method of the front door answers which RPC, except those whose messages stay bytes. */

import type { MethodDefinition } from '@grpc/grpc-js';
import type {
  AccessMethod,
  BrokerMethod,
  DeskMethod,
  Methods,
  NodesMethod,
  SmallCalls,
  SubscriptionsMethod,
} from '@seriatim/protocol';
import type { Caller } from '../access/caller.ts';
import type { AccessAdmin } from '../access/identity.ts';
import type { BackupAnswers } from '../backup/service.ts';
import type { MetaNodeAdmin } from '../control/admin/nodes.ts';
import type { Desk } from './admin/overview-service.ts';
import type { FrontDoor } from './front-door.ts';

/** Audit events in an answer if the request names no limit. */
const EVENTS_DEFAULT = 100;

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

/** All unary calls. */
export const smallAnswers = (
  door: FrontDoor,
  access: AccessAdmin,
  desk: Desk,
  nodes: MetaNodeAdmin,
  backup: BackupAnswers,
): Answers => ({
  ...backup,
  ...brokerAnswers(door),
  ...subscriptionAnswers(door),
  ...accessAnswers(access),
  ...deskAnswers(desk),
  ...nodeAnswers(nodes),
});

/** All streaming calls. `deadline` gives the deadline of a step that begins now. */
export const smallStreams = (door: FrontDoor, desk: Desk, deadline: () => number): Streams => ({
  Fetch: (request, signal, responseBytesMax) => door.fetch(request, signal, responseBytesMax),
  ListRoutes: (request, signal) => door.listRoutes(request, signal),
  ListParkedGroups: (request, signal) => door.groups.parked(request, signal, deadline),
  WatchOverview: (_request, signal, _bytes, { identity }) => desk.watch(identity, signal),
});

/** Unary calls of the service Broker. */
const brokerAnswers = (door: FrontDoor): Answers<BrokerMethod & keyof SmallCalls> => ({
  GetCapabilities: () => door.capabilities(),
  DescribeCluster: async (request, _deadline, caller) => {
    const cluster = await door.describeCluster(request.nodesOnly);
    return { ...cluster, partitions: cluster.partitions.filter(({ topic }) => caller.sees(topic)) };
  },
  CreateTopic: (request, deadline) => door.createTopic(request, deadline),
  ListTopics: async (_request, _deadline, caller) => ({
    topics: (await door.listTopics()).topics.filter(({ name }) => caller.sees(name)),
  }),
  DescribeTopic: (request) => door.describeTopic(request),
  AlterTopic: (request, deadline) => door.alterTopic(request, deadline),
  DeleteTopic: ({ name }, deadline) => door.deleteTopic(name, deadline),
  InitProducer: (_request, deadline) => door.initProducer(deadline),
  OpenWriter: (request, deadline) => door.openWriter(request, deadline),
  GetRoute: (request) => door.getRoute(request),
  MoveGroups: (request, deadline) => door.moveGroups(request, deadline),
  PinGroup: (request, deadline) => door.pinGroup(request, deadline),
  DescribeTraffic: (request, deadline) => door.describeTraffic(request, deadline),
  ListOperations: () => door.listOperations(),
});

/** Unary calls of the service Subscriptions. */
const subscriptionAnswers = ({
  subscriptions,
  groups,
}: FrontDoor): Answers<SubscriptionsMethod & keyof SmallCalls> => ({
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
const deskAnswers = (desk: Desk): Answers<DeskMethod & keyof SmallCalls> => ({
  GetOverview: async (request, _deadline, { identity }) => ({
    overview: await desk.overview(request, identity),
  }),
  StartRepair: async (request, deadline) => ({ repair: await desk.startRepair(request, deadline) }),
  ControlRepair: (request, deadline) => desk.controlRepair(request, deadline).then(() => ({})),
  ListRepairs: async (_request, _deadline, { identity }) => ({ repairs: desk.repairs(identity) }),
  FindOffset: async (request, deadline) => ({ offset: await desk.findOffset(request, deadline) }),
  PreviewRetention: (request, deadline) => desk.previewRetention(request, deadline),
});

/** Calls of the service Nodes. */
const nodeAnswers = (nodes: MetaNodeAdmin): Answers<NodesMethod> => ({
  ListNodes: () => nodes.list(),
  AddNode: (request, deadline) => nodes.add(request, deadline).then(() => ({})),
  DrainNode: ({ id, cancel }, deadline) =>
    nodes.setState(id, cancel ? 'active' : 'draining', deadline).then(() => ({})),
  RemoveNode: ({ id }, deadline) => nodes.setState(id, 'leaving', deadline).then(() => ({})),
  FinishUpgrade: async (_request, deadline) => ({ featureLevel: await nodes.finishUpgrade(deadline) }),
  RecoverCluster: (request, deadline) => nodes.recover(request, deadline),
});

/** Calls of the service Access. */
const accessAnswers = (access: AccessAdmin): Answers<AccessMethod> => ({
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
