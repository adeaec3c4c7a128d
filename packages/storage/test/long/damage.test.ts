/**
 * Damages every kind of file in every way. Whatever happens, no byte is wrong, and no vote or entry
 * is taken back in silence.
 */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NodeId, ShardId } from '@seriatim/multiraft';
import type { Entry, Index, ReplicaId } from '@seriatim/raft';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { restoreSetAside } from '../../src/data-directory/set-aside.ts';
import { nodeFileSystem } from '../../src/files/node-file-system.ts';
import type { NodeStore } from '../../src/node-store.ts';
import { openNodeStore } from '../../src/open-node-store.ts';
import { damages } from '../support/damage.ts';
import {
  describeEntry,
  entries,
  openWhole,
  REPLICA,
  SHARD,
  storeOptions,
  temporaryDirectory,
  write,
} from '../support/fixture.ts';
import { chunksOf, imageText, meta } from '../support/reading.ts';

type Outcome =
  /** Everything is there. */
  | 'sound'
  /**
   * The vote and the log are there; records at rest are missing on this replica until others give
   * them.
   */
  | 'to restore'
  /** Reported as lost: the node takes no part before it has new replicas. */
  | 'lost'
  /** Does not start, and says which directory is wrong. */
  | 'refused';

const LAST = 90;
const TERM = 4;
/** Nobody writes an image of it: it keeps old files of the journal. */
const RESTING = 9 as ShardId;
const files = nodeFileSystem();
const unlocked = { lock: async () => async () => {} };
const BYTES = 100;

let root = '';
const directoryOf = (name: string): string => join(root, name);

const replicaOf = (node: number): ReplicaId => (REPLICA + node - 1) as ReplicaId;
const stateAt = (index: number): Uint8Array[] => chunksOf(`state at ${index}`);

async function live(store: NodeStore, node: number, from: number, to: number): Promise<void> {
  for (let i = from; i <= to; i += 5) {
    const written = entries(i, i + 4, BYTES);
    await write(store, written, { term: TERM, vote: node, replica: replicaOf(node) });
    store.committed(SHARD, written, describeEntry);
  }
}

/**
 * A node with several files of each kind, stopped in order, and what its directory was a while
 * before.
 */
async function makeNode(node: number, name: string): Promise<void> {
  const directory = directoryOf(name);
  // Its journal has another name, and its files other salts.
  const random = (): number => Math.abs(Math.sin(node * 1_000 + draws++));
  let draws = 0;
  const { store } = await openWhole(directory, { node: node as NodeId, random });
  await write(store, entries(1, 3), { shard: RESTING, term: 1 });
  await live(store, node, 1, 60);
  await store.checkpoint(SHARD, replicaOf(node), meta(55), stateAt(55));
  await live(store, node, 61, 80);
  await store.checkpoint(SHARD, replicaOf(node), meta(75), stateAt(75));
  cpSync(directory, directoryOf(`${name}-older`), { recursive: true });
  await live(store, node, 81, LAST);
  await store.close();
}

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'seriatim-damage-'));
  await makeNode(1, 'origin');
  await makeNode(2, 'foreign');
}, 60_000);
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** What a start makes of a directory. Throws when something is wrong and nobody said so. */
async function outcomeOf(directory: string): Promise<Outcome> {
  const opened = await openNodeStore(storeOptions(directory, unlocked)).catch((error: Error) => error);
  if (opened instanceof Error) {
    expect(opened.message).toContain(directory);
    return 'refused';
  }
  if (opened.type === 'lost') {
    expect(opened.reason).not.toBe('');
    return 'lost';
  }
  const { store, recovered } = opened;
  try {
    const shard = recovered.find((one) => one.shard === SHARD);
    expect(shard).toMatchObject({ replica: REPLICA, hardState: { term: TERM, vote: 1 } });
    expect(shard?.entries.at(-1)?.index).toBe(LAST);
    const image = shard?.image ?? null;
    const state = image === null ? null : `${image.index}:${stateAt(image.index).join()}`;
    expect(await imageText(store)).toBe(state);
    expect(recovered.find((one) => one.shard === RESTING)?.entries).toEqual(entries(1, 3));
    store.committed(SHARD, shard?.entries ?? [], describeEntry);
    const found = await readable(store);
    expect(found).toEqual(entries(1, LAST, BYTES).filter(({ index }) => hasIndex(found, index)));
    return found.length === LAST ? 'sound' : 'to restore';
  } finally {
    await store.close();
  }
}

const hasIndex = (found: readonly Entry[], index: Index): boolean => found.some((one) => one.index === index);

/** Every entry that the store gives. */
async function readable(store: NodeStore): Promise<Entry[]> {
  const found: Entry[] = [];
  for (let next = 1; next <= LAST; ) {
    const read = await store.read(SHARD, next as Index, 1_000);
    if (read.type === 'entries') found.push(...read.entries);
    next = read.type === 'entries' ? next + read.entries.length : Math.max(next + 1, read.first);
  }
  return found;
}

const first = (paths: readonly string[]): string => paths[0] ?? '';
const last = (paths: readonly string[]): string => paths.at(-1) ?? '';
const inside =
  (directory: string, suffix: string, choose: (paths: readonly string[]) => string) =>
  (root: string): string =>
    join(directory, choose(readdirSync(join(root, directory)).filter((name) => name.endsWith(suffix))));
/** The one behind it may be there already, without a frame. */
const newestJournal = (root: string): string => {
  const names = readdirSync(join(root, 'journal')).map((name) => join('journal', name));
  return last(names.filter((name) => readFileSync(join(root, name)).toString('latin1', 512, 516) === 'FRAM'));
};
const SEGMENTS = join('segments', String(SHARD));

/** One file of each kind, and what its damages may lead to. */
const kinds: Readonly<
  Record<
    string,
    {
      readonly file: (root: string) => string;
      readonly outcomes: Readonly<Record<keyof typeof damages, readonly Outcome[]>>;
    }
  >
> = {
  identity: {
    file: () => 'identity',
    outcomes: {
      'a flipped bit': ['lost'],
      'a page of zeros': ['lost'],
      truncation: ['lost'],
      deletion: ['lost'],
      'the file of another node': ['refused'],
      // The other nodes have seen a later start: they tell.
      'an older copy': ['sound'],
    },
  },
  'oldest file of the journal': {
    file: inside('journal', '.journal', first),
    outcomes: {
      'a flipped bit': ['lost', 'sound'],
      'a page of zeros': ['lost'],
      truncation: ['lost', 'sound'],
      deletion: ['lost'],
      'the file of another node': ['lost'],
      'an older copy': ['sound'],
    },
  },
  'file in the middle of the journal': {
    file: inside('journal', '.journal', (paths) => paths[paths.length >> 1] ?? ''),
    outcomes: {
      'a flipped bit': ['lost', 'sound'],
      'a page of zeros': ['lost'],
      truncation: ['lost', 'sound'],
      deletion: ['lost'],
      'the file of another node': ['lost'],
      'an older copy': ['lost', 'sound'],
    },
  },
  'newest file of the journal': {
    file: newestJournal,
    outcomes: {
      'a flipped bit': ['lost', 'sound'],
      'a page of zeros': ['lost'],
      truncation: ['lost', 'sound'],
      deletion: ['lost'],
      'the file of another node': ['lost'],
      'an older copy': ['lost'],
    },
  },
  'closed segment': {
    file: inside(SEGMENTS, '.segment', first),
    outcomes: {
      'a flipped bit': ['to restore', 'sound'],
      'a page of zeros': ['to restore'],
      truncation: ['to restore'],
      deletion: ['to restore'],
      // All replicas of a shard have the same segments.
      'the file of another node': ['sound'],
      'an older copy': ['sound'],
    },
  },
  'open segment': {
    file: inside(SEGMENTS, '.segment', last),
    outcomes: {
      'a flipped bit': ['to restore', 'sound'],
      'a page of zeros': ['to restore', 'sound'],
      truncation: ['to restore', 'sound'],
      deletion: ['to restore', 'sound'],
      'the file of another node': ['to restore', 'sound'],
      'an older copy': ['to restore', 'sound'],
    },
  },
  'index of a segment': {
    file: inside(SEGMENTS, '.index', first),
    outcomes: {
      'a flipped bit': ['sound'],
      'a page of zeros': ['sound'],
      truncation: ['sound'],
      deletion: ['sound'],
      'the file of another node': ['sound'],
      'an older copy': ['sound'],
    },
  },
  'state image': {
    file: inside('images', '.image', last),
    outcomes: {
      'a flipped bit': ['sound'],
      'a page of zeros': ['sound'],
      truncation: ['sound'],
      deletion: ['sound'],
      'the file of another node': ['sound'],
      'an older copy': ['sound'],
    },
  },
};

describe.each(Object.entries(kinds))('damage to the %s', (_kind, { file, outcomes }) => {
  test.each(Object.entries(damages))('%s', async (name, ways) => {
    const origin = directoryOf('origin');
    const allowed = outcomes[name as keyof typeof damages];
    for (const [way, damage] of ways.entries()) {
      const directory = temporaryDirectory();
      cpSync(origin, directory, { recursive: true });
      const damaged = file(origin);
      const older = join(directoryOf('origin-older'), damaged);
      const foreign = join(directoryOf('foreign'), file(directoryOf('foreign')));
      damage(join(directory, damaged), { older, foreign });
      expect(allowed, `${damaged}, way ${way}`).toContain(await outcomeOf(directory));
    }
  });
});

describe.each(['identity', 'newest file of the journal'])(
  'damage to the %s of what was set aside',
  (kind) => {
    test.each(Object.entries(damages))('%s', async (_name, ways) => {
      for (const damage of ways) {
        const directory = temporaryDirectory();
        cpSync(directoryOf('origin'), directory, { recursive: true });
        const { startOver } = await openWhole(directory, unlocked);
        await (await startOver()).store.close();
        const aside = join(directory, 'set-aside', '1');
        const damaged = kinds[kind]?.file(aside) ?? '';
        const older = join(directoryOf('origin-older'), kinds[kind]?.file(directoryOf('origin-older')) ?? '');
        const foreign = join(directoryOf('foreign'), kinds[kind]?.file(directoryOf('foreign')) ?? '');
        damage(join(aside, damaged), { older, foreign });
        const refusal = await restoreSetAside(files, directory, 1).catch((error: Error) => error.message);
        if (refusal === undefined) expect(await outcomeOf(directory)).toBe('sound');
        else expect(refusal).toContain('this node needs new replicas');
      }
    });
  },
);
