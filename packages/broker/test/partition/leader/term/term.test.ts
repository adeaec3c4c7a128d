import { describe, expect, it, vi } from 'vitest';
import { MANUAL_TURNS, ManualClock } from '../../../../../testkit/test/support/manual-clock.ts';
import {
  asRefusal,
  forCaller,
  orElse,
  succeeds,
  unlessRefused,
} from '../../../../src/partition/leader/term/refusals.ts';
import { Term } from '../../../../src/partition/leader/term/term.ts';
import { Walk } from '../../../../src/partition/leader/term/walk.ts';
import { encodeOpenWriter } from '../../../../src/partition/state/command.ts';
import { PartitionState } from '../../../../src/partition/state/partition-state.ts';
import { interruptWalks } from '../../../../src/runtime/time-slices.ts';
import { FakeShard } from '../../fake-shard.ts';
import { peek, settle, setUp } from '../../setup.ts';

const COMMAND = encodeOpenWriter({ timestamp: 1, producerId: 1, epoch: 1 });

function elected() {
  const clock = new ManualClock(MANUAL_TURNS);
  const state = new PartitionState({ tailBytesMax: 1 });
  const shard = new FakeShard(state);
  shard.leadConfirmed();
  return { clock, shard, term: new Term({ number: shard.term, clock, shard, state }) };
}

function confirmed() {
  const scene = elected();
  scene.term.becomeConfirmed();
  return scene;
}

describe('a term', () => {
  it('proposes only between its confirmation and its end, even if the replica leads', () => {
    const { term } = elected();
    const results = [term.propose(COMMAND).type];
    term.becomeConfirmed();
    results.push(term.propose(COMMAND).type);
    term.end();
    expect([...results, term.propose(COMMAND).type]).toEqual(['refused', 'accepted', 'refused']);
  });

  it('runs no timer, task or listener after its end', () => {
    const { clock, shard, term } = confirmed();
    const run = vi.fn();
    term.after(5, run);
    term.every(5, run);
    term.soon(run);
    term.listen({ leadership: run });
    term.end();
    term.after(5, run);
    expect(clock.timers).toBe(0);
    clock.turn();
    shard.lose();
    expect(run).not.toHaveBeenCalled();
  });

  it('still tells the outcome of an entry after its end', async () => {
    const { shard, term } = confirmed();
    const applied = term.commitForCaller(COMMAND);
    term.end();
    shard.commit();
    await expect(applied).resolves.toBeUndefined();
  });

  it('ends when one of its entries is not applied', async () => {
    const { shard, term } = confirmed();
    const applied = term.portion().commitForCaller(COMMAND);
    shard.jump();
    expect(term.ended).toBe(true);
    await expect(applied).rejects.toMatchObject({ code: 'NOT_COMMITTED', outcome: 'unknown' });
  });

  it('outlives a portion, and ends the other portions with itself', () => {
    const { clock, term } = confirmed();
    const [first, second] = [term.portion(), term.portion()];
    for (const portion of [first, second]) portion.after(5, () => {});
    first.end();
    expect([first.isConfirmed, second.isConfirmed, clock.timers]).toEqual([false, true, 1]);
    term.end();
    expect([second.ended, clock.timers]).toEqual([true, 0]);
  });

  it('stops a task at its end, although the entry of the task is applied later', async () => {
    const { shard, term } = confirmed();
    const goOn = vi.fn();
    const task = term.run(() => term.commit(COMMAND, goOn).then(goOn));
    term.end();
    shard.commit();
    await task;
    expect(goOn).not.toHaveBeenCalled();
  });

  it.each<[string, (wait: Promise<void>) => Promise<unknown>]>([
    ['succeeds', succeeds],
    ['unlessRefused', (wait) => unlessRefused(() => wait, null)],
    ['asRefusal', (wait) => wait.catch(asRefusal)],
    ['orElse', (wait) => wait.catch(orElse(null))],
  ])('has an end that %s does not swallow', async (_name, handle) => {
    const { term } = confirmed();
    const handled = handle(term.pause(100));
    term.end();
    await expect(handled).rejects.toMatchObject({ name: 'ScopeEnded' });
  });

  it('ends a walk that rests', async () => {
    const { clock, term } = confirmed();
    interruptWalks(clock, () => ({ isOver: () => true, rest: (resume) => void clock.after(100, resume) }));
    const take = vi.fn();
    term.spawn(() => new Walk({ clock, term }).each(() => 3, take));
    term.end();
    await clock.pass(200);
    expect(take.mock.calls).toEqual([[2], [1]]);
  });

  it('is not confirmed by an answer that comes after its end', async () => {
    const { shard, term } = confirmed();
    shard.confirmed = false;
    const answer = peek(forCaller(term.confirm()).catch(({ code }) => code));
    term.end();
    shard.confirmReads();
    await settle();
    expect(answer.value).toBe('NOT_LEADER');
  });
});

describe('a replica', () => {
  it('has the timers of a follower again after each step-down', async () => {
    const { clock, shard } = await setUp();
    const asFollower = clock.timers;
    for (let terms = 0; terms < 3; terms++) {
      shard.leadConfirmed();
      expect(clock.timers).toBeGreaterThan(asFollower);
      shard.lose();
      expect(clock.timers).toBe(asFollower);
    }
  });

  it('that does not lead refuses the calls of operators', async () => {
    const { partition } = await setUp();
    const administration = await Promise.resolve(partition.administration);
    await expect(administration.offsetAt(0, 2_000)).rejects.toMatchObject({ code: 'NOT_LEADER' });
  });

  it('looks for unused groups in time, although each term is shorter than the interval', async () => {
    const onCleanup = vi.fn();
    const { clock, shard } = await setUp({}, {}, { cleanupIntervalMs: 1_000 }, { onCleanup });
    for (let terms = 0; terms < 4; terms++) {
      shard.leadConfirmed();
      await clock.pass(300);
      shard.lose();
    }
    expect(onCleanup).toHaveBeenCalledTimes(1);
  });
});
