import type { NodeId } from '@seriatim/multiraft';
import type { Entry, Index, Term } from '@seriatim/raft';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { routeOf, type TopicId } from '../../src/contracts/cluster.ts';
import { encodeCommand, groupColumns } from '../../src/meta/command-codec.ts';
import { FEATURE_LEVEL } from '../../src/meta/levels.ts';
import { hasVotersOfMeta } from '../../src/meta/membership.ts';
import type { PartitionRecord } from '../../src/meta/model.ts';
import { MetaState } from '../../src/meta/state.ts';
import { FakeMetaShard, registerNodes, topicCommand, utf8 } from './fakes.ts';

/** A topic with 800 groups, and space for 20 more. */
function filled() {
  const level = FEATURE_LEVEL;
  const meta = new FakeMetaShard(1);
  const state = meta.state(1);
  registerNodes(meta, 3, level);
  meta.apply({ type: 'raiseFeatureLevel', level });
  meta.apply(topicCommand('orders', 4, 3, 820));
  const topic = state.topic('orders')?.id as TopicId;
  const command = (groups: readonly string[], together = false) =>
    ({ type: 'assignRoutes', topics: [groupColumns(topic, groups.map(utf8))], together }) as const;
  meta.apply(command(Array.from({ length: 800 }, (_, at) => `old ${at}`)));
  const next = (): Index => (state.appliedIndex + 1) as Index;
  const beginTerm = (): void => {
    meta.log.push({ index: next(), term: 1 as Term, type: 'noop', data: new Uint8Array(0) });
    meta.commit();
  };
  return { meta, state, topic, command, next, beginTerm };
}

test('a foretold route is the one that each group of the command gets', () => {
  const groups = fc.uniqueArray(fc.nat(40).map(String), { minLength: 1, maxLength: 5 });
  const kind = fc.constantFrom('plain', 'together', 'pinned', 'asleep', 'outdated');
  const foretold = new Set<string>();
  const property = fc.property(
    fc.array(fc.tuple(groups, kind), { minLength: 10, maxLength: 20 }),
    (steps) => {
      const { meta, state, topic, command, next } = filled();
      for (const [at, [names, how]] of steps.entries()) {
        if (how === 'pinned') meta.apply({ type: 'pinGroup', topic, group: `${names[0]}`, partition: 3 });
        if (how === 'outdated') {
          const { topics } = command([`old ${at}`]);
          const epochs = [routeOf(state, topic, `old ${at}`)?.epoch ?? 0];
          meta.apply({ type: 'sleepRoutes', topics, epochs, partition: 0, sleepIndex: 1 });
        }
        const since = how === 'outdated' ? 1 : state.routeEpochMax;
        const found = how === 'asleep' ? { 0: [2, 1] as const } : {};
        const assign = { ...command(names, how !== 'plain'), searches: [{ since, found }] };
        const route = state.nextRoute(assign, next());
        meta.apply(assign);
        if (route === null) continue;
        foretold.add(`${how} ${names.length > 1 ? 'several' : 'one'}`);
        for (const name of names)
          expect(routeOf(state, topic, name)).toMatchObject({
            partition: route.partition,
            epoch: route.epoch,
          });
      }
    },
  );
  fc.assert(property, { numRuns: 30 });
  expect([...foretold].sort()).toEqual(['plain one', 'together one', 'together several']);
});

test('nothing is foretold behind a command that is not applied', () => {
  const { state, command, next } = filled();
  expect(state.nextRoute(command(['a']), next())).toMatchObject({ epoch: next() });
  expect(state.nextRoute(command(['a']), (next() + 1) as Index)).toBeNull();
});

test('a route fails if a confirmed term takes its index, and an image keeps each verdict', () => {
  const { meta, state, command, next, beginTerm } = filled();
  const epochs = [next(), next() + 1, next() + 3];
  const expectVerdicts = (verdicts: readonly string[], hasUnconfirmedTerm: boolean): void => {
    const copy = new MetaState();
    copy.restore([...state.image()]);
    for (const one of [state, copy]) {
      expect(epochs.map((epoch) => one.routeCondition(epoch))).toEqual(verdicts);
      expect(one.hasUnconfirmedTerm).toBe(hasUnconfirmedTerm);
    }
  };
  meta.apply(command(['a']));
  beginTerm();
  expectVerdicts(['met', 'open', 'open'], true);
  meta.apply({ type: 'confirmTerms', epoch: state.routeEpochMax });
  expectVerdicts(['met', 'failed', 'open'], false);
});

test('a lost route stays lost after any number of elections, also in an image', () => {
  const { meta, state, next, beginTerm } = filled();
  const lost = next();
  for (let terms = 0; terms < 2_500; terms++) beginTerm();
  const confirmation = next();
  meta.apply({ type: 'confirmTerms', epoch: state.routeEpochMax });
  const copy = new MetaState();
  copy.restore([...state.image()]);
  for (const one of [state, copy]) {
    const verdicts = [lost - 1, lost, confirmation].map((epoch) => one.routeCondition(epoch));
    expect(verdicts).toEqual(['met', 'failed', 'met']);
  }
});

const TYPES = {
  noop: 'noop',
  command: 'command',
  confirm: 'command',
  change: 'configuration',
  recovery: 'configuration',
} as const;

test.each([
  ['a change of members', 'change noop noop confirm', 'met failed failed met'],
  ['a recovery that commits stale no-ops', 'noop noop command recovery confirm', 'met met met met met'],
  ['a recovery and an election', 'recovery noop noop confirm', 'met met met met'],
  ['a recovery behind a confirmed no-op', 'noop confirm noop recovery', 'failed met met met'],
])('the verdicts after %s never change, also from an image taken before it', (_, log, expected) => {
  const { meta, state, next } = filled();
  const copy = new MetaState();
  copy.restore([...state.image()]);
  const first = next();
  let term: number = meta.term;
  const entries = (log.split(' ') as (keyof typeof TYPES)[]).map((kind, at): Entry => {
    if (kind === 'noop' || kind === 'recovery') term += 1;
    const type = TYPES[kind];
    return {
      index: (first + at) as Index,
      term: term as Term,
      type,
      data: encodeCommand({ type: 'confirmTerms', epoch: kind === 'confirm' ? first + at - 1 : 0 }),
    };
  });
  for (const one of [state, copy]) {
    const verdicts = entries.map(() => new Set<string>());
    for (const entry of entries) {
      one.apply([entry]);
      for (const [at, seen] of verdicts.entries()) seen.add(one.routeCondition(first + at));
    }
    const decided = verdicts.map((seen) => [...seen].filter((verdict) => verdict !== 'open').join('+'));
    expect(decided.join(' ')).toBe(expected);
  }
});

test('a partition does not count as having the voters of the meta shard while a replica moves', () => {
  const meta = new FakeMetaShard(1);
  const state = meta.state(1);
  meta.apply({ type: 'form', clusterId: 'c', nodes: [1, 2, 3] as NodeId[] });
  registerNodes(meta, 3, FEATURE_LEVEL);
  meta.apply(topicCommand('orders', 1, 3));
  const partition = state.topic('orders')?.partitions[0] as PartitionRecord;
  const { membership, metaReplicas } = state;
  const hasThem = (one: PartitionRecord): boolean =>
    hasVotersOfMeta({ membership, metaReplicas, shardOwner: () => ({ partition: one }) }, partition.shard);
  expect(hasThem(partition)).toBe(true);
  expect(hasThem({ ...partition, leaving: [] })).toBe(false);
});
