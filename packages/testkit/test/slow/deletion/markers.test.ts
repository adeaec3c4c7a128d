/** Puts a marker into each place that takes a customer's text, and deletes the customer. */
import { Cluster, Postpone, RejectMessage } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import type { CallReceipt } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import { clientPorts } from '../../../src/nodes/cut-transport.ts';
import { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { Random } from '../../../src/simulation/random.ts';
import { marker, READING_CALLS, type Sweep, sweep } from '../../deletion/sweep.ts';

const IDS = [1, 2, 3] as NodeId[];
const group = 'customer';
const contentPlaces = (of: string): string[] =>
  ['key', 'value', 'headername', 'header'].map((part) => of + part);
/** The right `read` shows these places. No call shows the marker of an id or a refused emit. */
const DATA = [
  ...['', 'timer', 'steptimer', 'ownemit'].flatMap(contentPlaces),
  'timername',
  'steptimername',
  'state',
  'correction',
  'reply',
];
/** Only a caller that may explain the group sees these. */
const EXPLAINED = [
  'parking',
  'retry',
  'postponement',
  'letter',
  'pause',
  'replacement',
  'replacewhy',
  'correctionwhy',
  'repairwhy',
];

function content(of: string) {
  const [key, value, name, header] = contentPlaces(of).map(marker);
  return { key, value, headers: [{ name, value: header }] };
}

const fail = (error: Error): never => {
  throw error;
};
/** For each subscription: its settings, and what its handler does with the marked message. */
const SUBSCRIPTIONS = {
  works: [
    { emitsTo: ['t'] },
    (step) => {
      step.set(marker('state'));
      step.reply(marker('reply'));
      step.setTimer(marker('steptimername'), { after: '9d', ...content('steptimer') });
      step.emit('t', { group, ...content('ownemit') });
    },
  ],
  emits: [
    { emitsTo: ['full'] },
    (step) => step.emit('full', { group: 'second', value: marker('refusedemit') }),
  ],
  parks: [{}, () => fail(new RejectMessage(marker('parking')))],
  retries: [{ retryFor: 'forever' }, () => fail(new Error(marker('retry')))],
  postpones: [{}, () => fail(new Postpone('1h', marker('postponement')))],
  letters: [
    { poisonPolicy: 'skip', deadLetterTopic: 'dead' },
    () => fail(new RejectMessage(marker('letter'))),
  ],
  paused: [{}, () => {}],
};

/** Three whole nodes in virtual time. */
class Scene {
  readonly world = new SimulatedCluster(new Random('markers'));
  readonly group = group;
  readonly subscriptions = Object.keys(SUBSCRIPTIONS);
  readonly receipts: CallReceipt[] = [];
  readonly cluster: Cluster;

  constructor() {
    for (const id of IDS) this.world.start(id, IDS);
    this.cluster = new Cluster({ ...clientPorts(this.world, IDS, new Random('client')), quiet: true });
  }

  async start(): Promise<void> {
    const { subscriptions, topics } = this.cluster.admin;
    await this.world.scheduler.sleep(5_000);
    await topics.create({ name: 't', partitions: 2 });
    await topics.create({ name: 'dead', partitions: 1 });
    await topics.create({ name: 'full', partitions: 1, groupsMax: 1 });
    await this.cluster.producer().send('full', { group: 'first', value: '' });
    await subscriptions.create({ topic: 'full', name: 'holds' });
    await subscriptions.pause('full', 'holds', { group: 'first' });
    for (const [name, [settings, handle]] of Object.entries(SUBSCRIPTIONS)) {
      await subscriptions.create({ topic: 't', name, steps: true, ...settings });
      const consumer = this.cluster.consumer({ topic: 't', subscription: name, steps: true });
      for (const event of ['connected', 'disconnected', 'failed', 'parked', 'leaseLost'] as const)
        consumer.events.on(event, () => {});
      void consumer.run(({ value }, step) => {
        if (`${value}` === marker('value')) handle(step);
        if (`${value}` === 'clear') step.clear();
      });
    }
  }

  async mark(): Promise<void> {
    const { cluster, groups, repairs, subscriptions } = this.cluster.admin;
    await this.send({ value: 'first' });
    await subscriptions.pause('t', 'paused', { group, why: marker('pause') });
    const timers = { [marker('timername')]: { after: '9d', ...content('timer') } };
    await this.send({ ...content(''), timers }, { id: marker('id') });
    await groups.resolve(
      't',
      'paused',
      group,
      { type: 'replace', value: marker('replacement') },
      { headSequence: 2, why: marker('replacewhy') },
    );
    await subscriptions.setState('t', 'paused', group, marker('correction'), {
      why: marker('correctionwhy'),
    });
    const [{ id: cause }] = (await cluster.overview()).causes;
    await repairs.create(
      {
        topic: 't',
        subscription: 'parks',
        cause,
        resolution: { type: 'retry' },
      },
      { why: marker('repairwhy') },
    );
    // DescribeTraffic needs this time.
    await this.world.scheduler.sleep(30_000);
  }

  async send(message: object, options = {}): Promise<void> {
    this.receipts.push({
      group,
      ...(await this.cluster.producer().send('t', { group, ...message }, options)),
    });
    await this.world.scheduler.sleep(2_000);
  }

  async move(): Promise<void> {
    await this.cluster.admin.routes.move('t', [group], 1 - this.receipts[0].partition);
    await this.send({ value: marker('key') });
  }

  async sleep(): Promise<void> {
    const { groups, routes, subscriptions, topics } = this.cluster.admin;
    for (const name of ['parks', 'retries', 'postpones'])
      await groups.resolve(
        't',
        name,
        group,
        { type: 'skip' },
        { headSequence: 2, withRetrying: true, why: marker('skipwhy') },
      );
    await subscriptions.resume('t', 'paused', { group, why: marker('resumewhy') });
    await groups.discardSends('t', 'emits', group, { why: marker('discardwhy') });
    await topics.alter('t', { groupTtl: '1s', cleanupInterval: '5s' });
    while (!(await routes.get('t', group)).asleep) await this.world.scheduler.sleep(1_000);
  }

  async end(): Promise<void> {
    const { routes, timers, topics } = this.cluster.admin;
    await this.send({ value: 'clear' });
    for (const place of ['timername', 'steptimername']) await timers.cancel('t', group, marker(place));
    await topics.alter('t', { retention: '10s', idWindow: '5s' });
    while ((await routes.get('t', group).catch((error) => error)).code !== 'UNKNOWN_GROUP')
      await this.world.scheduler.sleep(5_000);
  }

  /** The new stay knows nothing of the two that have ended. */
  comeBack(): Promise<void> {
    return this.send({ value: marker('key') });
  }
}

const placesIn = ({ shown }: Sweep): string[] => [...shown.keys()].sort();

test.each([
  ['is awake', []],
  ['sleeps', ['sleep']],
  ['has moved', ['move']],
  ['has ended', ['sleep', 'end']],
  ['has moved, ended and come back', ['move', 'sleep', 'end', 'comeBack']],
] as const)('no call shows the text of a deleted customer that %s', async (state, events) => {
  const scene = new Scene();
  const run = async (): Promise<void> => {
    const { groups, routes, subscriptions } = scene.cluster.admin;
    await scene.start();
    await scene.mark();
    const marked = await sweep(scene);
    expect.soft(placesIn(marked)).toEqual([...DATA, ...EXPLAINED].sort());
    expect.soft(marked.shown.get('state')).toContain('ListSteps');
    expect.soft(READING_CALLS.filter((name) => !marked.answered.has(name))).toEqual([]);
    expect
      .soft([...(marked.shown.get('parking') ?? [])])
      .toEqual(expect.arrayContaining(['AwaitReplies', 'GetOverview', 'ListRepairs']));
    expect.soft(placesIn(await sweep(scene, ['produce:t', 'read:t']))).toEqual(DATA.toSorted());

    for (const event of events) await scene[event]();
    await scene.cluster.producer().send('t', { group: 'neighbour', value: '' });
    await subscriptions.pause('t', 'paused', { group: 'neighbour', why: 'stays' });
    const before = await sweep(scene);
    expect(placesIn(before)).toEqual(expect.arrayContaining(['letter', 'parking', 'pause', 'replacewhy']));
    // The sweep has woken the group.
    while (state === 'sleeps' && !(await routes.get('t', group)).asleep)
      await scene.world.scheduler.sleep(1_000);

    expect((await groups.delete('t', group)).existed).toBe(state !== 'has ended');
    const after = await sweep(scene);
    console.log(
      `The customer ${state}. ${READING_CALLS.length} calls in ${after.requests} requests show ${marked.shown.size} markers at first, ${before.shown.size} before the deletion, and ${after.shown.size} after it.`,
    );
    expect(after.shown).toEqual(new Map());
    expect(await subscriptions.listActions('t', 'paused', { group: 'neighbour' })).toMatchObject([
      { why: 'stays' },
    ]);
  };
  await scene.world.scheduler.finish(run(), 900_000);
  expect(scene.world.faults).toEqual([]);
});
