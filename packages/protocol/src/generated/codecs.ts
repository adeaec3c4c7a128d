// Generated from proto/seriatim/v1 by packages/protocol/scripts/generate.mjs. Do not edit.
/** Codecs of the hot messages: straight-line code, one writer and one reader each. */
import type { Buffer } from 'node:buffer';
import {
  bytesField, encode, type Fields, innerReader, messageField, type StoredMessages, stringItem,
} from '../message-fields.ts';
import { WireReader, type WireWriter } from '../wire.ts';
import type {
  OrderedProduceRequest,
  OrderedProduceResponse,
  OrderedProduceCall,
  OrderedProduceReply,
  CallError,
  FirstReceipt,
  PartitionResponse,
  PartitionError,
  ProduceRequest,
  ProduceResponse,
  FetchResponse,
  TimerChange,
  Effects,
  Reply,
  Emit,
  ConsumeRequest,
  ConsumeOpen,
  ConsumeResponse,
  ConsumeEvent,
  Step,
  StoredState,
  StoredTimer,
  WorkRequest,
  WorkSlots,
  TaskProgress,
  WorkOpen,
  WorkResponse,
  WorkStatus,
  Task,
  FencingToken,
  TaskResult,
} from './api.ts';

const NONE: readonly number[] = [];
const NO_BYTES = new Uint8Array(0);

/** Appends the fields of OrderedProduceRequest, except its messages. */
export function writeOrderedProduceRequest(writer: WireWriter, from: Fields<OrderedProduceRequest>): void {
  writer.stringField(1, from.topic ?? '');
  writer.varintField(2, from.producerId ?? 0);
  writer.varintField(3, from.producerEpoch ?? 0);
  writer.packedField(4, from.runLengths ?? NONE);
  writer.packedField(5, from.runSequences ?? NONE);
  writer.packedField(6, from.runExpectedSequences ?? NONE);
  if (from.timers?.length) for (const one of from.timers) messageField(writer, 7, one, writeTimerChange);
  if (from.runIds?.length) for (const one of from.runIds) stringItem(writer, 8, one);
  writer.packedField(9, from.runAgesMs ?? NONE);
  writer.packedField(10, from.runParts ?? NONE);
  writer.packedField(11, from.partLengths ?? NONE);
  if (from.partIds?.length) for (const one of from.partIds) stringItem(writer, 12, one);
  writer.varintField(13, from.waitMs ?? 0);
  writer.varintField(14, from.stopWaiting ? 1 : 0);
  writer.varintField(16, from.guardProducerId ?? 0);
  writer.varintField(17, from.guardEpoch ?? 0);
}

/** Appends the fields of OrderedProduceResponse. */
export function writeOrderedProduceResponse(writer: WireWriter, from: Fields<OrderedProduceResponse>): void {
  if (from.partitionResponses?.length) for (const one of from.partitionResponses) messageField(writer, 1, one, writePartitionResponse);
  if (from.partitionErrors?.length) for (const one of from.partitionErrors) messageField(writer, 2, one, writePartitionError);
  writer.varintField(3, from.totalMessages ?? 0);
  writer.varintField(4, from.successfulMessages ?? 0);
  writer.packedField(5, from.statuses ?? NONE);
  writer.packedField(6, from.partitions ?? NONE);
  writer.packedField(7, from.offsets ?? NONE);
  writer.packedField(8, from.sequences ?? NONE);
  writer.packedField(9, from.cancelResults ?? NONE);
  writer.packedField(10, from.routeEpochs ?? NONE);
}

/** Reads OrderedProduceResponse. Throws a RangeError where the bytes are none. */
export function readOrderedProduceResponse(reader: WireReader): OrderedProduceResponse {
  const partitionResponses: PartitionResponse[] = [];
  const partitionErrors: PartitionError[] = [];
  let totalMessages: number = 0;
  let successfulMessages: number = 0;
  const statuses: number[] = [];
  const partitions: number[] = [];
  const offsets: number[] = [];
  const sequences: number[] = [];
  const cancelResults: number[] = [];
  const routeEpochs: number[] = [];
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 10: partitionResponses.push(readPartitionResponse(innerReader(reader))); break;
      case 18: partitionErrors.push(readPartitionError(innerReader(reader))); break;
      case 24: totalMessages = reader.varint(); break;
      case 32: successfulMessages = reader.varint(); break;
      case 42: case 40: reader.repeated(tag & 7, statuses); break;
      case 50: case 48: reader.repeated(tag & 7, partitions); break;
      case 58: case 56: reader.repeated(tag & 7, offsets); break;
      case 66: case 64: reader.repeated(tag & 7, sequences); break;
      case 74: case 72: reader.repeated(tag & 7, cancelResults); break;
      case 82: case 80: reader.repeated(tag & 7, routeEpochs); break;
      default: reader.skip(tag & 7);
    }
  }
  return { partitionResponses, partitionErrors, totalMessages, successfulMessages, statuses, partitions, offsets, sequences, cancelResults, routeEpochs };
}

/** The bytes of OrderedProduceResponse. */
export const encodeOrderedProduceResponse = (from: Fields<OrderedProduceResponse>): Buffer => encode(writeOrderedProduceResponse, from);

/** Reads OrderedProduceResponse. Throws a RangeError where the bytes are none. */
export const decodeOrderedProduceResponse = (bytes: Buffer): OrderedProduceResponse => readOrderedProduceResponse(new WireReader(bytes));

/** Appends the fields of OrderedProduceCall. */
export function writeOrderedProduceCall(writer: WireWriter, from: Fields<OrderedProduceCall>): void {
  writer.varintField(1, from.call ?? 0);
  writer.varintField(2, from.timeoutMs ?? 0);
  if (from.request) bytesField(writer, 15, from.request);
}

/** Appends the fields of OrderedProduceReply. */
export function writeOrderedProduceReply(writer: WireWriter, from: Fields<OrderedProduceReply>): void {
  writer.varintField(1, from.call ?? 0);
  if (from.response) bytesField(writer, 2, from.response);
  if (from.error) messageField(writer, 3, from.error, writeCallError);
}

/** Reads OrderedProduceReply. Throws a RangeError where the bytes are none. */
export function readOrderedProduceReply(reader: WireReader): OrderedProduceReply {
  let call: number = 0;
  let response: Buffer | null = null;
  let error: CallError | null = null;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 8: call = reader.varint(); break;
      case 18: response = reader.delimited(); break;
      case 26: error = readCallError(innerReader(reader)); break;
      default: reader.skip(tag & 7);
    }
  }
  return { call, response, error };
}

/** Appends the fields of CallError. */
function writeCallError(writer: WireWriter, from: Fields<CallError>): void {
  writer.stringField(1, from.code ?? '');
  writer.stringField(2, from.message ?? '');
  writer.varintField(3, from.notApplied ? 1 : 0);
  writer.stringField(4, from.leaderAddress ?? '');
  writer.stringField(5, from.limit ?? '');
  writer.varintField(6, from.retryAfterMs ?? 0);
  writer.varintField(7, from.retryable ? 1 : 0);
  writer.packedField(8, from.refusedRuns ?? NONE);
  if (from.firstReceipt) messageField(writer, 9, from.firstReceipt, writeFirstReceipt);
}

/** Reads CallError. Throws a RangeError where the bytes are none. */
function readCallError(reader: WireReader): CallError {
  let code: string = '';
  let message: string = '';
  let notApplied: boolean = false;
  let leaderAddress: string = '';
  let limit: string = '';
  let retryAfterMs: number = 0;
  let retryable: boolean = false;
  const refusedRuns: number[] = [];
  let firstReceipt: FirstReceipt | null = null;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 10: code = reader.string(); break;
      case 18: message = reader.string(); break;
      case 24: notApplied = reader.varint() !== 0; break;
      case 34: leaderAddress = reader.string(); break;
      case 42: limit = reader.string(); break;
      case 48: retryAfterMs = reader.varint(); break;
      case 56: retryable = reader.varint() !== 0; break;
      case 66: case 64: reader.repeated(tag & 7, refusedRuns); break;
      case 74: firstReceipt = readFirstReceipt(innerReader(reader)); break;
      default: reader.skip(tag & 7);
    }
  }
  return { code, message, notApplied, leaderAddress, limit, retryAfterMs, retryable, refusedRuns, firstReceipt };
}

/** Appends the fields of FirstReceipt. */
function writeFirstReceipt(writer: WireWriter, from: Fields<FirstReceipt>): void {
  writer.varintField(1, from.partition ?? 0);
  writer.varintField(2, from.offset ?? 0);
  writer.varintField(3, from.sequence ?? 0);
  writer.varintField(4, from.routeEpoch ?? 0);
}

/** Reads FirstReceipt. Throws a RangeError where the bytes are none. */
function readFirstReceipt(reader: WireReader): FirstReceipt {
  let partition: number = 0;
  let offset: number = 0;
  let sequence: number = 0;
  let routeEpoch: number = 0;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 8: partition = reader.varint(); break;
      case 16: offset = reader.varint(); break;
      case 24: sequence = reader.varint(); break;
      case 32: routeEpoch = reader.varint(); break;
      default: reader.skip(tag & 7);
    }
  }
  return { partition, offset, sequence, routeEpoch };
}

/** Appends the fields of PartitionResponse. */
function writePartitionResponse(writer: WireWriter, from: Fields<PartitionResponse>): void {
  writer.varintField(1, from.partition ?? 0);
  writer.varintField(2, from.messages ?? 0);
  writer.varintField(3, from.baseOffset ?? 0);
  writer.int64Field(4, from.timestampMs ?? 0);
  writer.varintField(5, from.leader ?? 0);
}

/** Reads PartitionResponse. Throws a RangeError where the bytes are none. */
function readPartitionResponse(reader: WireReader): PartitionResponse {
  let partition: number = 0;
  let messages: number = 0;
  let baseOffset: number = 0;
  let timestampMs: number = 0;
  let leader: number = 0;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 8: partition = reader.varint(); break;
      case 16: messages = reader.varint(); break;
      case 24: baseOffset = reader.varint(); break;
      case 32: timestampMs = reader.int64(); break;
      case 40: leader = reader.varint(); break;
      default: reader.skip(tag & 7);
    }
  }
  return { partition, messages, baseOffset, timestampMs, leader };
}

/** Appends the fields of PartitionError. */
function writePartitionError(writer: WireWriter, from: Fields<PartitionError>): void {
  writer.varintField(1, from.partition ?? 0);
  writer.stringField(2, from.code ?? '');
  writer.stringField(3, from.message ?? '');
  writer.varintField(4, from.notApplied ? 1 : 0);
  writer.packedField(5, from.messageIndexes ?? NONE);
  writer.stringField(6, from.leaderAddress ?? '');
  writer.varintField(7, from.currentSequence ?? 0);
  writer.varintField(8, from.retryable ? 1 : 0);
  if (from.firstReceipt) messageField(writer, 9, from.firstReceipt, writeFirstReceipt);
}

/** Reads PartitionError. Throws a RangeError where the bytes are none. */
function readPartitionError(reader: WireReader): PartitionError {
  let partition: number = 0;
  let code: string = '';
  let message: string = '';
  let notApplied: boolean = false;
  const messageIndexes: number[] = [];
  let leaderAddress: string = '';
  let currentSequence: number = 0;
  let retryable: boolean = false;
  let firstReceipt: FirstReceipt | null = null;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 8: partition = reader.varint(); break;
      case 18: code = reader.string(); break;
      case 26: message = reader.string(); break;
      case 32: notApplied = reader.varint() !== 0; break;
      case 42: case 40: reader.repeated(tag & 7, messageIndexes); break;
      case 50: leaderAddress = reader.string(); break;
      case 56: currentSequence = reader.varint(); break;
      case 64: retryable = reader.varint() !== 0; break;
      case 74: firstReceipt = readFirstReceipt(innerReader(reader)); break;
      default: reader.skip(tag & 7);
    }
  }
  return { partition, code, message, notApplied, messageIndexes, leaderAddress, currentSequence, retryable, firstReceipt };
}

/** Appends the fields of ProduceRequest, except its messages. */
export function writeProduceRequest(writer: WireWriter, from: Fields<ProduceRequest>): void {
  writer.stringField(1, from.topic ?? '');
  writer.varintField(2, from.partition ?? 0);
}

/** Appends the fields of ProduceResponse. */
export function writeProduceResponse(writer: WireWriter, from: Fields<ProduceResponse>): void {
  writer.varintField(1, from.partition ?? 0);
  writer.varintField(2, from.baseOffset ?? 0);
  writer.varintField(3, from.messages ?? 0);
  writer.int64Field(4, from.timestampMs ?? 0);
}

/** Reads ProduceResponse. Throws a RangeError where the bytes are none. */
export function readProduceResponse(reader: WireReader): ProduceResponse {
  let partition: number = 0;
  let baseOffset: number = 0;
  let messages: number = 0;
  let timestampMs: number = 0;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 8: partition = reader.varint(); break;
      case 16: baseOffset = reader.varint(); break;
      case 24: messages = reader.varint(); break;
      case 32: timestampMs = reader.int64(); break;
      default: reader.skip(tag & 7);
    }
  }
  return { partition, baseOffset, messages, timestampMs };
}

/** The bytes of ProduceResponse. */
export const encodeProduceResponse = (from: Fields<ProduceResponse>): Buffer => encode(writeProduceResponse, from);

/** Reads ProduceResponse. Throws a RangeError where the bytes are none. */
export const decodeProduceResponse = (bytes: Buffer): ProduceResponse => readProduceResponse(new WireReader(bytes));

/** Appends the fields of FetchResponse, except its messages. */
export function writeFetchResponse(writer: WireWriter, from: Fields<FetchResponse>): void {
  writer.varintField(1, from.partition ?? 0);
  writer.varintField(2, from.baseOffset ?? 0);
  writer.varintField(3, from.highWatermark ?? 0);
  writer.packedField(4, from.runLengths ?? NONE);
  writer.packedField(5, from.runSequences ?? NONE);
  writer.packedField(6, from.runRouteEpochs ?? NONE);
  writer.packedField(7, from.runTimestampsMs ?? NONE);
  writer.packedField(8, from.runOffsets ?? NONE);
  writer.varintField(9, from.routeEpoch ?? 0);
  writer.varintField(10, from.groupPartition ?? 0);
  writer.varintField(11, from.groupRouteEpoch ?? 0);
  writer.varintField(12, from.removedMessages ?? 0);
  writer.varintField(13, from.passedSequence ?? 0);
  writer.stringField(14, from.resetReason ?? '');
  writer.stringField(16, from.position ?? '');
  writer.stringField(17, from.history ?? '');
  writer.packedField(18, from.afterPartitions ?? NONE);
  writer.packedField(19, from.afterOffsets ?? NONE);
}

/** {@link FetchResponse} as read. */
export type DecodedFetchResponse = FetchResponse & StoredMessages;

/** Reads FetchResponse. Throws a RangeError where the bytes are none. */
export function readFetchResponse(reader: WireReader): DecodedFetchResponse {
  let partition: number = 0;
  let baseOffset: number = 0;
  let highWatermark: number = 0;
  const runLengths: number[] = [];
  const runSequences: number[] = [];
  const runRouteEpochs: number[] = [];
  const runTimestampsMs: number[] = [];
  const runOffsets: number[] = [];
  let routeEpoch: number = 0;
  let groupPartition: number = 0;
  let groupRouteEpoch: number = 0;
  let removedMessages: number = 0;
  let passedSequence: number = 0;
  let resetReason: string = '';
  let position: string = '';
  let history: string = '';
  const afterPartitions: number[] = [];
  const afterOffsets: number[] = [];
  const messageStarts: number[] = [];
  const messageEnds: number[] = [];
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 122: {
        const end = reader.delimitedEnd();
        messageStarts.push(reader.position);
        messageEnds.push(end);
        reader.position = end;
        break;
      }
      case 8: partition = reader.varint(); break;
      case 16: baseOffset = reader.varint(); break;
      case 24: highWatermark = reader.varint(); break;
      case 34: case 32: reader.repeated(tag & 7, runLengths); break;
      case 42: case 40: reader.repeated(tag & 7, runSequences); break;
      case 50: case 48: reader.repeated(tag & 7, runRouteEpochs); break;
      case 58: case 56: reader.repeated(tag & 7, runTimestampsMs, true); break;
      case 66: case 64: reader.repeated(tag & 7, runOffsets); break;
      case 72: routeEpoch = reader.varint(); break;
      case 80: groupPartition = reader.varint(); break;
      case 88: groupRouteEpoch = reader.varint(); break;
      case 96: removedMessages = reader.varint(); break;
      case 104: passedSequence = reader.varint(); break;
      case 114: resetReason = reader.string(); break;
      case 130: position = reader.string(); break;
      case 138: history = reader.string(); break;
      case 146: case 144: reader.repeated(tag & 7, afterPartitions); break;
      case 154: case 152: reader.repeated(tag & 7, afterOffsets); break;
      default: reader.skip(tag & 7);
    }
  }
  return { partition, baseOffset, highWatermark, runLengths, runSequences, runRouteEpochs, runTimestampsMs, runOffsets, routeEpoch, groupPartition, groupRouteEpoch, removedMessages, passedSequence, resetReason, position, history, afterPartitions, afterOffsets, bytes: reader.bytes, messageStarts, messageEnds };
}

/** The bytes of FetchResponse. `messages` holds its messages as they are stored: tag, length, bytes. */
export const encodeFetchResponse = (from: Fields<FetchResponse>, messages: readonly Uint8Array[]): Buffer => encode(writeFetchResponse, from, messages);

/** Reads FetchResponse. Throws a RangeError where the bytes are none. */
export const decodeFetchResponse = (bytes: Buffer): DecodedFetchResponse => readFetchResponse(new WireReader(bytes));

/** Appends the fields of TimerChange. */
function writeTimerChange(writer: WireWriter, from: Fields<TimerChange>): void {
  writer.stringField(1, from.group ?? '');
  writer.stringField(2, from.name ?? '');
  writer.varintField(3, from.afterMs ?? 0);
  writer.varintField(4, from.atMs ?? 0);
  writer.varintField(5, from.cancel ? 1 : 0);
  writer.varintField(6, from.timersOnly ? 1 : 0);
  writer.varintField(7, from.shared ? 1 : 0);
  if (from.message) bytesField(writer, 15, from.message);
}

/** Reads TimerChange. Throws a RangeError where the bytes are none. */
function readTimerChange(reader: WireReader): TimerChange {
  let group: string = '';
  let name: string = '';
  let afterMs: number = 0;
  let atMs: number = 0;
  let cancel: boolean = false;
  let timersOnly: boolean = false;
  let shared: boolean = false;
  let message: Buffer | null = null;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 10: group = reader.string(); break;
      case 18: name = reader.string(); break;
      case 24: afterMs = reader.varint(); break;
      case 32: atMs = reader.varint(); break;
      case 40: cancel = reader.varint() !== 0; break;
      case 48: timersOnly = reader.varint() !== 0; break;
      case 56: shared = reader.varint() !== 0; break;
      case 122: message = reader.delimited(); break;
      default: reader.skip(tag & 7);
    }
  }
  return { group, name, afterMs, atMs, cancel, timersOnly, shared, message };
}

/** Appends the fields of Effects. */
function writeEffects(writer: WireWriter, from: Fields<Effects>): void {
  if (from.state?.length) bytesField(writer, 1, from.state);
  writer.varintField(2, from.clearsState ? 1 : 0);
  if (from.emits?.length) for (const one of from.emits) messageField(writer, 3, one, writeEmit);
  if (from.timers?.length) for (const one of from.timers) messageField(writer, 4, one, writeTimerChange);
  if (from.replies?.length) for (const one of from.replies) messageField(writer, 5, one, writeReply);
}

/** Reads Effects. Throws a RangeError where the bytes are none. */
function readEffects(reader: WireReader): Effects {
  let state: Uint8Array = NO_BYTES;
  let clearsState: boolean = false;
  const emits: Emit[] = [];
  const timers: TimerChange[] = [];
  const replies: Reply[] = [];
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 10: state = reader.delimited(); break;
      case 16: clearsState = reader.varint() !== 0; break;
      case 26: emits.push(readEmit(innerReader(reader))); break;
      case 34: timers.push(readTimerChange(innerReader(reader))); break;
      case 42: replies.push(readReply(innerReader(reader))); break;
      default: reader.skip(tag & 7);
    }
  }
  return { state, clearsState, emits, timers, replies };
}

/** Appends the fields of Reply. */
function writeReply(writer: WireWriter, from: Fields<Reply>): void {
  writer.varintField(1, from.sequence ?? 0);
  if (from.value?.length) bytesField(writer, 2, from.value);
  writer.varintField(3, from.refused ? 1 : 0);
}

/** Reads Reply. Throws a RangeError where the bytes are none. */
function readReply(reader: WireReader): Reply {
  let sequence: number = 0;
  let value: Uint8Array = NO_BYTES;
  let refused: boolean = false;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 8: sequence = reader.varint(); break;
      case 18: value = reader.delimited(); break;
      case 24: refused = reader.varint() !== 0; break;
      default: reader.skip(tag & 7);
    }
  }
  return { sequence, value, refused };
}

/** Appends the fields of Emit. */
function writeEmit(writer: WireWriter, from: Fields<Emit>): void {
  writer.stringField(1, from.topic ?? '');
  if (from.message) bytesField(writer, 15, from.message);
}

/** Reads Emit. Throws a RangeError where the bytes are none. */
function readEmit(reader: WireReader): Emit {
  let topic: string = '';
  let message: Buffer | null = null;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 10: topic = reader.string(); break;
      case 122: message = reader.delimited(); break;
      default: reader.skip(tag & 7);
    }
  }
  return { topic, message };
}

/** Appends the fields of ConsumeRequest. */
export function writeConsumeRequest(writer: WireWriter, from: Fields<ConsumeRequest>): void {
  if (from.open) messageField(writer, 1, from.open, writeConsumeOpen);
  writer.varintField(2, from.creditMessages ?? 0);
  writer.varintField(3, from.creditBytes ?? 0);
  writer.packedField(4, from.settleKinds ?? NONE);
  writer.packedField(5, from.settlePartitions ?? NONE);
  writer.packedField(6, from.settleTokenEpochs ?? NONE);
  writer.packedField(7, from.settleTokenCounters ?? NONE);
  writer.packedField(8, from.settleSequences ?? NONE);
  writer.packedField(9, from.settleMilliseconds ?? NONE);
  if (from.settleReasons?.length) for (const one of from.settleReasons) stringItem(writer, 10, one);
  writer.varintField(11, from.leave ? 1 : 0);
  writer.varintField(12, from.withdrawMessages ?? 0);
  writer.varintField(13, from.groupMessages ?? 0);
  writer.varintField(14, from.reservedMessages ?? 0);
  writer.packedField(15, from.settleGroupMessages ?? NONE);
  writer.varintField(16, from.seeksQuiet ? 1 : 0);
  writer.varintField(17, from.taskMessages ?? 0);
  writer.varintField(18, from.ping ? 1 : 0);
  if (from.steps?.length) for (const one of from.steps) messageField(writer, 19, one, writeStep);
  writer.varintField(20, from.recallsObeyed ?? 0);
  writer.varintField(21, from.retriesBelow ?? 0);
  writer.varintField(22, from.closing ? 1 : 0);
}

/** Reads ConsumeRequest. Throws a RangeError where the bytes are none. */
export function readConsumeRequest(reader: WireReader): ConsumeRequest {
  let open: ConsumeOpen | null = null;
  let creditMessages: number = 0;
  let creditBytes: number = 0;
  const settleKinds: number[] = [];
  const settlePartitions: number[] = [];
  const settleTokenEpochs: number[] = [];
  const settleTokenCounters: number[] = [];
  const settleSequences: number[] = [];
  const settleMilliseconds: number[] = [];
  const settleReasons: string[] = [];
  let leave: boolean = false;
  let withdrawMessages: number = 0;
  let groupMessages: number = 0;
  let reservedMessages: number = 0;
  const settleGroupMessages: number[] = [];
  let seeksQuiet: boolean = false;
  let taskMessages: number = 0;
  let ping: boolean = false;
  const steps: Step[] = [];
  let recallsObeyed: number = 0;
  let retriesBelow: number = 0;
  let closing: boolean = false;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 10: open = readConsumeOpen(innerReader(reader)); break;
      case 16: creditMessages = reader.varint(); break;
      case 24: creditBytes = reader.varint(); break;
      case 34: case 32: reader.repeated(tag & 7, settleKinds); break;
      case 42: case 40: reader.repeated(tag & 7, settlePartitions); break;
      case 50: case 48: reader.repeated(tag & 7, settleTokenEpochs); break;
      case 58: case 56: reader.repeated(tag & 7, settleTokenCounters); break;
      case 66: case 64: reader.repeated(tag & 7, settleSequences); break;
      case 74: case 72: reader.repeated(tag & 7, settleMilliseconds); break;
      case 82: settleReasons.push(reader.string()); break;
      case 88: leave = reader.varint() !== 0; break;
      case 96: withdrawMessages = reader.varint(); break;
      case 104: groupMessages = reader.varint(); break;
      case 112: reservedMessages = reader.varint(); break;
      case 122: case 120: reader.repeated(tag & 7, settleGroupMessages); break;
      case 128: seeksQuiet = reader.varint() !== 0; break;
      case 136: taskMessages = reader.varint(); break;
      case 144: ping = reader.varint() !== 0; break;
      case 154: steps.push(readStep(innerReader(reader))); break;
      case 160: recallsObeyed = reader.varint(); break;
      case 168: retriesBelow = reader.varint(); break;
      case 176: closing = reader.varint() !== 0; break;
      default: reader.skip(tag & 7);
    }
  }
  return { open, creditMessages, creditBytes, settleKinds, settlePartitions, settleTokenEpochs, settleTokenCounters, settleSequences, settleMilliseconds, settleReasons, leave, withdrawMessages, groupMessages, reservedMessages, settleGroupMessages, seeksQuiet, taskMessages, ping, steps, recallsObeyed, retriesBelow, closing };
}

/** Appends the fields of ConsumeOpen. */
function writeConsumeOpen(writer: WireWriter, from: Fields<ConsumeOpen>): void {
  writer.stringField(1, from.topic ?? '');
  writer.stringField(2, from.subscription ?? '');
  writer.stringField(3, from.consumer ?? '');
  writer.stringField(4, from.session ?? '');
  if (from.resumeGroups?.length) for (const one of from.resumeGroups) stringItem(writer, 5, one);
  writer.packedField(6, from.resumePartitions ?? NONE);
  writer.packedField(7, from.resumeRouteEpochs ?? NONE);
  writer.packedField(8, from.resumeTokenEpochs ?? NONE);
  writer.packedField(9, from.resumeTokenCounters ?? NONE);
  writer.packedField(10, from.resumeSequences ?? NONE);
  writer.packedField(11, from.resumeHeadOffsets ?? NONE);
  writer.packedField(12, from.resumeHeadAttempts ?? NONE);
  writer.packedField(13, from.resumeSettledSequences ?? NONE);
  writer.varintField(14, from.announces ? 1 : 0);
  writer.varintField(15, from.exactBytes ? 1 : 0);
  writer.varintField(16, from.groupMessagesMax ?? 0);
  writer.varintField(17, from.node ?? 0);
  writer.packedField(18, from.unlistedPartitions ?? NONE);
  writer.varintField(19, from.steps ? 1 : 0);
  writer.varintField(20, from.streamNumber ?? 0);
}

/** Reads ConsumeOpen. Throws a RangeError where the bytes are none. */
function readConsumeOpen(reader: WireReader): ConsumeOpen {
  let topic: string = '';
  let subscription: string = '';
  let consumer: string = '';
  let session: string = '';
  const resumeGroups: string[] = [];
  const resumePartitions: number[] = [];
  const resumeRouteEpochs: number[] = [];
  const resumeTokenEpochs: number[] = [];
  const resumeTokenCounters: number[] = [];
  const resumeSequences: number[] = [];
  const resumeHeadOffsets: number[] = [];
  const resumeHeadAttempts: number[] = [];
  const resumeSettledSequences: number[] = [];
  let announces: boolean = false;
  let exactBytes: boolean = false;
  let groupMessagesMax: number = 0;
  let node: number = 0;
  const unlistedPartitions: number[] = [];
  let steps: boolean = false;
  let streamNumber: number = 0;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 10: topic = reader.string(); break;
      case 18: subscription = reader.string(); break;
      case 26: consumer = reader.string(); break;
      case 34: session = reader.string(); break;
      case 42: resumeGroups.push(reader.string()); break;
      case 50: case 48: reader.repeated(tag & 7, resumePartitions); break;
      case 58: case 56: reader.repeated(tag & 7, resumeRouteEpochs); break;
      case 66: case 64: reader.repeated(tag & 7, resumeTokenEpochs); break;
      case 74: case 72: reader.repeated(tag & 7, resumeTokenCounters); break;
      case 82: case 80: reader.repeated(tag & 7, resumeSequences); break;
      case 90: case 88: reader.repeated(tag & 7, resumeHeadOffsets); break;
      case 98: case 96: reader.repeated(tag & 7, resumeHeadAttempts); break;
      case 106: case 104: reader.repeated(tag & 7, resumeSettledSequences); break;
      case 112: announces = reader.varint() !== 0; break;
      case 120: exactBytes = reader.varint() !== 0; break;
      case 128: groupMessagesMax = reader.varint(); break;
      case 136: node = reader.varint(); break;
      case 146: case 144: reader.repeated(tag & 7, unlistedPartitions); break;
      case 152: steps = reader.varint() !== 0; break;
      case 160: streamNumber = reader.varint(); break;
      default: reader.skip(tag & 7);
    }
  }
  return { topic, subscription, consumer, session, resumeGroups, resumePartitions, resumeRouteEpochs, resumeTokenEpochs, resumeTokenCounters, resumeSequences, resumeHeadOffsets, resumeHeadAttempts, resumeSettledSequences, announces, exactBytes, groupMessagesMax, node, unlistedPartitions, steps, streamNumber };
}

/** Appends the fields of ConsumeResponse, except its messages. */
export function writeConsumeResponse(writer: WireWriter, from: Fields<ConsumeResponse>): void {
  writer.varintField(1, from.partition ?? 0);
  writer.packedField(2, from.runLengths ?? NONE);
  writer.packedField(3, from.runOffsets ?? NONE);
  writer.packedField(4, from.runSequences ?? NONE);
  writer.packedField(5, from.runRouteEpochs ?? NONE);
  writer.packedField(6, from.runTimestampsMs ?? NONE);
  writer.packedField(7, from.runAttempts ?? NONE);
  writer.packedField(8, from.runTokenCounters ?? NONE);
  writer.varintField(9, from.tokenEpoch ?? 0);
  writer.varintField(10, from.leaseMilliseconds ?? 0);
  writer.varintField(11, from.settledRows ?? 0);
  writer.packedField(12, from.refusedRows ?? NONE);
  if (from.refusedCodes?.length) for (const one of from.refusedCodes) stringItem(writer, 13, one);
  if (from.events?.length) for (const one of from.events) messageField(writer, 14, one, writeConsumeEvent);
  writer.packedField(16, from.suspectRuns ?? NONE);
  writer.varintField(17, from.generation ?? 0);
  writer.varintField(18, from.quietRuns ?? 0);
  writer.packedField(28, from.dueRuns ?? NONE);
  writer.packedField(19, from.stateRuns ?? NONE);
  if (from.states?.length) for (const one of from.states) bytesField(writer, 20, one);
  writer.varintField(21, from.timerKeeping ?? 0);
  writer.varintField(22, from.canReply ? 1 : 0);
  writer.varintField(23, from.canShareTimers ? 1 : 0);
  writer.varintField(25, from.canRefuse ? 1 : 0);
  writer.varintField(26, from.subscriptionId ?? 0);
  writer.packedField(27, from.suspectWeights ?? NONE);
}

/** {@link ConsumeResponse} as read. */
export type DecodedConsumeResponse = ConsumeResponse & StoredMessages;

/** Reads ConsumeResponse. Throws a RangeError where the bytes are none. */
export function readConsumeResponse(reader: WireReader): DecodedConsumeResponse {
  let partition: number = 0;
  const runLengths: number[] = [];
  const runOffsets: number[] = [];
  const runSequences: number[] = [];
  const runRouteEpochs: number[] = [];
  const runTimestampsMs: number[] = [];
  const runAttempts: number[] = [];
  const runTokenCounters: number[] = [];
  let tokenEpoch: number = 0;
  let leaseMilliseconds: number = 0;
  let settledRows: number = 0;
  const refusedRows: number[] = [];
  const refusedCodes: string[] = [];
  const events: ConsumeEvent[] = [];
  const suspectRuns: number[] = [];
  let generation: number = 0;
  let quietRuns: number = 0;
  const dueRuns: number[] = [];
  const stateRuns: number[] = [];
  const states: Uint8Array[] = [];
  let timerKeeping: number = 0;
  let canReply: boolean = false;
  let canShareTimers: boolean = false;
  let canRefuse: boolean = false;
  let subscriptionId: number = 0;
  const suspectWeights: number[] = [];
  const messageStarts: number[] = [];
  const messageEnds: number[] = [];
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 122: {
        const end = reader.delimitedEnd();
        messageStarts.push(reader.position);
        messageEnds.push(end);
        reader.position = end;
        break;
      }
      case 8: partition = reader.varint(); break;
      case 18: case 16: reader.repeated(tag & 7, runLengths); break;
      case 26: case 24: reader.repeated(tag & 7, runOffsets); break;
      case 34: case 32: reader.repeated(tag & 7, runSequences); break;
      case 42: case 40: reader.repeated(tag & 7, runRouteEpochs); break;
      case 50: case 48: reader.repeated(tag & 7, runTimestampsMs, true); break;
      case 58: case 56: reader.repeated(tag & 7, runAttempts); break;
      case 66: case 64: reader.repeated(tag & 7, runTokenCounters); break;
      case 72: tokenEpoch = reader.varint(); break;
      case 80: leaseMilliseconds = reader.varint(); break;
      case 88: settledRows = reader.varint(); break;
      case 98: case 96: reader.repeated(tag & 7, refusedRows); break;
      case 106: refusedCodes.push(reader.string()); break;
      case 114: events.push(readConsumeEvent(innerReader(reader))); break;
      case 130: case 128: reader.repeated(tag & 7, suspectRuns); break;
      case 136: generation = reader.varint(); break;
      case 144: quietRuns = reader.varint(); break;
      case 226: case 224: reader.repeated(tag & 7, dueRuns); break;
      case 154: case 152: reader.repeated(tag & 7, stateRuns); break;
      case 162: states.push(reader.delimited()); break;
      case 168: timerKeeping = reader.varint(); break;
      case 176: canReply = reader.varint() !== 0; break;
      case 184: canShareTimers = reader.varint() !== 0; break;
      case 200: canRefuse = reader.varint() !== 0; break;
      case 208: subscriptionId = reader.varint(); break;
      case 218: case 216: reader.repeated(tag & 7, suspectWeights); break;
      default: reader.skip(tag & 7);
    }
  }
  return { partition, runLengths, runOffsets, runSequences, runRouteEpochs, runTimestampsMs, runAttempts, runTokenCounters, tokenEpoch, leaseMilliseconds, settledRows, refusedRows, refusedCodes, events, suspectRuns, generation, quietRuns, dueRuns, stateRuns, states, timerKeeping, canReply, canShareTimers, canRefuse, subscriptionId, suspectWeights, bytes: reader.bytes, messageStarts, messageEnds };
}

/** The bytes of ConsumeResponse. `messages` holds its messages as they are stored: tag, length, bytes. */
export const encodeConsumeResponse = (from: Fields<ConsumeResponse>, messages: readonly Uint8Array[]): Buffer => encode(writeConsumeResponse, from, messages);

/** Reads ConsumeResponse. Throws a RangeError where the bytes are none. */
export const decodeConsumeResponse = (bytes: Buffer): DecodedConsumeResponse => readConsumeResponse(new WireReader(bytes));

/** Appends the fields of ConsumeEvent. */
function writeConsumeEvent(writer: WireWriter, from: Fields<ConsumeEvent>): void {
  writer.varintField(1, from.kind ?? 0);
  writer.varintField(2, from.partition ?? 0);
  writer.stringField(3, from.group ?? '');
  writer.varintField(4, from.routeEpoch ?? 0);
  writer.varintField(5, from.tokenEpoch ?? 0);
  writer.varintField(6, from.tokenCounter ?? 0);
  writer.varintField(7, from.firstSequence ?? 0);
  writer.varintField(8, from.lastSequence ?? 0);
  writer.stringField(9, from.leaderAddress ?? '');
  writer.stringField(10, from.code ?? '');
  writer.varintField(11, from.awaitsResume ? 1 : 0);
  writer.varintField(12, from.takesTurns ? 1 : 0);
  writer.varintField(13, from.leaderNode ?? 0);
  writer.varintField(14, from.fillsTasks ? 1 : 0);
  writer.stringField(15, from.stepProblem ?? '');
  writer.varintField(16, from.decidedRows ?? 0);
  writer.varintField(17, from.parks ? 1 : 0);
  writer.varintField(18, from.keepsFailures ? 1 : 0);
  writer.varintField(19, from.knowsSharedTimers ? 1 : 0);
  writer.varintField(20, from.postponesWhole ? 1 : 0);
  writer.varintField(21, from.limitsRetries ? 1 : 0);
}

/** Reads ConsumeEvent. Throws a RangeError where the bytes are none. */
function readConsumeEvent(reader: WireReader): ConsumeEvent {
  let kind: number = 0;
  let partition: number = 0;
  let group: string = '';
  let routeEpoch: number = 0;
  let tokenEpoch: number = 0;
  let tokenCounter: number = 0;
  let firstSequence: number = 0;
  let lastSequence: number = 0;
  let leaderAddress: string = '';
  let code: string = '';
  let awaitsResume: boolean = false;
  let takesTurns: boolean = false;
  let leaderNode: number = 0;
  let fillsTasks: boolean = false;
  let stepProblem: string = '';
  let decidedRows: number = 0;
  let parks: boolean = false;
  let keepsFailures: boolean = false;
  let knowsSharedTimers: boolean = false;
  let postponesWhole: boolean = false;
  let limitsRetries: boolean = false;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 8: kind = reader.varint(); break;
      case 16: partition = reader.varint(); break;
      case 26: group = reader.string(); break;
      case 32: routeEpoch = reader.varint(); break;
      case 40: tokenEpoch = reader.varint(); break;
      case 48: tokenCounter = reader.varint(); break;
      case 56: firstSequence = reader.varint(); break;
      case 64: lastSequence = reader.varint(); break;
      case 74: leaderAddress = reader.string(); break;
      case 82: code = reader.string(); break;
      case 88: awaitsResume = reader.varint() !== 0; break;
      case 96: takesTurns = reader.varint() !== 0; break;
      case 104: leaderNode = reader.varint(); break;
      case 112: fillsTasks = reader.varint() !== 0; break;
      case 122: stepProblem = reader.string(); break;
      case 128: decidedRows = reader.varint(); break;
      case 136: parks = reader.varint() !== 0; break;
      case 144: keepsFailures = reader.varint() !== 0; break;
      case 152: knowsSharedTimers = reader.varint() !== 0; break;
      case 160: postponesWhole = reader.varint() !== 0; break;
      case 168: limitsRetries = reader.varint() !== 0; break;
      default: reader.skip(tag & 7);
    }
  }
  return { kind, partition, group, routeEpoch, tokenEpoch, tokenCounter, firstSequence, lastSequence, leaderAddress, code, awaitsResume, takesTurns, leaderNode, fillsTasks, stepProblem, decidedRows, parks, keepsFailures, knowsSharedTimers, postponesWhole, limitsRetries };
}

/** Appends the fields of Step. */
function writeStep(writer: WireWriter, from: Fields<Step>): void {
  writer.varintField(1, from.firstSequence ?? 0);
  writer.varintField(2, from.checksum ?? 0);
  if (from.effects) messageField(writer, 3, from.effects, writeEffects);
  writer.varintField(4, from.listsNoTimers ? 1 : 0);
}

/** Reads Step. Throws a RangeError where the bytes are none. */
function readStep(reader: WireReader): Step {
  let firstSequence: number = 0;
  let checksum: number = 0;
  let effects: Effects | null = null;
  let listsNoTimers: boolean = false;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 8: firstSequence = reader.varint(); break;
      case 16: checksum = reader.varint(); break;
      case 26: effects = readEffects(innerReader(reader)); break;
      case 32: listsNoTimers = reader.varint() !== 0; break;
      default: reader.skip(tag & 7);
    }
  }
  return { firstSequence, checksum, effects, listsNoTimers };
}

/** Appends the fields of StoredState. */
export function writeStoredState(writer: WireWriter, from: Fields<StoredState>): void {
  if (from.state?.length) bytesField(writer, 1, from.state);
  if (from.timers?.length) for (const one of from.timers) messageField(writer, 2, one, writeStoredTimer);
}

/** Reads StoredState. Throws a RangeError where the bytes are none. */
export function readStoredState(reader: WireReader): StoredState {
  let state: Uint8Array = NO_BYTES;
  const timers: StoredTimer[] = [];
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 10: state = reader.delimited(); break;
      case 18: timers.push(readStoredTimer(innerReader(reader))); break;
      default: reader.skip(tag & 7);
    }
  }
  return { state, timers };
}

/** Appends the fields of StoredTimer. */
function writeStoredTimer(writer: WireWriter, from: Fields<StoredTimer>): void {
  writer.stringField(1, from.name ?? '');
  writer.varintField(2, from.sequence ?? 0);
  writer.varintField(3, from.dueMs ?? 0);
}

/** Reads StoredTimer. Throws a RangeError where the bytes are none. */
function readStoredTimer(reader: WireReader): StoredTimer {
  let name: string = '';
  let sequence: number = 0;
  let dueMs: number = 0;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 10: name = reader.string(); break;
      case 16: sequence = reader.varint(); break;
      case 24: dueMs = reader.varint(); break;
      default: reader.skip(tag & 7);
    }
  }
  return { name, sequence, dueMs };
}

/** Appends the fields of WorkRequest. */
export function writeWorkRequest(writer: WireWriter, from: Fields<WorkRequest>): void {
  if (from.open) messageField(writer, 1, from.open, writeWorkOpen);
  if (from.results?.length) for (const one of from.results) messageField(writer, 2, one, writeTaskResult);
  writer.varintField(3, from.stop ? 1 : 0);
  if (from.slots) messageField(writer, 4, from.slots, writeWorkSlots);
  writer.varintField(5, from.takesAhead ? 1 : 0);
  if (from.progress?.length) for (const one of from.progress) messageField(writer, 6, one, writeTaskProgress);
  writer.varintField(7, from.takesStepsAhead ? 1 : 0);
}

/** Reads WorkRequest. Throws a RangeError where the bytes are none. */
export function readWorkRequest(reader: WireReader): WorkRequest {
  let open: WorkOpen | null = null;
  const results: TaskResult[] = [];
  let stop: boolean = false;
  let slots: WorkSlots | null = null;
  let takesAhead: boolean = false;
  const progress: TaskProgress[] = [];
  let takesStepsAhead: boolean = false;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 10: open = readWorkOpen(innerReader(reader)); break;
      case 18: results.push(readTaskResult(innerReader(reader))); break;
      case 24: stop = reader.varint() !== 0; break;
      case 34: slots = readWorkSlots(innerReader(reader)); break;
      case 40: takesAhead = reader.varint() !== 0; break;
      case 50: progress.push(readTaskProgress(innerReader(reader))); break;
      case 56: takesStepsAhead = reader.varint() !== 0; break;
      default: reader.skip(tag & 7);
    }
  }
  return { open, results, stop, slots, takesAhead, progress, takesStepsAhead };
}

/** Appends the fields of WorkSlots. */
function writeWorkSlots(writer: WireWriter, from: Fields<WorkSlots>): void {
  writer.varintField(1, from.slots ?? 0);
}

/** Reads WorkSlots. Throws a RangeError where the bytes are none. */
function readWorkSlots(reader: WireReader): WorkSlots {
  let slots: number = 0;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 8: slots = reader.varint(); break;
      default: reader.skip(tag & 7);
    }
  }
  return { slots };
}

/** Appends the fields of TaskProgress. */
function writeTaskProgress(writer: WireWriter, from: Fields<TaskProgress>): void {
  writer.varintField(1, from.task ?? 0);
  writer.varintField(2, from.doneMessages ?? 0);
}

/** Reads TaskProgress. Throws a RangeError where the bytes are none. */
function readTaskProgress(reader: WireReader): TaskProgress {
  let task: number = 0;
  let doneMessages: number = 0;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 8: task = reader.varint(); break;
      case 16: doneMessages = reader.varint(); break;
      default: reader.skip(tag & 7);
    }
  }
  return { task, doneMessages };
}

/** Appends the fields of WorkOpen. */
function writeWorkOpen(writer: WireWriter, from: Fields<WorkOpen>): void {
  writer.stringField(1, from.topic ?? '');
  writer.stringField(2, from.subscription ?? '');
  writer.stringField(3, from.worker ?? '');
  writer.varintField(4, from.concurrency ?? 0);
  writer.varintField(5, from.messagesPerTask ?? 0);
  writer.varintField(6, from.taskTimeoutMs ?? 0);
  writer.varintField(7, from.answersHeartbeats ? 1 : 0);
  writer.varintField(8, from.batch ?? 0);
}

/** Reads WorkOpen. Throws a RangeError where the bytes are none. */
function readWorkOpen(reader: WireReader): WorkOpen {
  let topic: string = '';
  let subscription: string = '';
  let worker: string = '';
  let concurrency: number = 0;
  let messagesPerTask: number = 0;
  let taskTimeoutMs: number = 0;
  let answersHeartbeats: boolean = false;
  let batch: number = 0;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 10: topic = reader.string(); break;
      case 18: subscription = reader.string(); break;
      case 26: worker = reader.string(); break;
      case 32: concurrency = reader.varint(); break;
      case 40: messagesPerTask = reader.varint(); break;
      case 48: taskTimeoutMs = reader.varint(); break;
      case 56: answersHeartbeats = reader.varint() !== 0; break;
      case 64: batch = reader.varint(); break;
      default: reader.skip(tag & 7);
    }
  }
  return { topic, subscription, worker, concurrency, messagesPerTask, taskTimeoutMs, answersHeartbeats, batch };
}

/** Appends the fields of WorkResponse. */
export function writeWorkResponse(writer: WireWriter, from: Fields<WorkResponse>): void {
  if (from.tasks?.length) for (const one of from.tasks) messageField(writer, 1, one, writeTask);
  writer.packedField(2, from.lostTasks ?? NONE);
  writer.varintField(3, from.extraWaitMs ?? 0);
  if (from.status) messageField(writer, 4, from.status, writeWorkStatus);
  writer.packedField(5, from.cancelledTasks ?? NONE);
}

/** Reads WorkResponse. Throws a RangeError where the bytes are none. */
export function readWorkResponse(reader: WireReader): WorkResponse {
  const tasks: Task[] = [];
  const lostTasks: number[] = [];
  let extraWaitMs: number = 0;
  let status: WorkStatus | null = null;
  const cancelledTasks: number[] = [];
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 10: tasks.push(readTask(innerReader(reader))); break;
      case 18: case 16: reader.repeated(tag & 7, lostTasks); break;
      case 24: extraWaitMs = reader.varint(); break;
      case 34: status = readWorkStatus(innerReader(reader)); break;
      case 42: case 40: reader.repeated(tag & 7, cancelledTasks); break;
      default: reader.skip(tag & 7);
    }
  }
  return { tasks, lostTasks, extraWaitMs, status, cancelledTasks };
}

/** The bytes of WorkResponse. */
export const encodeWorkResponse = (from: Fields<WorkResponse>): Buffer => encode(writeWorkResponse, from);

/** Reads WorkResponse. Throws a RangeError where the bytes are none. */
export const decodeWorkResponse = (bytes: Buffer): WorkResponse => readWorkResponse(new WireReader(bytes));

/** Appends the fields of WorkStatus. */
function writeWorkStatus(writer: WireWriter, from: Fields<WorkStatus>): void {
  writer.packedField(1, from.missingPartitions ?? NONE);
  writer.varintField(2, from.givesStepsAhead ? 1 : 0);
}

/** Reads WorkStatus. Throws a RangeError where the bytes are none. */
function readWorkStatus(reader: WireReader): WorkStatus {
  const missingPartitions: number[] = [];
  let givesStepsAhead: boolean = false;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 10: case 8: reader.repeated(tag & 7, missingPartitions); break;
      case 16: givesStepsAhead = reader.varint() !== 0; break;
      default: reader.skip(tag & 7);
    }
  }
  return { missingPartitions, givesStepsAhead };
}

/** Appends the fields of Task, except its messages. */
export function writeTask(writer: WireWriter, from: Fields<Task>): void {
  writer.varintField(1, from.id ?? 0);
  writer.stringField(2, from.group ?? '');
  writer.packedField(4, from.sequences ?? NONE);
  writer.packedField(5, from.offsets ?? NONE);
  writer.packedField(6, from.timestampsMs ?? NONE);
  writer.varintField(7, from.partition ?? 0);
  writer.varintField(8, from.attempt ?? 0);
  if (from.token) messageField(writer, 9, from.token, writeFencingToken);
  if (from.state?.length) bytesField(writer, 10, from.state);
  writer.varintField(11, from.canPark ? 1 : 0);
  writer.varintField(12, from.canReply ? 1 : 0);
  writer.varintField(13, from.canKeepFailures ? 1 : 0);
  writer.varintField(14, from.canPostponeWhole ? 1 : 0);
  writer.varintField(15, from.canShareTimers ? 1 : 0);
  writer.varintField(16, from.timerHorizonMs ?? 0);
  if (from.parts?.length) for (const one of from.parts) messageField(writer, 17, one, writeTask);
}

/** {@link Task} as read. */
export type DecodedTask = Task & StoredMessages;

/** Reads Task. Throws a RangeError where the bytes are none. */
export function readTask(reader: WireReader): DecodedTask {
  let id: number = 0;
  let group: string = '';
  const sequences: number[] = [];
  const offsets: number[] = [];
  const timestampsMs: number[] = [];
  let partition: number = 0;
  let attempt: number = 0;
  let token: FencingToken | null = null;
  let state: Uint8Array = NO_BYTES;
  let canPark: boolean = false;
  let canReply: boolean = false;
  let canKeepFailures: boolean = false;
  let canPostponeWhole: boolean = false;
  let canShareTimers: boolean = false;
  let timerHorizonMs: number = 0;
  const parts: Task[] = [];
  const messageStarts: number[] = [];
  const messageEnds: number[] = [];
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 26: {
        const end = reader.delimitedEnd();
        messageStarts.push(reader.position);
        messageEnds.push(end);
        reader.position = end;
        break;
      }
      case 8: id = reader.varint(); break;
      case 18: group = reader.string(); break;
      case 34: case 32: reader.repeated(tag & 7, sequences); break;
      case 42: case 40: reader.repeated(tag & 7, offsets); break;
      case 50: case 48: reader.repeated(tag & 7, timestampsMs, true); break;
      case 56: partition = reader.varint(); break;
      case 64: attempt = reader.varint(); break;
      case 74: token = readFencingToken(innerReader(reader)); break;
      case 82: state = reader.delimited(); break;
      case 88: canPark = reader.varint() !== 0; break;
      case 96: canReply = reader.varint() !== 0; break;
      case 104: canKeepFailures = reader.varint() !== 0; break;
      case 112: canPostponeWhole = reader.varint() !== 0; break;
      case 120: canShareTimers = reader.varint() !== 0; break;
      case 128: timerHorizonMs = reader.varint(); break;
      case 138: parts.push(readTask(innerReader(reader))); break;
      default: reader.skip(tag & 7);
    }
  }
  return { id, group, sequences, offsets, timestampsMs, partition, attempt, token, state, canPark, canReply, canKeepFailures, canPostponeWhole, canShareTimers, timerHorizonMs, parts, bytes: reader.bytes, messageStarts, messageEnds };
}

/** Appends the fields of FencingToken. */
function writeFencingToken(writer: WireWriter, from: Fields<FencingToken>): void {
  writer.varintField(1, from.generation ?? 0);
  writer.varintField(2, from.routeEpoch ?? 0);
  writer.varintField(3, from.epoch ?? 0);
  writer.varintField(4, from.counter ?? 0);
}

/** Reads FencingToken. Throws a RangeError where the bytes are none. */
function readFencingToken(reader: WireReader): FencingToken {
  let generation: number = 0;
  let routeEpoch: number = 0;
  let epoch: number = 0;
  let counter: number = 0;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 8: generation = reader.varint(); break;
      case 16: routeEpoch = reader.varint(); break;
      case 24: epoch = reader.varint(); break;
      case 32: counter = reader.varint(); break;
      default: reader.skip(tag & 7);
    }
  }
  return { generation, routeEpoch, epoch, counter };
}

/** Appends the fields of TaskResult. */
function writeTaskResult(writer: WireWriter, from: Fields<TaskResult>): void {
  writer.varintField(1, from.task ?? 0);
  writer.varintField(2, from.outcome ?? 0);
  writer.stringField(3, from.reason ?? '');
  writer.varintField(4, from.doneMessages ?? 0);
  writer.varintField(5, from.postponeMs ?? 0);
  if (from.effects) messageField(writer, 6, from.effects, writeEffects);
  writer.varintField(7, from.keepsFailures ? 1 : 0);
  writer.varintField(8, from.postponesWhole ? 1 : 0);
}

/** Reads TaskResult. Throws a RangeError where the bytes are none. */
function readTaskResult(reader: WireReader): TaskResult {
  let task: number = 0;
  let outcome: number = 0;
  let reason: string = '';
  let doneMessages: number = 0;
  let postponeMs: number = 0;
  let effects: Effects | null = null;
  let keepsFailures: boolean = false;
  let postponesWhole: boolean = false;
  while (!reader.done) {
    const tag = reader.varint();
    switch (tag) {
      case 8: task = reader.varint(); break;
      case 16: outcome = reader.varint(); break;
      case 26: reason = reader.string(); break;
      case 32: doneMessages = reader.varint(); break;
      case 40: postponeMs = reader.varint(); break;
      case 50: effects = readEffects(innerReader(reader)); break;
      case 56: keepsFailures = reader.varint() !== 0; break;
      case 64: postponesWhole = reader.varint() !== 0; break;
      default: reader.skip(tag & 7);
    }
  }
  return { task, outcome, reason, doneMessages, postponeMs, effects, keepsFailures, postponesWhole };
}
