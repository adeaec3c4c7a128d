import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { AccessAdmin } from './access-admin.ts';
import { Admin } from './admin.ts';
import { NodeAdmin } from './node-admin.ts';
import { RepairDesk } from './repair-desk.ts';
import { SubscriptionAdmin } from './subscription-admin.ts';

/**
 * The administrative calls, by what they act on. They retry until their deadline, and throw a
 * `SeriatimError`.
 */
export type ClusterAdmin = {
  readonly [Subject in keyof typeof CALLS]: Methods<(typeof CALLS)[Subject]>;
};

/** Each call of `cluster.admin`, with the class and the method that implement and document it. */
const CALLS = {
  topics: {
    create: ['Admin', 'createTopic'],
    get: ['Admin', 'describeTopic'],
    list: ['Admin', 'listTopics'],
    alter: ['Admin', 'alterTopic'],
    delete: ['Admin', 'deleteTopic'],
    traffic: ['Admin', 'describeTraffic'],
    previewRetention: ['RepairDesk', 'previewRetention'],
  },
  subscriptions: {
    create: ['SubscriptionAdmin', 'create'],
    get: ['SubscriptionAdmin', 'describe'],
    list: ['SubscriptionAdmin', 'list'],
    alter: ['SubscriptionAdmin', 'alter'],
    delete: ['SubscriptionAdmin', 'delete'],
    reset: ['SubscriptionAdmin', 'reset'],
    pause: ['SubscriptionAdmin', 'pause'],
    resume: ['SubscriptionAdmin', 'resume'],
    listActions: ['SubscriptionAdmin', 'actions'],
    state: ['SubscriptionAdmin', 'state'],
    setState: ['SubscriptionAdmin', 'setState'],
  },
  /** The groups of one subscription. */
  groups: {
    get: ['SubscriptionAdmin', 'explainGroup'],
    listParked: ['SubscriptionAdmin', 'parkedGroups'],
    resolve: ['SubscriptionAdmin', 'resolveGroup'],
    rewind: ['SubscriptionAdmin', 'rewindGroup'],
  },
  /** Which partition has which group. */
  routes: {
    get: ['Admin', 'getRoute'],
    list: ['Admin', 'listRoutes'],
    move: ['Admin', 'moveGroups'],
    pin: ['Admin', 'pinGroup'],
  },
  timers: { list: ['Admin', 'listTimers'], cancel: ['Admin', 'cancelTimer'] },
  /** A repair resolves the parked groups of one cause. */
  repairs: {
    create: ['RepairDesk', 'start'],
    list: ['RepairDesk', 'repairs'],
    alter: ['RepairDesk', 'control'],
  },
  nodes: {
    list: ['NodeAdmin', 'listNodes'],
    add: ['NodeAdmin', 'addNode'],
    remove: ['NodeAdmin', 'removeNode'],
    drain: ['NodeAdmin', 'drainNode'],
    cancelDrain: ['NodeAdmin', 'cancelDrain'],
  },
  identities: {
    create: ['AccessAdmin', 'createToken'],
    createForCertificate: ['AccessAdmin', 'allowCertificate'],
    list: ['AccessAdmin', 'list'],
    delete: ['AccessAdmin', 'revoke'],
    caller: ['AccessAdmin', 'caller'],
  },
  audit: { list: ['AccessAdmin', 'audit'] },
  operations: { list: ['Admin', 'listOperations'] },
  cluster: {
    get: ['Admin', 'describeCluster'],
    overview: ['RepairDesk', 'overview'],
    capabilities: ['Admin', 'capabilities'],
    supports: ['Admin', 'supports'],
    finishUpgrade: ['NodeAdmin', 'finishUpgrade'],
    recover: ['NodeAdmin', 'recover'],
  },
} as const;

interface Clients {
  readonly Admin: Admin;
  readonly AccessAdmin: AccessAdmin;
  readonly NodeAdmin: NodeAdmin;
  readonly RepairDesk: RepairDesk;
  readonly SubscriptionAdmin: SubscriptionAdmin;
}

type Methods<Calls> = {
  readonly [Verb in keyof Calls]: Calls[Verb] extends readonly [
    infer Client extends keyof Clients,
    infer Name,
  ]
    ? Clients[Client][Name & keyof Clients[Client]]
    : never;
};

/** Binds the calls to a cluster, so that they also work when a caller destructures them. */
export function clusterAdmin(cluster: ClusterConnection): ClusterAdmin {
  const clients: Clients = {
    Admin: new Admin({ cluster }),
    AccessAdmin: new AccessAdmin({ cluster }),
    NodeAdmin: new NodeAdmin({ cluster }),
    RepairDesk: new RepairDesk({ cluster }),
    SubscriptionAdmin: new SubscriptionAdmin({ cluster }),
  };
  const bound = (calls: Record<string, readonly [keyof Clients, string]>): object =>
    mapValues(calls, ([client, method]) => Reflect.get(clients[client], method).bind(clients[client]));
  return mapValues(CALLS, bound) as ClusterAdmin;
}

function mapValues<Value>(values: Record<string, Value>, change: (value: Value) => unknown): object {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, change(value)]));
}
