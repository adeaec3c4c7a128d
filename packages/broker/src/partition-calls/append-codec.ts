/**
 * Encodes appends between nodes. Every run of a forwarded batch passes through here, so plain loops
 * encode the runs for speed. Below, `v` is a varint, and `text` is a varint length and UTF-8 bytes.
 *
 * A request has: u8 version, v shard, v producer id, v producer epoch, v number of runs, the fields
 * of each run, and then the body. The fields of a run are:
 * - v start of the group's name within the run, v length of the name
 * - v route epoch, v number of messages, v producer sequence
 * - v expected sequence (since version 2)
 * - u32 CRC-32, v length of the run in the body
 * - its timer changes, see {@link RUN_TIMERS} (since version 3)
 * - its id as five u32, see contracts/ids.ts (in version 5)
 *
 * In version 4, {@link FORWARDED} follows the runs. Version 6 says `isAlwaysFenced`, and a whole
 * request of another version follows its first byte. Version 7 has {@link PARTS}, and then a whole
 * request of a version up to 5. Version 8 has {@link GUARD}, and then a whole request.
 *
 * An answer has u8 version and u8 type. A refusal (type 1) continues with u8 "not applied", text
 * code and text description. A receipt (type 0) continues with v time stamp and these lists, each
 * of which starts with its length as a varint:
 * - runs: u8 status, v first offset, v first sequence
 * - errors: v run, text code, text description; since version 2, v current sequence + 1 (0: none)
 * - runs that another partition stores (since version 2): v run, v partition; since version 4,
 *   which also has the status of a repeat, v route epoch
 * - runs that cancel timers (since version 3): v run, and a list with a flag for each change
 * - verdicts of parts (since version 5), see {@link partVerdicts}
 *
 * A node uses the lowest version that has the needed fields.
 */
import { ByteReader, ByteWriter, DecodeError } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import { ERRORS, type ErrorCode } from '@seriatim/protocol';
import {
  type AppendAnswer,
  type AppendBatch,
  type AppendRefusal,
  type CancellingRun,
  type ForwardedRuns,
  type Guard,
  type PartVerdict,
  RUN_REPEAT,
  RUN_UNKNOWN,
  type RunError,
  type RunParts,
  type RunTimers,
  type StoredElsewhere,
} from '../contracts/cluster.ts';
import { RUN_ID_WORDS } from '../contracts/ids.ts';
import { type Field, flag, list, nullable, readVersion, record, text, varint } from '../peer/codec.ts';
import { RUN_TIMERS } from '../peer/timer-codec.ts';

const VERSION = 1;
const VERSION_WITH_EXPECTATIONS = 2;
const VERSION_WITH_TIMERS = 3;
/** Of an answer. */
const VERSION_WITH_CANCELS = 3;
const VERSION_FORWARDED = 4;
const VERSION_WITH_IDS = 5;
const VERSION_ALWAYS_FENCED = 6;
/** Of an answer. */
const VERSION_WITH_REPEATS = 4;
const VERSION_WITH_PARTS = 7;
const VERSION_WITH_GUARD = 8;
/** Of an answer. */
const VERSION_WITH_VERDICTS = 5;
const RECEIPT = 0;
const REFUSAL = 1;
/** More runs cannot fit into a request. The limit stops a corrupt count from filling memory. */
const RUNS_MAX = 1_000_000;

const FORWARDED = record<ForwardedRuns>({ source: text, first: list(varint), last: list(varint) });
const GUARD = record<Guard>({ producerId: varint, epoch: varint });

const COUNTS = list(varint);
const PARTS = list(
  nullable<RunParts>({
    write(writer, { count, ids }) {
      COUNTS.write(writer, count);
      for (const word of ids) writer.u32(word >>> 0);
    },
    read(reader) {
      const count = COUNTS.read(reader);
      return { count, ids: new Int32Array(count.length * RUN_ID_WORDS).map(() => reader.u32()) };
    },
  }),
);

/** Encodes a request in parts. The last part is the batch's own body, not a copy. */
export function encodeAppendBatch(batch: AppendBatch): readonly Uint8Array[] {
  const { expectedSequence, forwarded, ids, timers } = batch;
  const writer = new ByteWriter(64 + batch.runs * 24 + (ids?.byteLength ?? 0));
  const ofClient = timers ? VERSION_WITH_TIMERS : expectedSequence ? VERSION_WITH_EXPECTATIONS : VERSION;
  const withoutIds = forwarded ? VERSION_FORWARDED : ofClient;
  const version = ids ? VERSION_WITH_IDS : withoutIds;
  if (batch.guard) GUARD.write(writer.u8(VERSION_WITH_GUARD), batch.guard);
  if (batch.isAlwaysFenced) writer.u8(VERSION_ALWAYS_FENCED);
  if (batch.parts) PARTS.write(writer.u8(VERSION_WITH_PARTS), batch.parts);
  writer.u8(version);
  writer.varint(batch.shard);
  writer.varint(batch.producerId);
  writer.varint(batch.producerEpoch);
  writer.varint(batch.runs);
  let start = 0;
  for (let run = 0; run < batch.runs; run++) {
    const end = batch.bodyEnd[run] as number;
    const nameStart = batch.groupStart[run] as number;
    const nameEnd = batch.groupEnd[run] as number;
    writer.varint(nameStart === nameEnd ? 0 : nameStart - start);
    writer.varint(nameEnd - nameStart);
    writer.varint(batch.routeEpoch[run] as number);
    writer.varint(batch.count[run] as number);
    writer.varint(batch.producerSequence[run] as number);
    if (version > VERSION) writer.varint(expectedSequence?.[run] ?? 0);
    writer.u32(batch.checksum[run] as number);
    writer.varint(end - start);
    if (version >= VERSION_WITH_TIMERS) RUN_TIMERS.write(writer, timers?.[run] ?? null);
    for (let word = 0; ids !== undefined && word < RUN_ID_WORDS; word++)
      writer.u32((ids[run * RUN_ID_WORDS + word] as number) >>> 0);
    start = end;
  }
  if (forwarded) FORWARDED.write(writer, forwarded);
  return [writer.view(), batch.body];
}

/** Decodes a batch. Its body is a view of `bytes`. Throws a DecodeError for malformed bytes. */
export function decodeAppendBatch(bytes: Uint8Array): AppendBatch {
  if (bytes[0] !== VERSION_WITH_GUARD) return decodeAlwaysFenced(bytes);
  const reader = new ByteReader(bytes, 1);
  const guard = GUARD.read(reader);
  return { guard, ...decodeAlwaysFenced(bytes.subarray(reader.position)) };
}

function decodeAlwaysFenced(bytes: Uint8Array): AppendBatch {
  if (bytes[0] !== VERSION_ALWAYS_FENCED) return decodeWithParts(bytes);
  return { isAlwaysFenced: true, ...decodeWithParts(bytes.subarray(1)) };
}

function decodeWithParts(bytes: Uint8Array): AppendBatch {
  if (bytes[0] !== VERSION_WITH_PARTS) return decodeRequest(bytes);
  const reader = new ByteReader(bytes, 1);
  const parts = PARTS.read(reader);
  const batch = decodeRequest(bytes.subarray(reader.position));
  const covers = (one: RunParts | null, run: number): boolean =>
    one === null || one.count.reduce((sum, count) => sum + count, 0) === batch.count[run];
  if (!parts.every(covers)) throw new DecodeError('the parts of a run do not add up to it');
  return { parts, ...batch };
}

function decodeRequest(bytes: Uint8Array): AppendBatch {
  const reader = new ByteReader(bytes);
  const version = readVersion(reader, VERSION_WITH_IDS);
  const expecting = version > VERSION;
  const timers: (RunTimers | null)[] | null = version >= VERSION_WITH_TIMERS ? [] : null;
  const shard = reader.varint() as ShardId;
  const producerId = reader.varint();
  const producerEpoch = reader.varint();
  const runs = reader.count();
  if (runs > RUNS_MAX) throw new DecodeError(`${runs} runs are too many`);
  const columns = {
    groupStart: [] as number[],
    groupEnd: [] as number[],
    routeEpoch: [] as number[],
    count: [] as number[],
    producerSequence: [] as number[],
    checksum: [] as number[],
    bodyEnd: [] as number[],
  };
  const expectedSequence: number[] = [];
  const ids = version === VERSION_WITH_IDS ? new Int32Array(runs * RUN_ID_WORDS) : undefined;
  let start = 0;
  for (let run = 0; run < runs; run++) {
    const nameStart = start + reader.varint();
    const nameEnd = nameStart + reader.varint();
    columns.routeEpoch.push(reader.varint());
    columns.count.push(reader.varint());
    columns.producerSequence.push(reader.varint());
    if (expecting) expectedSequence.push(reader.varint());
    columns.checksum.push(reader.u32());
    start += reader.varint();
    timers?.push(RUN_TIMERS.read(reader));
    for (let word = 0; ids !== undefined && word < RUN_ID_WORDS; word++)
      ids[run * RUN_ID_WORDS + word] = reader.u32();
    if (nameEnd > start) throw new DecodeError(`the group name of run ${run} is not inside the run`);
    columns.groupStart.push(nameStart);
    columns.groupEnd.push(nameEnd);
    columns.bodyEnd.push(start);
  }
  const forwarded = version === VERSION_FORWARDED ? FORWARDED.read(reader) : undefined;
  if (reader.remaining !== start)
    throw new DecodeError(`the body has ${reader.remaining} bytes, but its runs have ${start}`);
  const batch = { shard, producerId, producerEpoch, runs, ...columns, body: reader.view(start) };
  if (timers !== null) return { expectedSequence, timers, forwarded, ids, ...batch };
  return expecting ? { expectedSequence, ...batch } : batch;
}

/** An error code. An unknown code, which a newer node might send, is read as INTERNAL. */
const errorCode: Field<ErrorCode> = {
  write: text.write,
  read(reader) {
    const code = reader.string();
    return Object.hasOwn(ERRORS, code) ? (code as ErrorCode) : 'INTERNAL';
  },
};
const refusalFields = record<Omit<AppendRefusal, 'type'>>({
  notApplied: flag,
  code: errorCode,
  message: text,
});
const storedElsewhere = list(record<Omit<StoredElsewhere, 'routeEpoch'>>({ run: varint, partition: varint }));
const storedInStays = list(
  record<Required<StoredElsewhere>>({ run: varint, partition: varint, routeEpoch: varint }),
);
const cancellingRuns = list(record<CancellingRun>({ run: varint, cancelled: list(flag) }));
const partVerdicts = list(
  record<PartVerdict>({
    run: varint,
    first: varint,
    count: varint,
    refusal: nullable(record<Pick<RunError, 'code' | 'message'>>({ code: errorCode, message: text })),
    offset: varint,
    sequence: varint,
    earlierStay: nullable(
      record<NonNullable<PartVerdict['earlierStay']>>({ partition: varint, routeEpoch: varint }),
    ),
  }),
);

export function encodeAppendAnswer(answer: AppendAnswer): Uint8Array {
  if (answer.type === 'refusal') {
    const writer = new ByteWriter(256).u8(VERSION).u8(REFUSAL);
    refusalFields.write(writer, answer);
    return writer.view();
  }
  const { elsewhere = [], cancels, verdicts } = answer;
  const isLong = elsewhere.length > 0 || answer.errors.some((error) => error.currentSequence !== undefined);
  const withoutCancels = isLong ? VERSION_WITH_EXPECTATIONS : VERSION;
  const withoutRepeats = cancels ? VERSION_WITH_CANCELS : withoutCancels;
  const hasRepeats =
    answer.status.includes(RUN_REPEAT) || elsewhere.some((one) => one.routeEpoch !== undefined);
  const withoutVerdicts = hasRepeats ? VERSION_WITH_REPEATS : withoutRepeats;
  const version = verdicts ? VERSION_WITH_VERDICTS : withoutVerdicts;
  const writer = new ByteWriter(32 + answer.status.length * 12);
  writer.u8(version).u8(RECEIPT);
  writer.varint(answer.timestamp);
  writer.varint(answer.status.length);
  for (let run = 0; run < answer.status.length; run++) {
    writer.u8(answer.status[run] as number);
    writer.varint(answer.firstOffset[run] as number);
    writer.varint(answer.firstSequence[run] as number);
  }
  writer.varint(answer.errors.length);
  for (const error of answer.errors) {
    writer.varint(error.run);
    writer.string(error.code);
    writer.string(error.message);
    if (version > VERSION) writer.varint((error.currentSequence ?? -1) + 1);
  }
  if (version >= VERSION_WITH_REPEATS) {
    const stays = elsewhere.map((one) => ({ routeEpoch: 0, ...one }));
    storedInStays.write(writer, stays);
  } else if (version > VERSION) storedElsewhere.write(writer, elsewhere);
  if (version >= VERSION_WITH_CANCELS) cancellingRuns.write(writer, cancels ?? []);
  if (verdicts) partVerdicts.write(writer, verdicts);
  return writer.view();
}

/** Throws a DecodeError for malformed bytes. */
export function decodeAppendAnswer(bytes: Uint8Array): AppendAnswer {
  const reader = new ByteReader(bytes);
  const version = readVersion(reader, VERSION_WITH_VERDICTS);
  const hasRepeats = version >= VERSION_WITH_REPEATS;
  const isLong = version > VERSION;
  const type = reader.u8();
  if (type === REFUSAL) return { type: 'refusal', ...refusalFields.read(reader) };
  if (type !== RECEIPT) throw new DecodeError(`answer type ${type} is not known here`);
  const timestamp = reader.varint();
  const runs = reader.count();
  const status: number[] = [];
  const firstOffset: number[] = [];
  const firstSequence: number[] = [];
  for (let run = 0; run < runs; run++) {
    const code = reader.u8();
    if (code > (hasRepeats ? RUN_REPEAT : RUN_UNKNOWN))
      throw new DecodeError(`run status ${code} is not known here`);
    status.push(code);
    firstOffset.push(reader.varint());
    firstSequence.push(reader.varint());
  }
  const errors: RunError[] = [];
  const count = reader.count();
  for (let at = 0; at < count; at++) {
    const error = { run: reader.varint(), code: errorCode.read(reader), message: reader.string() };
    const current = isLong ? reader.varint() : 0;
    errors.push(current === 0 ? error : { ...error, currentSequence: current - 1 });
  }
  const receipt = { type: 'receipt', timestamp, status, firstOffset, firstSequence, errors } as const;
  const elsewhere = isLong ? (hasRepeats ? storedInStays : storedElsewhere).read(reader) : [];
  const placed = elsewhere.length === 0 ? receipt : { ...receipt, elsewhere };
  const cancels = version >= VERSION_WITH_CANCELS ? cancellingRuns.read(reader) : [];
  const whole = cancels.length > 0 ? { ...placed, cancels } : placed;
  return version === VERSION_WITH_VERDICTS ? { ...whole, verdicts: partVerdicts.read(reader) } : whole;
}
