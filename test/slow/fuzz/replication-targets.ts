/** Raft messages, heartbeats, images, and the records that replicas send each other. */
import { deepStrictEqual } from 'node:assert';
import { ByteWriter, crc32, DecodeError, PartsWriter } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import { decodeHeartbeat, encodeHeartbeat } from '../../../packages/multiraft/src/heartbeat-codec.ts';
import { decodeImageFrame, encodeImageFrame } from '../../../packages/multiraft/src/image-codec.ts';
import {
  beginRaftFrame,
  decodeRaftFrame,
  encodeMessage,
  type RaftFrame,
} from '../../../packages/multiraft/src/message-codec.ts';
import { Quiescence } from '../../../packages/multiraft/src/quiescence.ts';
import { StorageError } from '../../../packages/storage/src/files/ports.ts';
import {
  decodeAnswer,
  decodeQuestion,
  encodeAnswer,
  encodeQuestion,
} from '../../../packages/storage/src/segments/record-exchange.ts';
import { decodePiece, type RecordPiece } from '../../../packages/storage/src/segments/segment-copy.ts';
import {
  encodeSegmentHead,
  encodeSegmentRecord,
} from '../../../packages/storage/src/segments/segment-format.ts';
import { FakeLink, PEER } from './fake-link.ts';
import { roundTrip, type Target, target } from './target.ts';

const shard = 5 as ShardId;
const writer = new PartsWriter();
const data = Buffer.from('data');
const route = { from: 1, to: 2, term: 300 };
const entry = { index: 8, term: 3, type: 'command', data } as const;
const record = { entry, description: { offset: 4, count: 2, timestamp: 1.7e12, groups: [9] } };
const head = { shard, first: 8, previousTerm: 3 };
const stamp = { process: 2 ** 52, sequence: 9, tick: 400 };
const configuration = { voters: [1, 2], outgoing: [], learners: [3], learnersNext: [] };
const messages = [
  { ...route, type: 'voteRequest', preVote: true, transfer: false, lastIndex: 7, lastTerm: 2 },
  { ...route, type: 'voteResponse', preVote: false, granted: true },
  { ...route, type: 'appendRequest', previousIndex: 7, previousTerm: 2, commit: 6, entries: [entry, entry] },
  { ...route, type: 'appendResponse', success: true, index: 8, hintIndex: 1, hintTerm: 2 },
  { ...route, type: 'heartbeatRequest', commit: 6, round: 4 },
  { ...route, type: 'heartbeatResponse', round: 4, declines: true },
  { ...route, type: 'timeoutNow' },
] as const;

const heartbeat = roundTrip(
  'heartbeat',
  DecodeError,
  decodeHeartbeat,
  (beat) => encodeHeartbeat(writer, beat),
  [
    { sent: stamp, heard: stamp, wantsAnswer: false, notices: [] },
    {
      sent: stamp,
      heard: stamp,
      wantsAnswer: true,
      notices: [
        { ...route, type: 'ask', shard, request: 1, last: 8 },
        { type: 'agree', shard, request: 1 },
        { type: 'end', shard },
      ],
    },
  ],
);

export const REPLICATION_TARGETS: readonly Target[] = [
  roundTrip(
    'raft-frame',
    DecodeError,
    decodeRaftFrame,
    encodeRaftFrame,
    messages.map((message) => ({ flushMilliseconds: 2, items: [{ shard, message }] })),
  ),
  heartbeat,
  target<Buffer[]>({
    name: 'quiescence',
    samples: heartbeat.samples,
    refusal: DecodeError,
    decode(bytes) {
      const transport = new FakeLink();
      const quiescence = new Quiescence({
        transport,
        heartbeatTicks: 1,
        idleTicks: 5,
        silenceTicks: 9,
        random: () => 0.5,
        find: () => undefined,
        onAnswer: () => {},
      });
      quiescence.receive(PEER, decodeHeartbeat(bytes));
      // A repeated frame must get no second answer.
      quiescence.receive(PEER, decodeHeartbeat(bytes));
      return transport.sent;
    },
    check(answers, bytes) {
      const { sent, wantsAnswer } = decodeHeartbeat(bytes);
      const isNew = sent.process > 0 || sent.sequence > 0;
      deepStrictEqual(
        answers.map((answer) => decodeHeartbeat(answer).heard),
        wantsAnswer && isNew ? [sent] : [],
      );
    },
  }),
  roundTrip('image-frame', DecodeError, decodeImageFrame, encodeImageFrame, [
    { ...route, type: 'offer', transfer: 900, shard, meta: { index: 8, term: 3, configuration } },
    { type: 'chunk', transfer: 900, number: 1, chunk: data },
    { type: 'records', transfer: 900, number: 2, chunk: data },
    { type: 'end', transfer: 900, count: 3 },
    { type: 'acknowledged', transfer: 900, count: 3 },
    { type: 'stored', transfer: 900, last: { index: 8, term: 3 } },
    { type: 'inquiry', transfer: 900, count: 3 },
    { type: 'result', transfer: 900, ok: true },
    { type: 'request', shard, from: 1, index: 8 },
  ]),
  {
    ...roundTrip(
      'record-question',
      StorageError,
      decodeQuestion,
      (asked) => encodeQuestion(asked.shard, asked.question),
      [
        { shard, question: { type: 'index', from: 8, bytesMax: 100 } },
        { shard, question: { type: 'offset', offset: 4, bytesMax: 100 } },
        { shard, question: { type: 'group', group: 9, offset: 4, bytesMax: 100 } },
        { shard, question: { type: 'time', timestamp: 1.7e12 } },
      ],
    ),
    fixChecksum(bytes) {
      if (bytes.length > 4) bytes.writeUInt32LE(crc32(bytes.subarray(4)));
    },
  },
  {
    ...roundTrip(
      'record-answer',
      StorageError,
      (bytes) => decodeAnswer(bytes, shard),
      (answer) => encodeAnswer(shard, answer),
      [{ type: 'below' }, { type: 'records', records: [record], previousTerm: 3, nextOffset: 6 }],
    ),
    fixChecksum(bytes) {
      if (bytes.length > 4) bytes.writeUInt32LE(crc32(bytes.subarray(4, 21), shard));
    },
  },
  roundTrip('record-piece', StorageError, (bytes) => decodePiece(bytes, shard), encodePiece, [
    { head, records: [record], missingTo: null },
    { head, records: [], missingTo: { index: 20, term: 4 } },
  ]),
];

function encodeRaftFrame({ flushMilliseconds, items }: RaftFrame): readonly Uint8Array[] {
  beginRaftFrame(writer, flushMilliseconds);
  for (const item of items) encodeMessage(writer, item.shard, item.message);
  return writer.take();
}

function encodePiece(piece: RecordPiece): Uint8Array {
  const bytes = new ByteWriter(256).raw(encodeSegmentHead(piece.head));
  for (const one of piece.records) encodeSegmentRecord(bytes, shard, one.entry, one.description);
  if (piece.missingTo === null) return bytes.view();
  const { index, term } = piece.missingTo;
  return bytes.raw(encodeSegmentHead({ shard, first: (index + 1) as Index, previousTerm: term })).view();
}
