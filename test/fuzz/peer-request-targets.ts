/** The bodies of requests between nodes, and of their answers. */
import { deepStrictEqual, ok, strictEqual } from 'node:assert';
import { DecodeError } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { TopicId } from '../../packages/broker/src/contracts/cluster.ts';
import * as meta from '../../packages/broker/src/meta/command-codec.ts';
import {
  answerAdministration,
  remoteAdministration,
} from '../../packages/broker/src/partition-calls/administration-codec.ts';
import * as append from '../../packages/broker/src/partition-calls/append-codec.ts';
import * as stretch from '../../packages/broker/src/partition-calls/range-codec.ts';
import * as status from '../../packages/broker/src/partition-calls/status-codec.ts';
import * as writer from '../../packages/broker/src/partition-calls/writer-codec.ts';
import { MetaFormatError } from '../../packages/broker/src/runtime/json.ts';
import { PEER } from './fake-link.ts';
import { roundTrip, type Target, target } from './target.ts';

const shard = 5 as ShardId;
const name = Buffer.from('group');
const body = Buffer.from('7a031a01617a031a0162', 'hex');
const batch = {
  shard,
  producerId: 900,
  producerEpoch: 1,
  runs: 2,
  groupStart: [4, 9],
  groupEnd: [5, 10],
  routeEpoch: [1, 2],
  count: [1, 1],
  producerSequence: [3, 4],
  checksum: [7, 8],
  bodyEnd: [5, 10],
  body,
};
const receipt = {
  type: 'receipt',
  timestamp: 1.7e12,
  status: [0, 2],
  firstOffset: [300, 0],
  firstSequence: [4, 0],
  errors: [],
} as const;
const error = { code: 'DEADLINE', message: 'late' } as const;
const read = { shard, offset: 300, bytesMax: 1000, waitMilliseconds: 50, confirm: true };
const records = {
  baseOffset: 3,
  nextOffset: 5,
  runLengths: [2],
  runSequences: [1],
  runRouteEpochs: [1],
  runTimestampsMs: [1.7e12],
  runOffsets: [3],
  body: [body],
};

const parsed = (bytes: Buffer) => JSON.parse(new TextDecoder().decode(bytes));

/** Passes each call on, and answers with the bytes that it sent as hexadecimal text. */
const echo = remoteAdministration(shard, async (parts) =>
  Buffer.from(`\x01"${Buffer.concat(parts).toString('hex')}"`),
);

/** Decodes a call and encodes it again. */
async function relayed(call: Buffer): Promise<Buffer> {
  const answer = Buffer.concat(await answerAdministration(call, 0, () => echo));
  return Buffer.from(parsed(answer.subarray(1)), 'hex');
}

export const PEER_REQUEST_TARGETS: readonly Target[] = [
  target({
    name: 'append-batch',
    samples: [batch, { ...batch, expectedSequence: [0, 6] }].map((one) =>
      Buffer.concat(append.encodeAppendBatch(one)),
    ),
    refusal: DecodeError,
    decode: append.decodeAppendBatch,
    check(decoded) {
      const { groupStart, groupEnd, bodyEnd } = decoded;
      ok(
        groupEnd.every((end, run) => end <= (bodyEnd[run] ?? 0)),
        'a name is outside of its run',
      );
      strictEqual(bodyEnd.at(-1) ?? 0, decoded.body.length);
      // The encoder moves an empty name to the start of its run.
      const moved = (at: number, run: number) =>
        groupStart[run] === groupEnd[run] ? (bodyEnd[run - 1] ?? 0) : at;
      const again = append.decodeAppendBatch(Buffer.concat(append.encodeAppendBatch(decoded)));
      deepStrictEqual(again, {
        ...decoded,
        groupStart: groupStart.map(moved),
        groupEnd: groupEnd.map(moved),
      });
    },
  }),
  roundTrip('append-answer', DecodeError, append.decodeAppendAnswer, append.encodeAppendAnswer, [
    receipt,
    { ...receipt, errors: [{ ...error, run: 1, currentSequence: 3 }], elsewhere: [{ run: 0, partition: 2 }] },
    { ...error, type: 'refusal', notApplied: true },
  ]),
  roundTrip(
    'partition-status-request',
    DecodeError,
    status.decodePartitionStatusRequest,
    status.encodePartitionStatusRequest,
    [5, 70_000],
  ),
  roundTrip('partition-status', DecodeError, status.decodePartitionStatus, status.encodePartitionStatus, [
    {
      leads: true,
      term: 3,
      highWatermark: 300,
      lowWatermark: 2,
      lastIndex: 9,
      groups: 4,
      members: [{ replica: 2, state: 'replicate', match: 8, active: true, learner: false }],
    },
  ]),
  roundTrip(
    'group-status-request',
    DecodeError,
    status.decodeGroupStatusRequest,
    (asked) => status.encodeGroupStatusRequest(asked.shard, asked.groups),
    [{ shard, groups: ['a', 'grün'] }],
  ),
  roundTrip('group-statuses', DecodeError, status.decodeGroupStatuses, status.encodeGroupStatuses, [
    [null, { routeEpoch: 1, lastSequence: 300, lastOffset: -1, lastTimestamp: 1.7e12 }],
  ]),
  roundTrip('writer-opening', DecodeError, writer.decodeWriterOpening, writer.encodeWriterOpening, [
    { shard, producerId: 900, epoch: 2, groups: [{ name, routeEpoch: 1 }] },
  ]),
  roundTrip('writer-positions', DecodeError, writer.decodeWriterPositions, writer.encodeWriterPositions, [
    [{ known: true, lastProducerSequence: 300, lastGroupSequence: 70_000 }],
  ]),
  roundTrip('read-request', DecodeError, stretch.decodeReadRequest, stretch.encodeReadRequest, [
    { ...read, from: 'latest', group: '', routeEpoch: 0 },
    { ...read, from: 'offset', group: 'grün', routeEpoch: 2 },
  ]),
  roundTrip('read-answer', DecodeError, stretch.decodeReadAnswer, stretch.encodeReadAnswer, [
    { highWatermark: 9, stretch: records, stay: null },
    {
      highWatermark: 9,
      stretch: records,
      stay: { isOver: true, earlier: [{ partition: 1, routeEpoch: 1 }] },
    },
  ]),
  {
    name: 'administration-call',
    samples: [Buffer.from('\x01\x05\x06[7,{"group":"a","replacement":"YWJj"}]')],
    refusal: RefusalError,
    async decode(bytes) {
      const call = await relayed(bytes);
      deepStrictEqual(await relayed(call).catch(String), call);
      return call;
    },
  },
  {
    name: 'administration-answer',
    samples: [Buffer.from('\x01{"rows":[{"offset":12}],"records":"YWJj"}')],
    refusal: RefusalError,
    decode: (bytes) => Reflect.apply(remoteAdministration(shard, async () => bytes).lag, null, [0]),
    check(result, bytes) {
      strictEqual(bytes[0], 1);
      deepStrictEqual(Object.keys(result ?? {}), Object.keys(parsed(bytes.subarray(1)) ?? {}));
    },
  },
  target({
    name: 'meta-command',
    samples: [
      meta.encodeCommand({ type: 'assignRoutes', topics: [meta.groupColumns(3 as TopicId, [name, name])] }),
      Buffer.from('\x02\x01{"type":"deleteTopic","name":"orders"}'),
    ],
    refusal: MetaFormatError,
    decode: meta.decodeCommand,
    check(command, bytes) {
      const isJson = bytes[1] === 1;
      deepStrictEqual(
        command,
        isJson ? parsed(bytes.subarray(2)) : meta.decodeCommand(Buffer.from(meta.encodeCommand(command))),
      );
    },
  }),
  target<meta.AppliedCommand>({
    name: 'meta-answer',
    samples: [Buffer.from('{"version":1,"index":12,"result":{"type":"done"}}')],
    refusal: RefusalError,
    decode: (bytes) => meta.decodeApplied(PEER, bytes),
    check(applied, bytes) {
      const { version, index, result } = parsed(bytes);
      deepStrictEqual({ version: 1, ...applied }, { version, index, result });
    },
  }),
];
