import { expect, it } from 'vitest';
import { replay } from '../../setup.ts';
import { nextLeader, pass, produce, progress } from '../dispatch/subscribed.ts';
import { texts, withSteps } from './stepper.ts';

/** All sends go to the group "a", which keeps marks. It refuses timers while it `isFull`. */
async function withTarget(others = {}) {
  const scene = await withSteps({}, others);
  const { one, runs, setup } = scene;
  const target = { isFull: true, stored: [] as string[] };
  const marks = new Map<string, number>();
  /** Returns the mark, or null for refused timers. */
  const store = (run): number | null => {
    if (run.sends[0].position <= (marks.get(run.source) ?? 0)) return marks.get(run.source);
    if (run.isTimers && target.isFull) return null;
    target.stored.push(...texts([run])[0].split(' '));
    return marks.set(run.source, run.sends.at(-1).position).get(run.source);
  };
  const answer = (run): void => {
    const mark = store(run);
    if (mark === null) run.refuse('TOO_MANY_TIMERS');
    else run.done(mark);
  };
  const serve = async (rounds: number, milliseconds = 250) => {
    for (let round = 0; round < rounds; round++) {
      runs.splice(0).forEach(answer);
      await pass(setup, milliseconds);
    }
  };
  const step = async (message: string, ...sends: string[]) => {
    await produce(setup, message);
    one.step('', sends);
    await progress(setup);
  };
  return { ...scene, answer, serve, step, store, target };
}

it('only the group whose timers are refused waits, and its sends keep their order', async () => {
  const { call, serve, step, target } = await withTarget();
  const stuck = async (group: string) => (await call('groupOutbox', 1, group)).stuck?.code;
  await step('a1', 'T1', 'a-own');
  await step('b1', 'a-b1');
  await serve(64);
  await step('b2', 'a-b2');
  expect([await stuck('a'), await stuck('b')]).toEqual(['TOO_MANY_TIMERS', undefined]);
  await serve(2, 0);
  expect(target.stored).toEqual(['a-b1', 'a-b2']);
  target.isFull = false;
  await step('b3', 'a-b3');
  await serve(8);
  expect([target.stored.slice(2), await stuck('a')]).toEqual([['T1', 'a-own', 'a-b3'], undefined]);
});

it('no emit passes timers that the target may have', async () => {
  const { runs, setup, step } = await withTarget();
  await step('a1', 'T1');
  await step('b1', 'a-b1');
  runs[0].done('OVERLOADED');
  await pass(setup, 250);
  expect(texts(runs)).toEqual(['T1', 'T1']);
});

it('an emit keeps its place without space for its copy', async () => {
  const { serve, step, target } = await withTarget({ claimCopy: () => false });
  await step('a1', 'T1');
  await step('b1', 'a-b1');
  await serve(4);
  target.isFull = false;
  await serve(4);
  expect(target.stored).toEqual(['T1', 'a-b1']);
});

it('stores each send once and in order, with new leaders, lost answers and late requests', async () => {
  let passed = 0;
  for (let seed = 1; seed <= 10; seed++) {
    const { answer, attach, one, runs, serve, setup, store, target } = await withTarget();
    let [state, worker] = [seed * 7_919, one];
    const random = (count: number): number => {
      state = (state * 48_271) % 0x7fff_ffff;
      return state % count;
    };
    const [sent, late] = [[], []];
    for (let round = 0; round < 30; round++) {
      const group = 'abc'[random(3)];
      sent.push(`${group === 'a' && random(3) > 0 ? 'T' : 'a'}${group}${round}`);
      await produce(setup, `${group}${round}`);
      worker.step('', sent.slice(-1));
      await pass(setup, 60);
      for (const run of runs.splice(0)) {
        late.push(run);
        if (random(4) === 0) run.done('DEADLINE');
        else answer(run);
      }
      if (late.length > 0) store(late.at(-1 - random(Math.min(4, late.length))));
      target.isFull = random(5) > 0;
      if (random(8) > 0) continue;
      await nextLeader(setup);
      worker = await attach();
    }
    target.isFull = false;
    await serve(40);
    late.forEach(store);
    const byGroup = (all: string[]) => [...'abc'].map((group) => all.filter((text) => text[1] === group));
    expect(byGroup(target.stored)).toEqual(byGroup(sent));
    expect(setup.partition.state.steps.outboxes.size).toBe(0);
    expect(setup.partition.state.hash()).toBe(replay(setup.shard).hash());
    passed += Number(`${target.stored}` !== `${sent}`);
  }
  expect(passed).toBeGreaterThan(5);
});
