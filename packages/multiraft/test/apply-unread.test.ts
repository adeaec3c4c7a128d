import { type Entry, encodeConfiguration, type Index, type Term } from '@seriatim/raft';
import { describe, expect, it, vi } from 'vitest';
import type { ShardId } from '../src/ports.ts';
import type { ShardSpec } from '../src/types.ts';
import { Cluster, NODES, type Node, Words } from './cluster.ts';

const SHARD = 9 as ShardId;
const initial = { voters: [91, 92, 93], outgoing: [], learners: [], learnersNext: [] };
const joined = { ...initial, learners: [94] };

/** Opens a replica whose log has a configuration, two committed words, and an uncommitted one. */
async function opened(word: string) {
  const cluster = new Cluster();
  await cluster.start(NODES[0] as never);
  const [{ host, faults }] = [...cluster.nodes.values()] as [Node];
  const committed = vi.spyOn(host.store, 'committed').mockReturnValue();
  const log = [encodeConfiguration(joined as never), 'a', word, 'open'].map(
    (data, at): Entry => ({
      index: (at + 1) as Index,
      term: 2 as Term,
      type: at === 0 ? 'configuration' : 'command',
      data: Buffer.from(data),
    }),
  );
  const stateMachine = new Words();
  const between: unknown[] = [];
  async function* unread(): AsyncGenerator<Entry[]> {
    yield log.slice(0, 2);
    between.push(
      host.isReplaying,
      [...stateMachine.words],
      stateMachine.kept.length,
      committed.mock.calls.length,
    );
    yield log.slice(2, 3);
  }
  const found = { hardState: { term: 2, vote: 0 }, image: null, lostTo: null, first: 1, commit: 3 };
  const recovered = { ...found, unread: unread(), entries: log.slice(3) };
  const spec = { shard: SHARD, replica: 91, initial, stateMachine, recovered, locate: () => undefined };
  await Promise.all([host.open(spec as unknown as ShardSpec), cluster.run(100)]);
  return { host, faults, stateMachine, between };
}

describe('Entries that a start has left on disk', () => {
  it('are applied, stored and released piece by piece, before the core starts', async () => {
    const { host, stateMachine, between } = await opened('b');
    expect(between).toEqual([true, ['a'], 0, 1]);
    expect([stateMachine.words, host.isReplaying]).toEqual([['a', 'b'], false]);
    expect(host.get(SHARD)?.status()).toMatchObject({ first: 1, applied: 3, last: 4, configuration: joined });
  });

  it('close only their replica if one can not be applied', async () => {
    const { host, faults } = await opened('poison');
    expect(faults).toEqual(['9: a command of version 9']);
    expect([...host.shards()].map(({ id }) => id)).toEqual([1]);
  });
});
