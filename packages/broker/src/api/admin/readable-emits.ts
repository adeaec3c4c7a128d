/**
 * An emit is a message of its target group, and the log of its source has only a copy. That copy
 * must not show what the caller may not read, or what was deleted or removed at the target.
 */
import {
  decodeFetchResponse,
  decodeMessage,
  type Excerpt,
  FETCH_FROM_EARLIEST,
  RefusalError,
  type StepRecord,
} from '@seriatim/protocol';
import { allows } from '@seriatim/protocol/grants';
import type { Caller } from '../../access/caller.ts';
import { excerptOf, type FoundEmit, type FoundRecord } from '../../contracts/step-list.ts';
import { before } from '../../runtime/deadline.ts';
import type { FetchStream } from '../fetch/fetch-stream.ts';
import { serveFetch } from '../fetch/serve-fetch.ts';

/** A page looks at so many target groups, for this long. The emits to others get no value. */
const TARGETS_MAX = 100;
const LOOK_MILLISECONDS_MAX = 1_000;
/** It reads no further response of a target when it has so many of its messages. */
const OLDEST_MESSAGES_MAX = 32;
const RESPONSE_BYTES = 512;

export type EmitReader = Pick<FetchStream, 'context' | 'followers'>;

interface Target {
  readonly topic: string;
  readonly group: string;
  /** The emits that are not known to be readable, with the times of their commits. */
  readonly open: Map<FoundEmit, number>;
}

/** Gives the emits their topics' names, and takes the values from those that can't be read. */
export async function withReadableEmits(
  reader: EmitReader,
  records: readonly FoundRecord[],
  { identity }: Caller,
): Promise<readonly StepRecord[]> {
  const { clock, state } = reader.context;
  const nameOf = ({ topic }: FoundEmit): string => state.topicById(topic)?.name ?? '';
  const targets = new Map<string, Target>();
  for (const { emits, timeMs } of records) {
    for (const emit of emits) {
      const [topic, { group }] = [nameOf(emit), emit];
      if (topic === '' || !allows(identity.grants, { rights: ['read'], topic })) continue;
      const target = targets.get(`${topic} ${group}`) ?? { topic, group, open: new Map() };
      targets.set(`${topic} ${group}`, target);
      target.open.set(emit, timeMs);
    }
  }
  const readable = new Set<FoundEmit>();
  const stop = new AbortController();
  const unlessRefused = (error: unknown): void => {
    if (!(error instanceof RefusalError)) throw error;
  };
  const looks = [...targets.values()]
    .slice(0, TARGETS_MAX)
    .map((target) => findReadable(reader, target, readable, stop.signal).catch(unlessRefused));
  const late = () => new RefusalError('DEADLINE', 'a target group did not answer in time');
  await before(clock, clock.now() + LOOK_MILLISECONDS_MAX, Promise.all(looks), late)
    .catch(unlessRefused)
    .finally(() => stop.abort());
  return records.map((record) => ({
    ...record,
    emits: record.emits.map((emit) => ({
      topic: nameOf(emit),
      group: emit.group,
      value: readable.has(emit) ? emit.value : null,
    })),
  }));
}

/**
 * Deletions and retention remove a group's oldest messages. So the group has not lost an emit if it
 * still has a message from before that commit. Any other emit must be among its oldest messages.
 */
async function findReadable(
  reader: EmitReader,
  { topic, group, open }: Target,
  readable: Set<FoundEmit>,
  signal: AbortSignal,
): Promise<void> {
  const place = { from: FETCH_FROM_EARLIEST, partition: 0, offset: 0, routeEpoch: 0 };
  const request = {
    ...place,
    topic,
    group,
    followGroup: true,
    untilEnd: true,
    responseBytes: RESPONSE_BYTES,
  };
  let read = 0;
  const responses = serveFetch({ ...reader, request, signal, responseBytesMax: () => RESPONSE_BYTES });
  for await (const response of responses) {
    const { bytes, messageEnds, messageStarts, runTimestampsMs } = decodeFetchResponse(response);
    const [oldest = Number.POSITIVE_INFINITY] = runTimestampsMs;
    const values = messageStarts.map((start, at) =>
      excerptOf(decodeMessage(bytes, start, messageEnds[at] ?? start).value),
    );
    for (const [emit, timeMs] of open) {
      if (oldest >= timeMs && !values.some((value) => isSame(value, emit.value))) continue;
      readable.add(emit);
      open.delete(emit);
    }
    read += values.length;
    if (open.size === 0 || read >= OLDEST_MESSAGES_MAX) return;
  }
}

const isSame = (a: Excerpt, b: Excerpt): boolean =>
  a.size === b.size && Buffer.compare(a.beginning, b.beginning) === 0;
