/** A node's side of a backup: the calls of the service Backup. */
import { type LogStore, META_SHARD, type ShardHost, type ShardId } from '@seriatim/multiraft';
import { type ReadShardImageRequest, type ReadShardLogRequest, RefusalError } from '@seriatim/protocol';
import type { Index } from '@seriatim/raft';
import { encodePiece } from '@seriatim/storage';
import type { BackupAnswers } from '../api/small-calls.ts';
import { REQUEST_CUT, REQUEST_SHARD_IMAGE, REQUEST_SHARD_LOG } from '../contracts/cluster.ts';
import type { MetaState } from '../meta/state.ts';
import type { OpenPartition } from '../partition/index.ts';
import { type CallPorts, callLeader } from '../partition-calls/leader-call.ts';
import { parseAnswer, parseJson, toJson } from '../runtime/json.ts';
import { answerCut, type CutOptions, type CutStep, takeCut } from './cut.ts';
import { ImagePages } from './image-pages.ts';
import { shardNames } from './shard-names.ts';
import type { WritePause } from './write-pause.ts';

/** About this many bytes of entries are in an answer, but at least one entry. */
const PIECE_BYTES = 1024 * 1024;
/** Small entries need more bytes for their headers than for their data. */
const PIECE_ENTRIES_MAX = 16_384;
const READER_LENGTH_MAX = 64;

/** What the service needs of its node. */
export type BackupPorts = {
  readonly view: MetaState;
  readonly host: ShardHost;
  readonly partitions: { get(shard: ShardId): OpenPartition | undefined };
  readonly storage: { readonly store: LogStore; readonly pause: WritePause };
  readonly catchUp: (deadline: number) => Promise<void>;
} & CallPorts;

/** Answers other nodes from now on, and returns the answers for clients. */
export function serveBackups(ports: BackupPorts): BackupAnswers {
  const { clock, view, partitions } = ports;
  const ask = serveCuts(ports);
  const images = new ImagePages(clock);
  const log = atLeader(ports, REQUEST_SHARD_LOG, (request: ReadShardLogRequest) => readLog(ports, request));
  const image = atLeader(ports, REQUEST_SHARD_IMAGE, async (request: ReadShardImageRequest) => {
    const state = request.shard === META_SHARD ? view : partitions.get(request.shard as ShardId)?.state;
    if (state === undefined) throw notLeader(ports, request.shard);
    return images.read(state, request);
  });
  return {
    TakeCut: async (_request, deadline) => {
      await ports.catchUp(deadline);
      const nodes = view.nodes().map(({ id }) => id);
      // Writes that are acknowledged while the cut is taken may be missing from it.
      const timeMs = clock.wallTime();
      const positions = await takeCut({ clock, nodes, shards: shardNames(view.topics()), ask });
      return { clusterId: view.clusterId, timeMs, positions };
    },
    ReadShardLog: async (request, deadline) => {
      const { firstIndex, lastIndex } = request;
      if (firstIndex >= 1 && firstIndex <= lastIndex) return { piece: await log(request, deadline) };
      const message = `first_index is ${firstIndex}; allowed are 1 to last_index, which is ${lastIndex}`;
      throw new RefusalError('INVALID_REQUEST', message);
    },
    ReadShardImage: async (request, deadline) => {
      const { length } = request.reader;
      if (length <= READER_LENGTH_MAX) return { page: await image(request, deadline) };
      const message = `reader has ${length} characters, the limit is ${READER_LENGTH_MAX}`;
      throw new RefusalError('INVALID_REQUEST', message);
    },
  };
}

/** True if retention has removed a partition's entry at `index`, as its confirmed leader says. */
export async function isRemovedAtLeader(
  ports: Omit<CallPorts, 'partitions'>,
  shard: ShardId,
  index: number,
  deadline: number,
): Promise<boolean> {
  const request: ReadShardLogRequest = { shard, firstIndex: index, lastIndex: index };
  return (await callLeader(ports, shard, REQUEST_SHARD_LOG, [toJson(request)], deadline)).length === 0;
}

function serveCuts({ node, clock, calls, host, storage: { pause } }: BackupPorts): CutOptions['ask'] {
  const here = (step: CutStep, deadline: number) => answerCut({ clock, host, pause }, step, deadline);
  calls.handle(REQUEST_CUT, async (_from, body, deadline) => {
    const { step } = parseJson<{ readonly step: CutStep }>(body, 'question for a cut');
    return [toJson(await here(step, deadline))];
  });
  return async (to, step, deadline) =>
    to === node
      ? here(step, deadline)
      : parseAnswer(to, await calls.call(to, REQUEST_CUT, [toJson({ step })], deadline));
}

/** Returns a function that runs `answer` on the node that leads the request's shard. */
function atLeader<Request extends { readonly shard: number }>(
  ports: BackupPorts,
  kind: number,
  answer: (request: Request) => Promise<Uint8Array>,
): (request: Request, deadline: number) => Promise<Uint8Array> {
  const { calls, host, leaders, node, view } = ports;
  const here = async (request: Request): Promise<Uint8Array> => {
    if (host.get(request.shard as ShardId)?.leadsForSure() === true) return answer(request);
    throw notLeader(ports, request.shard);
  };
  calls.handle(kind, async (_from, body) => [await here(parseJson(body, 'question for a backup'))]);
  return async (request, deadline) => {
    const shard = request.shard as ShardId;
    const exists = (): boolean => shard === META_SHARD || view.shardOwner(shard) !== undefined;
    if (!exists()) await ports.catchUp(deadline);
    if (!exists()) throw new RefusalError('UNKNOWN_PARTITION', `shard ${shard} does not exist`);
    if (leaders.leader(shard)?.node === node) return here(request);
    return callLeader(ports, shard, kind, [toJson(request)], deadline);
  };
}

async function readLog(ports: BackupPorts, request: ReadShardLogRequest): Promise<Uint8Array> {
  const { host, partitions, storage, view } = ports;
  const [shard, first] = [request.shard as ShardId, request.firstIndex as Index];
  // The store also has entries that are not committed.
  const last = Math.min(request.lastIndex, host.get(shard)?.status().applied ?? 0);
  const notYet = () => new RefusalError('NOT_READY', `shard ${shard} has not applied entry ${first} yet`);
  if (last < first) throw notYet();
  const read = await storage.store.read(shard, first, PIECE_BYTES);
  if (read.type === 'compacted') {
    const kept = partitions.get(shard)?.state.firstIndex;
    if (kept === undefined && shard !== META_SHARD) throw notLeader(ports, shard);
    if (kept === undefined || first < kept) return new Uint8Array(0);
    const name = shardNames(view.topics()).get(shard);
    throw new RefusalError('RECORDS_DAMAGED', `no replica that answers can read entry ${first} of ${name}`);
  }
  const entries = read.entries.slice(0, Math.min(last - first + 1, PIECE_ENTRIES_MAX));
  if (entries.length === 0) throw notYet();
  const records = entries.map((entry) => ({ entry, description: null }));
  const bytes = entries.reduce((sum, { data }) => sum + data.length, 0);
  return encodePiece({ shard, first, previousTerm: read.previousTerm }, records, bytes);
}

const notLeader = ({ node }: BackupPorts, shard: number): RefusalError =>
  new RefusalError('NOT_LEADER', `node ${node} does not lead shard ${shard}; try again`);
