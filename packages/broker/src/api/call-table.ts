import type { WorkKind } from '@seriatim/multiraft';
import {
  type CreateSubscriptionRequest,
  type MethodName,
  type Methods,
  REQUEST_TYPES,
} from '@seriatim/protocol';
import { type Need, RIGHTS, type Right } from '@seriatim/protocol/grants';
import type { MetaView } from '../contracts/cluster.ts';
import {
  BACKUP_WATCH_LEVEL,
  DELETE_GROUP_LEVEL,
  LASTING_SLEEP_LEVEL,
  RELAY_LEVEL,
  REPLIES_LEVEL,
  STEP_LIST_LEVEL,
  STEPS_LEVEL,
  STUCK_SENDS_LEVEL,
  TIMER_MESSAGES_LEVEL,
  TIMERS_LEVEL,
  WAITING_GROUPS_LEVEL,
} from '../meta/model.ts';

/** How the node treats a call. */
export interface CallRule<Request> {
  /** The caller must meet all of these. With none, valid credentials are enough. */
  readonly needs: (request: Request, view: MetaView) => readonly Need[];
  /** True for an administrative action, which the audit log records. */
  readonly audited: boolean;
  /** GetCapabilities lists the call from this feature level on. */
  readonly level: number;
  /**
   * What the node learns from the meta leader first, if there is one:
   * - `level`: the call answers otherwise below this program's feature level;
   * - `list`: all of the meta state, because an old list would hide what was just created.
   */
  readonly freshness: 'none' | 'level' | 'list';
  readonly work: WorkKind;
  /** A node that shuts down refuses this unary call, as it refuses sends and new streams. */
  readonly needsOpenNode: boolean;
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

const USUAL = { audited: false, level: 0, freshness: 'none', work: 'admin', needsOpenNode: false } as const;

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
  GetCapabilities: harmless(nothing, { freshness: 'level', work: 'requests' }),
  // Listings leave out the topics on which the caller has no right.
  DescribeCluster: harmless(nothing, { work: 'requests' }),
  ListTopics: harmless(nothing, { freshness: 'list' }),
  CreateTopic: action(onNamedTopic('admin'), { freshness: 'level', needsOpenNode: true }),
  // `ensure` needs `admin` only when it finds something to change. Its handler checks that.
  DeclareTopic: action(
    ({ topic, ensure }) => need(topic?.name ?? '', ...(ensure ? RIGHTS : ['admin' as const])),
    { needsOpenNode: true },
  ),
  DescribeTopic: harmless(onNamedTopic(...RIGHTS)),
  AlterTopic: action(onNamedTopic('admin'), { freshness: 'level', needsOpenNode: true }),
  DeleteTopic: action(onNamedTopic('admin'), { freshness: 'level', needsOpenNode: true }),
  DiscardEmits: action(onNamedTopic('admin'), { level: STUCK_SENDS_LEVEL, needsOpenNode: true }),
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
  MoveGroups: action(onTopic('admin'), { needsOpenNode: true }),
  PinGroup: action(onTopic('admin'), { needsOpenNode: true }),
  DeleteGroup: action(onTopic('admin'), { level: DELETE_GROUP_LEVEL }),
  DiscardDamagedGroups: action(onTopic('admin'), { level: LASTING_SLEEP_LEVEL }),
  DescribeTraffic: harmless(onTopic('admin')),
  ListOperations: harmless(clusterAdmin, { freshness: 'list' }),
  ListTimers: harmless(onTopic('consume', 'resolve'), { level: TIMERS_LEVEL }),
  // These become messages of the topic, so they need the same right as Fetch.
  GetTimerMessages: harmless(onTopic('read'), { level: TIMER_MESSAGES_LEVEL }),
  CancelTimer: action(onTopic('produce', 'resolve'), { level: TIMERS_LEVEL }),

  Consume: withEpoch(onTopic('consume')),
  Work: withEpoch(onTopic('consume'), { level: RELAY_LEVEL }),
  CreateSubscription: action(subscriptionAdmin, { freshness: 'level' }),
  DeclareSubscription: action(({ subscription, ensure }) =>
    ensure ? need(subscription?.topic ?? '', ...RIGHTS) : subscriptionAdmin(subscription),
  ),
  AlterSubscription: action(({ subscription }) => subscriptionAdmin(subscription)),
  ListSubscriptions: harmless(({ topic }) => (topic === '' ? [] : need(topic, ...RIGHTS)), {
    freshness: 'list',
  }),
  DescribeSubscription: harmless(onTopic('consume', 'resolve')),
  DeleteSubscription: action(onTopic('admin')),
  ResetSubscription: action(onTopic('admin')),
  PauseSubscription: action(onTopic('admin'), { freshness: 'level' }),
  ResumeSubscription: action(onTopic('admin')),
  RewindGroup: action(onTopic('admin')),
  ExplainGroup: harmless(onTopic('consume', 'resolve')),
  ListParkedGroups: harmless(onTopic('consume', 'resolve')),
  ListWaitingGroups: harmless(onTopic('consume', 'resolve'), { level: WAITING_GROUPS_LEVEL }),
  ResolveGroup: action(onTopic('resolve'), { freshness: 'level' }),
  DiscardSends: action(onTopic('resolve'), { level: WAITING_GROUPS_LEVEL }),
  GetState: harmless(onTopic('read', 'resolve'), { level: STEPS_LEVEL, work: 'requests' }),
  ListStates: harmless(onTopic('read', 'resolve'), { level: WAITING_GROUPS_LEVEL }),
  Call: send(({ topic }) => [...need(topic, 'produce'), ...need(topic, 'read')], { level: REPLIES_LEVEL }),
  AwaitReplies: harmless(onTopic('read'), { level: REPLIES_LEVEL, work: 'requests' }),
  AwaitRepliesStream: harmless(onTopic('read'), { level: REPLIES_LEVEL, work: 'requests' }),
  SetState: action(onTopic('resolve'), { level: STEPS_LEVEL, freshness: 'level' }),
  ListSubscriptionActions: harmless(onTopic('consume', 'resolve')),

  GetOverview: harmless(({ topic }) => (topic === '' ? [] : need(topic, 'consume', 'resolve'))),
  GetTrend: harmless(({ topic }) => (topic === '' ? [] : need(topic, 'consume', 'resolve'))),
  WatchOverview: harmless(nothing),
  StartRepair: action(onTopic('resolve')),
  ControlRepair: action(onTopic('resolve')),
  ListRepairs: harmless(nothing, { freshness: 'list' }),
  FindOffset: harmless(onTopic('read')),
  PreviewRetention: harmless(onTopic('admin')),
  // It shows data, and also the actions of operators.
  ListSteps: harmless(({ topic }) => [...need(topic, 'read'), ...need(topic, 'consume', 'resolve')], {
    level: STEP_LIST_LEVEL,
  }),

  ListNodes: harmless(clusterAdmin),
  AddNode: action(clusterAdmin),
  DrainNode: action(clusterAdmin),
  RemoveNode: action(clusterAdmin),
  FinishUpgrade: action(clusterAdmin),
  RecoverCluster: action(clusterAdmin, { ifLate: 'asks-client-once' }),

  CreateIdentity: action(clusterAdmin),
  ListIdentities: harmless(clusterAdmin, { freshness: 'list' }),
  RevokeIdentity: action(clusterAdmin),
  DescribeCaller: harmless(nothing),
  ListAuditEvents: harmless(clusterAdmin, { freshness: 'list' }),

  TakeCut: harmless(backupRight, { audited: true, work: 'backup' }),
  ReadShardLog: harmless(backupRight, { work: 'backup' }),
  ReadShardImage: harmless(backupRight, { work: 'backup' }),
  // The audit log has each run already, as TakeCut.
  ReportBackup: action(backupRight, { level: BACKUP_WATCH_LEVEL, audited: false }),
  ExpectBackups: action(clusterAdmin, { level: BACKUP_WATCH_LEVEL }),
};

const typeNameOf = (call: string): string => call.replace(/\B[A-Z]/g, '_$&').toUpperCase();

/** By the names of REQUEST_TYPES. A relay is a way to open a stream, so it has no row. */
const TYPE_LEVELS: ReadonlyMap<string, number> = new Map([
  ['RELAY', RELAY_LEVEL],
  ...Object.entries(CALL_TABLE).map(([call, { level }]) => [typeNameOf(call), level] as const),
]);

/** The request types that a node offers at a feature level. */
export const requestTypesAt = (featureLevel: number): number[] =>
  Object.entries(REQUEST_TYPES).flatMap(([name, type]) =>
    featureLevel >= (TYPE_LEVELS.get(name) ?? 0) ? type : [],
  );
