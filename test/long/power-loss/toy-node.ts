/**
 * A node with toy state machines on the real multiraft, storage and peer links; started by
 * toy-cluster.ts.
 */
import { createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { defaultPeerLimits, PeerLinks, RealClock } from '@seriatim/broker';
import { defaultHostConfig, MultiRaft, type NodeId, type Shard, type ShardId } from '@seriatim/multiraft';
import type { ReplicaId } from '@seriatim/raft';
import {
  type FileSystem,
  lockDirectory,
  type NodeStore,
  nodeFileSystem,
  type OpenFile,
  openNodeStore,
} from '@seriatim/storage';
import { TEST_SEED } from '../../../scripts/lib/test-seed.mjs';
import { seededRandom } from '../../support/random.mjs';
import { type ToyAnswer, type ToyRequest, toyShards } from './line-client.ts';
import { ToyMachine } from './toy-machine.ts';

interface Settings {
  readonly node: number;
  readonly directory: string;
  readonly peerPorts: readonly number[];
  readonly clientPort: number;
  readonly withoutSync: boolean;
  readonly reusesFiles: boolean;
}
const settings = JSON.parse(process.argv[2] ?? '{}') as Settings;
const self = settings.node as NodeId;
const voters = settings.peerPorts.map((_, index) => (index + 1) as ReplicaId);
const clock = new RealClock();
const random = seededRandom(TEST_SEED + self);
const mebibyte = 1024 * 1024;

/**
 * Small, so that journal files, segments and images turn over many times in the seconds between two
 * power cuts.
 */
const storage = {
  journalFileBytes: mebibyte / 16,
  journalBytesMax: mebibyte / 4,
  checkpointBytes: mebibyte / 32,
  segmentBytes: 2 * mebibyte,
  freeBytesRefuse: 8 * mebibyte,
  freeBytesStop: 4 * mebibyte,
};

const fail = (what: string, error: unknown): never => {
  console.error(`toy node ${self}: ${what}: ${error instanceof Error ? error.message : error}`);
  process.exit(3);
};

/**
 * The machine's files, with a journal whose frames are never synced. The sync that makes a file's
 * head durable stays: so what is missing later is messages, not files.
 */
function withoutSync(files: FileSystem): FileSystem {
  const lazy = (path: string, open: OpenFile, honest: number): OpenFile => {
    let syncsLeft = path.includes('/journal/') ? honest : Number.POSITIVE_INFINITY;
    return {
      write: (position, parts) => open.write(position, parts),
      read: (position, length) => open.read(position, length),
      sync: async () => {
        if (syncsLeft-- > 0) await open.sync();
      },
      size: () => open.size(),
      truncate: (length) => open.truncate(length),
      preallocate: (length) => open.preallocate(length),
      close: () => open.close(),
    };
  };
  return {
    create: async (path) => lazy(path, await files.create(path), 1),
    open: async (path, mode) =>
      lazy(
        path,
        await files.open(path, mode === 'durable' ? 'readWrite' : mode),
        path.endsWith('.spare') ? 1 : 0,
      ),
    rename: (from, to) => files.rename(from, to),
    unlink: (path) => files.unlink(path),
    list: (directory) => files.list(directory),
    makeDirectory: (directory) => files.makeDirectory(directory),
    removeDirectory: (directory) => files.removeDirectory(directory),
    syncDirectory: (directory) => files.syncDirectory(directory),
    freeBytes: (directory) => files.freeBytes(directory),
  };
}

interface ToyShard {
  readonly shard: Shard;
  readonly machine: ToyMachine;
}

interface ToyNode {
  readonly store: NodeStore;
  readonly shards: ReadonlyMap<number, ToyShard>;
}

async function open(): Promise<ToyNode> {
  const files = nodeFileSystem();
  const opened = await openNodeStore({
    directory: settings.directory,
    node: self,
    files: settings.withoutSync ? withoutSync(files) : files,
    lock: lockDirectory,
    clock,
    random,
    config: storage,
    onFault: (error) => fail('the disk failed', error),
  });
  // A real node would start over as another replica; here nothing may ever be lost.
  if (opened.type === 'lost') return fail('its data is lost', opened.reason);
  const { store, recovered, identity } = opened;
  if (settings.reusesFiles) await store.identity.update({ featureLevel: 10 });
  const links = new PeerLinks({
    node: self,
    bootNumber: () => identity.bootNumber,
    listen: { host: '127.0.0.1', port: settings.peerPorts[self - 1] ?? 0 },
    limits: defaultPeerLimits,
    secret: { key: Buffer.from('toy'), file: '' },
    admit: async () => null,
    onStatus: () => new Uint8Array(0),
    log: () => {},
  });
  links.formed('toy');
  const host = new MultiRaft({
    node: self,
    clock,
    transport: links,
    store,
    random,
    config: defaultHostConfig,
    onShardFault: (shard, error) => fail(`shard ${shard}`, error),
  });
  const shards = new Map<number, ToyShard>();
  for (let number = 0; number < toyShards; number++) {
    const id = (number + 1) as ShardId;
    const machine = new ToyMachine();
    const shard = await host.open({
      shard: id,
      replica: self as number as ReplicaId,
      stateMachine: machine,
      followersRead: false,
      initial: { voters, outgoing: [], learners: [], learnersNext: [] },
      locate: (replica) => replica as number as NodeId,
      recovered: recovered.find((one) => one.shard === id) ?? null,
    });
    shards.set(number, { shard, machine });
  }
  await links.listen();
  for (const [index, port] of settings.peerPorts.entries()) {
    links.addPeer((index + 1) as NodeId, { host: '127.0.0.1', port });
  }
  return { store, shards };
}

function answer({ store, shards }: ToyNode, request: ToyRequest, done: (answer: ToyAnswer) => void): void {
  switch (request.type) {
    case 'status':
      done({
        ok: true,
        leads: [...shards].filter(([, one]) => one.shard.leadsForSure()).map(([number]) => number),
        reusedFiles: store.statistics().journal.reusedFiles,
      });
      return;
    case 'put': {
      const target = shards.get(request.key % toyShards);
      const result = target?.shard.propose(ToyMachine.command(request.key, request.value), (fate) =>
        done({ ok: fate.type === 'applied' }),
      );
      if (result?.type !== 'accepted') done({ ok: false });
      return;
    }
    case 'dump': {
      const target = shards.get(request.shard);
      if (target === undefined) done({ ok: false });
      else target.shard.read((ok) => done(ok ? { ok, pairs: [...target.machine.pairs] } : { ok }));
    }
  }
}

function serve(node: ToyNode, socket: Socket): void {
  socket.on('error', () => {});
  const lines = createInterface(socket);
  lines.on('error', () => {});
  lines.on('line', (line) => {
    const request = JSON.parse(line) as ToyRequest & { readonly id: number };
    answer(node, request, (result) => {
      if (!socket.destroyed) socket.write(`${JSON.stringify({ id: request.id, ...result })}\n`);
    });
  });
}

process.stdin.on('end', () => process.exit(0)).resume();
try {
  const node = await open();
  createServer({ noDelay: true }, (socket) => serve(node, socket)).listen(settings.clientPort, '127.0.0.1');
} catch (error) {
  fail('could not start', error);
}
