/** The actions of a run with many groups. Most are those of the simulation of operations. */
import { ACTIONS, type Action } from '../operations/actions.ts';
import { FAULTS } from '../operations/faults.ts';
import { ORDERS } from '../operations/ledger.ts';
import type { Scene } from '../operations/scene.ts';
import { subscribeBriefly } from './brief-subscription.ts';
import { COUNTERS, type Counters } from './counters.ts';
import { handOver, lagMeta, slowAnswers } from './replica-faults.ts';
import { collect, VIEWS } from './views.ts';

type Table = Readonly<Record<string, Action>>;

export const CROWD_ACTIONS: Table = {
  ...borrow(
    ACTIONS,
    ['poison', 'explain', 'retry', 'skip', 'discard', 'rewind', 'getRoute', 'readGroup'],
    onSome,
  ),
  ...borrow(ACTIONS, ['reset', 'repair', 'retentionByAge']),
  send: onSome((scene, group) => scene.send(group, ['sound'])),
  move: (scene) => scene.clients.admin.routes.move(ORDERS, someGroups(scene), scene.random.below(2)),
  // In a nearly full topic, a second walk puts groups to sleep.
  limitGroups: ({ clients, groups, random }) =>
    clients.admin.topics.alter(ORDERS, { groupsMax: random.pick([0, groups.length]) }),
  look: (scene, group) => {
    for (const [name, view] of Object.entries(VIEWS))
      if (scene.random.chance(0.5))
        scene.begin(Promise.resolve(view(scene, group)).then(() => scene.count(name)));
  },
  subscribeBriefly,
  handOver,
  lagMeta,
  slowAnswers,
};

/** These stop much of the work for a while, so a run takes them less often. */
export const CROWD_FAULTS: Table = borrow(FAULTS, ['freeze', 'cutOff', 'kill', 'consumersAway']);

/** The actions that need the subscription with steps. */
export const counterActions = (counters: Counters): Table => ({
  readState: () => counters.read(),
  listStates: ({ clients }) => collect(clients.admin.subscriptions.listStates(ORDERS, COUNTERS)),
  listSteps: ({ clients }, group) => {
    const request = { topic: ORDERS, name: COUNTERS, group, firstSequence: 1, lastSequence: 20, cursor: '' };
    return clients.cluster.retrying('ListSteps', {}, ({ connection, timeoutMilliseconds }) =>
      connection.call('ListSteps', request, timeoutMilliseconds),
    );
  },
  resetSteps: ({ clients, random }) =>
    clients.admin.subscriptions.reset(ORDERS, COUNTERS, random.pick(['earliest', 'latest'] as const), {
      state: 'keep',
    }),
});

function borrow(table: Table, names: readonly string[], change = (action: Action): Action => action): Table {
  return Object.fromEntries(names.map((name) => [name, change(actionOf(table, name))]));
}

export function actionOf(table: Table, name: string): Action {
  const action = table[name];
  if (action === undefined) throw new Error(`"${name}" is none of ${Object.keys(table).join(', ')}`);
  return action;
}

/** Takes the action for several groups at the same time. */
function onSome(action: Action): Action {
  return (scene) => {
    for (const group of someGroups(scene)) scene.begin(Promise.resolve(action(scene, group)));
  };
}

function someGroups({ groups, random }: Scene): string[] {
  return random.shuffled(groups).slice(0, Math.ceil(groups.length * random.pick([0.1, 0.1, 0.4, 1])));
}
