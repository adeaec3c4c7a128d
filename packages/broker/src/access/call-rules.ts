import type { CreateSubscriptionRequest, MethodName, Methods } from '@seriatim/protocol';
import { type Need, RIGHTS, type Right } from '@seriatim/protocol/grants';
import type { MetaView } from '../contracts/cluster.ts';

/** Who may make a call. */
export interface CallRule<Request> {
  /** The caller must meet all of these. With none, valid credentials are enough. */
  readonly needs: (request: Request, view: MetaView) => readonly Need[];
  /** True for an administrative action, which the audit log records. */
  readonly audited: boolean;
}

interface OnTopic {
  readonly topic: string;
}

/** Requests that stay bytes are checked as soon as their topic has been read. */
type RequestOf<Name extends MethodName> = Parameters<Methods[Name]['requestSerialize']>[0] extends Buffer
  ? OnTopic
  : Parameters<Methods[Name]['requestSerialize']>[0];

const call = <Request>(needs: CallRule<Request>['needs']): CallRule<Request> => ({ needs, audited: false });
const action = <Request>(needs: CallRule<Request>['needs']): CallRule<Request> => ({ needs, audited: true });

const need = (topic: string | null, ...rights: readonly Right[]): Need[] => [{ rights, topic }];
const onTopic =
  (...rights: readonly Right[]) =>
  ({ topic }: OnTopic) =>
    need(topic, ...rights);
const onNamedTopic =
  (...rights: readonly Right[]) =>
  ({ name }: { readonly name: string }) =>
    need(name, ...rights);
const nothing = (): Need[] => [];
const clusterAdmin = (): Need[] => need('*', 'admin');

/** The broker writes to the dead-letter topic and to the targets of emits for the caller. */
function subscriptionAdmin(request: CreateSubscriptionRequest | null): Need[] {
  const { topic = '', deadLetterTopic = '', emitsTo = [] } = request ?? {};
  const targets = deadLetterTopic === '' ? emitsTo : [deadLetterTopic, ...emitsTo];
  return [...need(topic, 'admin'), ...targets.flatMap((target) => need(target, 'produce'))];
}

/** The rule of each call. A call without a rule does not compile. */
export const CALL_RULES: { readonly [Name in MethodName]: CallRule<RequestOf<Name>> } = {
  GetCapabilities: call(nothing),
  // Listings leave out the topics on which the caller has no right.
  DescribeCluster: call(nothing),
  ListTopics: call(nothing),
  CreateTopic: action(onNamedTopic('admin')),
  DescribeTopic: call(onNamedTopic(...RIGHTS)),
  AlterTopic: action(onNamedTopic('admin')),
  DeleteTopic: action(onNamedTopic('admin')),
  DiscardEmits: action(onNamedTopic('admin')),
  InitProducer: call(() => need(null, 'produce')),
  // Opening a name fences its producer in all topics. So a name belongs to its first topic.
  OpenWriter: call(({ topic, producerName }, view) => [
    ...need(topic, 'produce'),
    ...need(view.writer(producerName)?.topic ?? topic, 'produce'),
  ]),
  OrderedProduce: call(onTopic('produce')),
  OrderedProduceStream: call(onTopic('produce')),
  Produce: call(onTopic('produce')),
  Fetch: call(onTopic('read')),
  GetRoute: call(onTopic(...RIGHTS)),
  ListRoutes: call(onTopic('consume', 'resolve')),
  MoveGroups: action(onTopic('admin')),
  PinGroup: action(onTopic('admin')),
  DeleteGroup: action(onTopic('admin')),
  DiscardDamagedGroups: action(onTopic('admin')),
  DescribeTraffic: call(onTopic('admin')),
  ListOperations: call(clusterAdmin),
  ListTimers: call(onTopic('consume', 'resolve')),
  // These become messages of the topic, so they need the same right as Fetch.
  GetTimerMessages: call(onTopic('read')),
  CancelTimer: action(onTopic('produce', 'resolve')),

  Consume: call(onTopic('consume')),
  Work: call(onTopic('consume')),
  CreateSubscription: action(subscriptionAdmin),
  AlterSubscription: action(({ subscription }) => subscriptionAdmin(subscription)),
  ListSubscriptions: call(({ topic }) => (topic === '' ? [] : need(topic, ...RIGHTS))),
  DescribeSubscription: call(onTopic('consume', 'resolve')),
  DeleteSubscription: action(onTopic('admin')),
  ResetSubscription: action(onTopic('admin')),
  PauseSubscription: action(onTopic('admin')),
  ResumeSubscription: action(onTopic('admin')),
  RewindGroup: action(onTopic('admin')),
  ExplainGroup: call(onTopic('consume', 'resolve')),
  ListParkedGroups: call(onTopic('consume', 'resolve')),
  ListWaitingGroups: call(onTopic('consume', 'resolve')),
  ResolveGroup: action(onTopic('resolve')),
  DiscardSends: action(onTopic('resolve')),
  GetState: call(onTopic('read', 'resolve')),
  ListStates: call(onTopic('read', 'resolve')),
  Call: call(({ topic }) => [...need(topic, 'produce'), ...need(topic, 'read')]),
  AwaitReplies: call(onTopic('read')),
  AwaitRepliesStream: call(onTopic('read')),
  SetState: action(onTopic('resolve')),
  ListSubscriptionActions: call(onTopic('consume', 'resolve')),

  GetOverview: call(({ topic }) => (topic === '' ? [] : need(topic, 'consume', 'resolve'))),
  WatchOverview: call(nothing),
  StartRepair: action(onTopic('resolve')),
  ControlRepair: action(onTopic('resolve')),
  ListRepairs: call(nothing),
  FindOffset: call(onTopic('read')),
  PreviewRetention: call(onTopic('admin')),
  // It shows data, and also the actions of operators.
  ListSteps: call(({ topic }) => [...need(topic, 'read'), ...need(topic, 'consume', 'resolve')]),

  ListNodes: call(clusterAdmin),
  AddNode: action(clusterAdmin),
  DrainNode: action(clusterAdmin),
  RemoveNode: action(clusterAdmin),
  FinishUpgrade: action(clusterAdmin),
  RecoverCluster: action(clusterAdmin),

  CreateIdentity: action(clusterAdmin),
  ListIdentities: call(clusterAdmin),
  RevokeIdentity: action(clusterAdmin),
  DescribeCaller: call(nothing),
  ListAuditEvents: call(clusterAdmin),

  TakeCut: action(clusterAdmin),
  ReadShardLog: call(clusterAdmin),
  ReadShardImage: call(clusterAdmin),
};
