/** The deprecated administrative classes take the arguments of the calls that replace them. */
import { AccessAdmin, Admin, NodeAdmin, RepairDesk, SubscriptionAdmin } from '@seriatim/client';
import { none, owning, SUBJECTS, type Subject, sharing } from './public-calls.ts';

const CLASSES = { AccessAdmin, Admin, NodeAdmin, RepairDesk, SubscriptionAdmin };

/** For each method of each class, the subject and the call in `cluster.admin`. */
export const REPLACEMENTS = {
  Admin: {
    createTopic: ['topics', 'create'],
    describeTopic: ['topics', 'get'],
    listTopics: ['topics', 'list'],
    alterTopic: ['topics', 'alter'],
    deleteTopic: ['topics', 'delete'],
    describeTraffic: ['topics', 'traffic'],
    getRoute: ['routes', 'get'],
    listRoutes: ['routes', 'list'],
    moveGroups: ['routes', 'move'],
    pinGroup: ['routes', 'pin'],
    listTimers: ['timers', 'list'],
    cancelTimer: ['timers', 'cancel'],
    listOperations: ['operations', 'list'],
    describeCluster: ['cluster', 'get'],
    capabilities: ['cluster', 'capabilities'],
    supports: ['cluster', 'supports'],
  },
  RepairDesk: {
    previewRetention: ['topics', 'previewRetention'],
    start: ['repairs', 'create'],
    repairs: ['repairs', 'list'],
    control: ['repairs', 'alter'],
    overview: ['cluster', 'overview'],
  },
  SubscriptionAdmin: {
    create: ['subscriptions', 'create'],
    describe: ['subscriptions', 'get'],
    list: ['subscriptions', 'list'],
    alter: ['subscriptions', 'alter'],
    delete: ['subscriptions', 'delete'],
    reset: ['subscriptions', 'reset'],
    pause: ['subscriptions', 'pause'],
    resume: ['subscriptions', 'resume'],
    actions: ['subscriptions', 'listActions'],
    state: ['subscriptions', 'state'],
    setState: ['subscriptions', 'setState'],
    explainGroup: ['groups', 'get'],
    parkedGroups: ['groups', 'listParked'],
    resolveGroup: ['groups', 'resolve'],
    rewindGroup: ['groups', 'rewind'],
  },
  NodeAdmin: {
    listNodes: ['nodes', 'list'],
    addNode: ['nodes', 'add'],
    removeNode: ['nodes', 'remove'],
    drainNode: ['nodes', 'drain'],
    cancelDrain: ['nodes', 'cancelDrain'],
    finishUpgrade: ['cluster', 'finishUpgrade'],
    recover: ['cluster', 'recover'],
  },
  AccessAdmin: {
    createToken: ['identities', 'create'],
    allowCertificate: ['identities', 'createForCertificate'],
    list: ['identities', 'list'],
    revoke: ['identities', 'delete'],
    caller: ['identities', 'caller'],
    audit: ['audit', 'list'],
  },
} as const;

export const LEGACY_EXPORTS: Subject['calls'] = {
  Admin: owning,
  AccessAdmin: sharing,
  NodeAdmin: sharing,
  RepairDesk: sharing,
  SubscriptionAdmin: sharing,
};

export const LEGACY_SUBJECTS: Readonly<Record<string, Subject>> = Object.fromEntries(
  Object.entries(REPLACEMENTS).map(([name, methods]) => {
    const calls = Object.entries(methods).map(([method, [subject, call]]) => [
      method,
      SUBJECTS[`admin.${subject}`]?.calls[call],
    ]);
    const make: Subject['make'] = ({ cluster }) => new CLASSES[name as keyof typeof CLASSES]({ cluster });
    return [name, { make, calls: { ...Object.fromEntries(calls), close: none } }];
  }),
);
