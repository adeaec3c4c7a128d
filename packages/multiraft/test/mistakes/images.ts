import type { Configuration, Index, ReplicaId, SnapshotMeta, Term } from '@seriatim/raft';
import { expect } from 'vitest';
import type { ImageFrame } from '../../src/image-codec.ts';
import type { Clock, ImageWriter, LogStore, NodeId, PeerTransport, ShardId } from '../../src/ports.ts';
import type { ShardRunner } from '../../src/shard-runner.ts';
import type { Library, Mistake } from './mistake.ts';

const SHARD = 1 as ShardId;
const LEADER = 1 as NodeId;
const NOBODY: Configuration = { voters: [], outgoing: [], learners: [], learnersNext: [] };
const META: SnapshotMeta = { index: 50 as Index, term: 3 as Term, configuration: NOBODY };
const OFFER = {
  type: 'offer',
  transfer: 7,
  shard: SHARD,
  from: 11 as ReplicaId,
  to: 12 as ReplicaId,
  term: 3 as Term,
  meta: META,
} as const;

/** Lets everything run that waits for nothing. */
async function settle(): Promise<void> {
  for (let n = 0; n < 30; n += 1) await Promise.resolve();
}

/** A receiver of images on a store whose steps end when the check says so. */
function receiving({ Checkpoints, ImageReceiver, decodeImageFrame }: Library) {
  const done: string[] = [];
  const answers: ImageFrame[] = [];
  const held = new Map<string, () => void>();
  const holding = new Set<string>();
  /** Notes a step; one that is held ends only when it is let go. */
  const step = async (name: string): Promise<void> => {
    if (holding.has(name)) await new Promise<void>((resolve) => held.set(name, resolve));
    done.push(name);
  };
  const writer: ImageWriter = {
    add: (chunk) => step(`chunk ${chunk[0]}`),
    addRecords: (piece) => step(`records ${piece[0]}`),
    lastRecord: async () => null,
    complete: () => step('complete'),
    abort: () => step('abort'),
  };
  const store = {
    checkpointDue: () => true,
    checkpoint: () => step('checkpoint'),
    receiveImage: () => writer,
  } as unknown as LogStore;
  const runner = {
    id: SHARD,
    replica: OFFER.to,
    restoring: false,
    closed: false,
    appliedMeta: { ...META, index: 9 as Index },
    spec: { stateMachine: { image: () => [] } },
    status: () => ({ commit: 9, term: 3, leader: OFFER.from, role: 'follower' }),
    installImage: () => done.push('install'),
    receive: () => undefined,
  };
  const transport = {
    send: (_to: NodeId, _channel: string, parts: readonly Uint8Array[]) => {
      answers.push(decodeImageFrame(Buffer.concat(parts)));
      return true;
    },
  } as unknown as PeerTransport;
  const clock = { now: () => 0 } as Clock;
  const checkpoints = new Checkpoints(clock, store, () => undefined);
  const found = runner as unknown as ShardRunner;
  const receiver = new ImageReceiver({ clock, transport, store, checkpoints, find: () => found });
  const chunk = (number: number): void =>
    receiver.chunk(LEADER, { type: 'chunk', transfer: 7, number, chunk: Uint8Array.of(number) });
  const letGo = async (name: string): Promise<void> => {
    holding.delete(name);
    held.get(name)?.();
    await settle();
  };
  return { done, answers, holding, letGo, writer, runner, found, checkpoints, receiver, chunk };
}

/** What a node does with images of others, and with its own meanwhile. */
export const imageMistakes: readonly Mistake[] = [
  {
    title: 'an image with a missing or misplaced chunk is not taken',
    check: async (library) => {
      for (const [numbers, count] of [
        [[0, 2], 2],
        [[0, 0], 2],
        [[0, 1], 3],
      ] as const) {
        const { done, receiver, chunk } = receiving(library);
        receiver.offer(LEADER, OFFER);
        for (const number of numbers) chunk(number);
        receiver.end(LEADER, { type: 'end', transfer: 7, count });
        await settle();
        expect(done).not.toContain('complete');
        expect(done).toContain('abort');
      }
    },
    mutants: [
      {
        file: 'image-receiver.ts',
        find: 'if (frame.number !== transfer.expected) {',
        replace: 'if (frame.number < transfer.expected) {',
      },
      {
        file: 'image-receiver.ts',
        find: 'if (frame.number !== transfer.expected) {',
        replace: 'if (frame.number > transfer.expected) {',
      },
      {
        file: 'image-receiver.ts',
        find: 'if (frame.count !== transfer.expected) {',
        replace: 'if (frame.count < transfer.expected) {',
      },
    ],
  },
  {
    title: 'a chunk is acknowledged when it is written, and an image installed when it is complete',
    check: async (library) => {
      const { done, answers, holding, letGo, receiver, chunk } = receiving(library);
      holding.add('chunk 0').add('complete');
      receiver.offer(LEADER, OFFER);
      chunk(0);
      await settle();
      expect(answers).toEqual([]);
      await letGo('chunk 0');
      expect(answers).toEqual([{ type: 'acknowledged', transfer: 7, count: 1 }]);
      receiver.end(LEADER, { type: 'end', transfer: 7, count: 1 });
      await settle();
      receiver.tick();
      expect(done).not.toContain('install');
      expect(answers).toHaveLength(1);
      await letGo('complete');
      expect(done).toContain('install');
      expect(answers[1]).toEqual({ type: 'result', transfer: 7, ok: true });
    },
    mutants: [
      { file: 'image-receiver.ts', find: 'await transfer.writer.add(', replace: 'void transfer.writer.add(' },
      { file: 'image-receiver.ts', find: 'await writer.complete();', replace: 'void writer.complete();' },
    ],
  },
  {
    title: 'an inquiry gets the last answers again, and none for a chunk that is not written',
    check: async (library) => {
      const { answers, holding, writer, receiver, chunk } = receiving(library);
      const last = { index: 20 as Index, term: 2 as Term };
      writer.lastRecord = async () => last;
      holding.add('chunk 2');
      receiver.offer(LEADER, OFFER);
      for (const number of [0, 1, 2]) chunk(number);
      await settle();
      answers.length = 0;
      receiver.inquiry(LEADER, { type: 'inquiry', transfer: 7, count: 3 });
      await settle();
      expect(answers).toEqual([
        { type: 'stored', transfer: 7, last },
        { type: 'acknowledged', transfer: 7, count: 2 },
      ]);
    },
    mutants: [{ file: 'image-receiver.ts', find: 'else this.#acknowledge(transfer);', replace: '' }],
  },
  {
    title: 'no checkpoint is written from the first chunk of an image until it is installed',
    check: async (library) => {
      const { done, runner, found, checkpoints, receiver, chunk } = receiving(library);
      const review = async (): Promise<boolean> => {
        checkpoints.review(found);
        await settle();
        return done.includes('checkpoint');
      };
      receiver.offer(LEADER, OFFER);
      expect(await review()).toBe(false);
      chunk(0);
      receiver.end(LEADER, { type: 'end', transfer: 7, count: 1 });
      await settle();
      expect(await review()).toBe(false);
      runner.appliedMeta = META;
      receiver.tick();
      expect(await review()).toBe(true);
    },
    mutants: [
      { file: 'image-receiver.ts', find: 'checkpoints.hold(offer.shard);', replace: '' },
      {
        file: 'image-receiver.ts',
        find: 'if (!this.#complete.has(transfer.offer.shard)) this',
        replace: 'this',
      },
      {
        file: 'checkpoints.ts',
        find: 'if (this.#holds.has(runner.id)) continue;',
        replace: '',
      },
    ],
  },
  {
    title: 'an image is refused while a checkpoint is being written',
    check: async (library) => {
      const { answers, holding, letGo, found, checkpoints, receiver } = receiving(library);
      holding.add('checkpoint');
      checkpoints.review(found);
      receiver.offer(LEADER, OFFER);
      expect(answers).toEqual([{ type: 'result', transfer: 7, ok: false }]);
      await letGo('checkpoint');
      receiver.offer(LEADER, OFFER);
      expect(answers).toHaveLength(1);
    },
    mutants: [{ file: 'image-receiver.ts', find: ' || checkpoints.isRunning(offer.shard)', replace: '' }],
  },
];
