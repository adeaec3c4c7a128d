import { describe, expect, test } from 'vitest';
import { type Index, type Message, NO_REPLICA, Raft, type Term } from '../src/index.ts';
import { Network } from './network.ts';
import { bytes, config, configurationOf, replicaId } from './replica.ts';
import { diskOf } from './words.ts';

const three = configurationOf([1, 2, 3]);
const entry = (index: number, term: number, data = 'x') => ({
  index: index as Index,
  term: term as Term,
  type: 'command' as const,
  data: bytes(data),
});
const meta = (index: number, term: number) => ({
  index: index as Index,
  term: term as Term,
  configuration: three,
});
const envelope = { from: replicaId(2), to: replicaId(1), term: 4 as Term };

/** Replica 1 of three: it knows the entries 6 to 8, and nothing of what came before. */
function withoutState(tail = 'x'): Raft {
  return new Raft(
    { ...config, uncommittedBytesMax: 1_000, replica: replicaId(1), random: () => 0 },
    {
      hardState: { term: 4 as Term, vote: NO_REPLICA },
      snapshot: meta(5, 2),
      entries: [entry(6, 2), entry(7, 2), entry(8, 3, tail)],
      first: 6 as Index,
      commit: 5 as Index,
      awaitsImage: true,
    },
  );
}

/** All that the core wants, with every write durable at once. */
function work(raft: Raft): { messages: Message[]; written: number[]; applied: number[]; image: number } {
  const done = { messages: [] as Message[], written: [] as number[], applied: [] as number[], image: 0 };
  while (raft.hasReady()) {
    const ready = raft.ready();
    done.image = ready.snapshot?.index ?? done.image;
    done.written.push(...ready.entries.map(({ index }) => index));
    done.applied.push(...ready.committed.map(({ index }) => index));
    if (ready.writeId !== 0) raft.written(ready.writeId);
    done.messages.push(...ready.messages, ...ready.afterWrite);
  }
  return done;
}

const append = (previous: number, previousTerm: number, entries: ReturnType<typeof entry>[]): Message => ({
  ...envelope,
  type: 'appendRequest',
  previousIndex: previous as Index,
  previousTerm: previousTerm as Term,
  commit: 9 as Index,
  entries,
});

describe('A replica whose state is lost', () => {
  test('confirms entries and applies none', () => {
    const raft = withoutState();
    raft.step(append(8, 3, [entry(9, 4)]));
    const { messages, applied } = work(raft);
    expect(messages).toMatchObject([{ type: 'appendResponse', success: true, index: 9 }]);
    expect(applied).toEqual([]);
    expect(raft.isIdle()).toBe(false);
  });

  test('votes by its log, and never campaigns', () => {
    const raft = withoutState();
    const ask = (lastIndex: number, lastTerm: number): void =>
      raft.step({
        ...envelope,
        term: 5 as Term,
        type: 'voteRequest',
        preVote: false,
        transfer: false,
        lastIndex: lastIndex as Index,
        lastTerm: lastTerm as Term,
      });
    ask(7, 3);
    expect(work(raft).messages).toMatchObject([{ granted: false }]);
    ask(8, 3);
    expect(work(raft).messages).toMatchObject([{ granted: true }]);
    raft.step({ ...append(8, 3, []), term: 5 as Term });
    raft.step({ ...envelope, term: 5 as Term, type: 'timeoutNow' });
    raft.campaign();
    for (let n = 0; n < 100; n++) raft.tick();
    expect(work(raft).messages.map(({ type }) => type)).toEqual(['appendResponse']);
  });

  test('takes an image where its log begins or behind it, and writes what follows it anew', () => {
    for (const [at, term, kept] of [
      [5, 2, [6, 7, 8]],
      [7, 2, [8]],
      [8, 3, []],
      [12, 4, []],
    ] as const) {
      const raft = withoutState();
      raft.step({ ...envelope, type: 'snapshotRequest', meta: meta(at, term) });
      expect(work(raft)).toMatchObject({ image: at, written: kept });
      expect(raft.status()).toMatchObject({ awaitsImage: false, commit: at, last: Math.max(8, at) });
    }
  });

  test('drops what contradicts the image', () => {
    const raft = withoutState();
    raft.step({ ...envelope, type: 'snapshotRequest', meta: meta(7, 3) });
    expect(work(raft)).toMatchObject({ image: 7, written: [] });
    expect(raft.status()).toMatchObject({ last: 7 });
  });

  test('takes no image that leaves a gap before its log', () => {
    const raft = withoutState();
    raft.step({ ...envelope, type: 'snapshotRequest', meta: meta(4, 2) });
    expect(work(raft).image).toBe(0);
    expect(raft.awaitsImage).toBe(true);
  });

  test('keeps no more entries in memory than a leader may have uncommitted', () => {
    const raft = withoutState();
    raft.step(append(8, 3, [entry(9, 4, 'x'.repeat(1_000))]));
    raft.step(append(9, 4, [entry(10, 4)]));
    work(raft);
    expect(raft.status().last).toBe(9);
  });

  test('confirms entries however much of its log it found at the start', () => {
    const raft = withoutState('x'.repeat(5_000));
    raft.step(append(8, 3, [entry(9, 4)]));
    expect(work(raft).messages).toMatchObject([{ type: 'appendResponse', success: true, index: 9 }]);
  });

  test('is not asked to lead', () => {
    const network = new Network(0);
    for (const id of [1, 2, 3]) network.add(id, { ...diskOf([1, 1, 1], three, 1), isStateLost: id === 3 });
    const { raft } = network.elect(1);
    network.tick(2);
    expect(raft.transfer(replicaId(3))).toBe('notConfirmed');
    // Nor is one that wants others to lead.
    const second = network.get(2).raft;
    for (const declines of [true, false]) {
      second.decline(declines);
      network.tick(2);
      expect(raft.transfer(replicaId(2))).toBe(declines ? 'notConfirmed' : null);
    }
  });

  test('ignores the order to campaign if it has begun to decline, and the leader gives up', () => {
    const network = new Network(3);
    const { raft } = network.elect(1);
    network.tick(2);
    const { term } = raft.status();
    expect(raft.transfer(replicaId(2))).toBe(null);
    network.get(2).raft.decline(true);
    network.settle();
    expect(network.sent.some(({ type }) => type === 'timeoutNow')).toBe(true);
    network.tick(2);
    expect(raft.status()).toMatchObject({ role: 'leader', term });
    expect(raft.transfer(replicaId(3))).toBe(null);
  });

  test('leads, and names the real term before its log, once its state was built again', () => {
    const raft = withoutState();
    raft.stateRebuilt(meta(5, 1));
    expect(work(raft)).toMatchObject({ written: [], applied: [], image: 0 });
    expect(raft.status()).toMatchObject({ awaitsImage: false, commit: 5, last: 8, configuration: three });
    raft.campaign();
    const voter = { ...envelope, term: 5 as Term, type: 'voteResponse', granted: true } as const;
    raft.step({ ...voter, preVote: true });
    work(raft);
    raft.step({ ...voter, preVote: false });
    expect(work(raft).written).toEqual([9]);
    const refusal = { index: 8 as Index, hintIndex: 5 as Index, hintTerm: 1 as Term };
    raft.step({ ...envelope, term: 5 as Term, type: 'appendResponse', success: false, ...refusal });
    expect(work(raft).messages).toMatchObject([{ previousIndex: 5, previousTerm: 1 }]);
  });
});
