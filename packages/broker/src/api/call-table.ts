import type { WorkKind } from '@seriatim/multiraft';
import type { CreateSubscriptionRequest, MethodName, Methods } from '@seriatim/protocol';
import { type Need, RIGHTS, type Right } from '@seriatim/protocol/grants';
import type { MetaView } from '../contracts/cluster.ts';

/** How the node treats a call. */
export interface CallRule<Request> {
  /** The caller must meet all of these. With none, valid credentials are enough. */
  readonly needs: (request: Request, view: MetaView) => readonly Need[];
  /** True for an administrative action, which the audit log records. */
  readonly audited: boolean;
  /** The node catches up first, because an old list would hide what was just created. */
  readonly isList: boolean;
  readonly work: WorkKind;
  /** A node that shuts down refuses this unary call, as it refuses sends and new streams. */
  readonly needsOpenNode: boolean;
  /** A node that waits at the gate answers this call, because an operator needs it there. */
  readonly passesGate: boolean;
  /**
   * What protects the call if it arrives after its client has given it up:
   * - `harmless`: it changes nothing that others rely on;
   * - `names-epoch`: it names an epoch or a lease, which the state machine checks;
   * - `asks-client`: the node confirms before each change that the client still waits;
   * - `asks-client-once`: it confirms that only at the start, because the call must run to its end;
   * - `asks-quiet-client`: the transport confirms that, unless it has just heard the client.
   *
   * With the last three, a repeat also fences the attempts that its client has given up.
   */
  readonly ifLate: 'harmless' | 'names-epoch' | 'asks-client' | 'asks-client-once' | 'asks-quiet-client';
}

interface OnTopic {
  readonly topic: string;
}

/** Requests that stay bytes are checked as soon as their topic has been read. */
type RequestOf<Name extends MethodName> = Parameters<Methods[Name]['requestSerialize']>[0] extends Buffer
  ? OnTopic
  : Parameters<Methods[Name]['requestSerialize']>[0];

type Traits = Omit<CallRule<never>, 'needs'>;

const USUAL = {
  audited: false,
  isList: false,
  work: 'admin',
  needsOpenNode: false,
  passesGate: false,
} as const;

const rowsWith =
  (shared: Partial<Traits> & Pick<Traits, 'ifLate'>) =>
  <Request>(needs: CallRule<Request>['needs'], own: Partial<Traits> = {}): CallRule<Request> => ({
    ...USUAL,
    ...shared,
    ...own,
    needs,
  });

const harmless = rowsWith({ ifLate: 'harmless' });
const withEpoch = rowsWith({ ifLate: 'names-epoch', work: 'requests' });
const send = rowsWith({ ifLate: 'asks-quiet-client', work: 'requests' });
const action = rowsWith({ ifLate: 'asks-client', audited: true });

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
const backupRight = (): Need[] => [{ rights: ['admin', 'backup'], topic: '*' }];

/** The broker writes to the dead-letter topic and to the targets of emits for the caller. */
export function subscriptionAdmin(request: Partial<CreateSubscriptionRequest> | null): Need[] {
  const { topic = '', deadLetterTopic = '', emitsTo = [] } = request ?? {};
  const targets = deadLetterTopic === '' ? emitsTo : [deadLetterTopic, ...emitsTo];
  return [...need(topic, 'admin'), ...targets.flatMap((target) => need(target, 'produce'))];
}

/** The rule of each call. A call without a rule does not compile. */
export const CALL_TABLE: { readonly [Name in MethodName]: CallRule<RequestOf<Name>> } = {
  GetCapabilities: harmless(nothing, { work: 'requests' }),
  // Listings leave out the topics on which the caller has no right.
  DescribeCluster: harmless(nothing, { work: 'requests', passesGate: true }),
  ListTopics: harmless(nothing, { isList: true }),
  CreateTopic: action(onNamedTopic('admin'), { needsOpenNode: true }),
  // `ensure` needs `admin` only when it finds something to change. Its handler checks that.
  DeclareTopic: action(
    ({ topic, ensure }) => need(topic?.name ?? '', ...(ensure ? RIGHTS : ['admin' as const])),
    { needsOpenNode: true },
  ),
  DescribeTopic: harmless(onNamedTopic(...RIGHTS), { passesGate: true }),
  AlterTopic: action(onNamedTopic('admin'), { needsOpenNode: true }),
  DeleteTopic: action(onNamedTopic('admin'), { needsOpenNode: true }),
  DiscardEmits: action(onNamedTopic('admin'), { needsOpenNode: true }),
  InitProducer: harmless(() => need(null, 'produce'), { work: 'requests', needsOpenNode: true }),
  // Opening a name fences its producer in all topics. So a name belongs to its first topic.
  OpenWriter: withEpoch(
    ({ topic, producerName }, view) => [
      ...need(topic, 'produce'),
      ...need(view.writer(producerName)?.topic ?? topic, 'produce'),
    ],
    { needsOpenNode: true },
  ),
  OrderedProduce: send(onTopic('produce')),
  OrderedProduceStream: send(onTopic('produce')),
  Produce: send(onTopic('produce')),
  Fetch: harmless(onTopic('read'), { work: 'requests' }),
  GetRoute: harmless(onTopic(...RIGHTS)),
  ListRoutes: harmless(onTopic('consume', 'resolve')),
  // It shows of each topic what GetRoute and ListRoutes would show.
  SearchGroups: harmless(({ topic }) => (topic === '' ? [] : need(topic, ...RIGHTS))),
  MoveGroups: action(onTopic('admin'), { needsOpenNode: true }),
  PinGroup: action(onTopic('admin'), { needsOpenNode: true }),
  DeleteGroup: action(onTopic('admin')),
  DiscardDamagedGroups: action(onTopic('admin')),
  DescribeTraffic: harmless(onTopic('admin')),
  ListOperations: harmless(clusterAdmin, { isList: true }),
  ListTimers: harmless(onTopic('consume', 'resolve')),
  // These become messages of the topic, so they need the same right as Fetch.
  GetTimerMessages: harmless(onTopic('read')),
  CancelTimer: action(onTopic('produce', 'resolve')),

  Consume: withEpoch(onTopic('consume')),
  Work: withEpoch(onTopic('consume')),
  CreateSubscription: action(subscriptionAdmin),
  DeclareSubscription: action(({ subscription, ensure }) =>
    ensure ? need(subscription?.topic ?? '', ...RIGHTS) : subscriptionAdmin(subscription),
  ),
  AlterSubscription: action(({ subscription }) => subscriptionAdmin(subscription)),
  ListSubscriptions: harmless(({ topic }) => (topic === '' ? [] : need(topic, ...RIGHTS)), {
    isList: true,
  }),
  DescribeSubscription: harmless(onTopic('consume', 'resolve')),
  DeleteSubscription: action(onTopic('admin')),
  ResetSubscription: action(onTopic('admin')),
  PauseSubscription: action(onTopic('admin')),
  ResumeSubscription: action(onTopic('admin')),
  RewindGroup: action(onTopic('admin')),
  ExplainGroup: harmless(({ topic, wholeHead }) => [
    ...need(topic, 'consume', 'resolve'),
    ...(wholeHead ? need(topic, 'read') : []),
  ]),
  ListParkedGroups: harmless(onTopic('consume', 'resolve')),
  ListWaitingGroups: harmless(onTopic('consume', 'resolve')),
  ResolveGroup: action(onTopic('resolve')),
  CancelMessages: action(onTopic('consume', 'resolve')),
  DiscardSends: action(onTopic('resolve')),
  GetState: harmless(onTopic('read', 'resolve'), { work: 'requests' }),
  ListStates: harmless(onTopic('read', 'resolve')),
  Call: send(({ topic }) => [...need(topic, 'produce'), ...need(topic, 'read')]),
  AwaitReplies: harmless(onTopic('read'), { work: 'requests' }),
  AwaitRepliesStream: harmless(onTopic('read'), { work: 'requests' }),
  SetState: action(onTopic('resolve')),
  MergeStates: harmless(() => need(null, 'consume', 'resolve'), { work: 'requests' }),
  ListSubscriptionActions: harmless(onTopic('consume', 'resolve')),

  GetOverview: harmless(({ topic }) => (topic === '' ? [] : need(topic, 'consume', 'resolve'))),
  GetTrend: harmless(({ topic }) => (topic === '' ? [] : need(topic, 'consume', 'resolve'))),
  WatchOverview: harmless(nothing),
  PreviewRepair: harmless(onTopic('consume', 'resolve')),
  StartRepair: action(onTopic('resolve')),
  ControlRepair: action(onTopic('resolve')),
  ListRepairs: harmless(nothing, { isList: true }),
  FindOffset: harmless(onTopic('read')),
  PreviewRetention: harmless(onTopic('admin')),
  // It shows data, and also the actions of operators.
  ListSteps: harmless(({ topic }) => [...need(topic, 'read'), ...need(topic, 'consume', 'resolve')]),

  ListNodes: harmless(clusterAdmin, { passesGate: true }),
  AddNode: action(clusterAdmin),
  DrainNode: action(clusterAdmin),
  RemoveNode: action(clusterAdmin),
  FinishUpgrade: action(clusterAdmin),
  RecoverCluster: action(clusterAdmin, { ifLate: 'asks-client-once', passesGate: true }),

  CreateIdentity: action(clusterAdmin),
  ListIdentities: harmless(clusterAdmin, { isList: true }),
  RevokeIdentity: action(clusterAdmin),
  DescribeCaller: harmless(nothing, { passesGate: true }),
  ListAuditEvents: harmless(clusterAdmin, { isList: true }),

  TakeCut: harmless(backupRight, { audited: true, work: 'backup' }),
  ReadShardLog: harmless(backupRight, { work: 'backup' }),
  ReadShardImage: harmless(backupRight, { work: 'backup' }),
  // The audit log has each run already, as TakeCut.
  ReportBackup: action(backupRight, { audited: false }),
  ExpectBackups: action(clusterAdmin),

  ReportOutbox: action(() => need(null, 'produce'), { audited: false }),
  ForgetOutbox: action(clusterAdmin),
};
