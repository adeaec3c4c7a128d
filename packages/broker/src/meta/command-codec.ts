/**
 * Encodes commands: a version byte, a form byte, then the fields. Rare commands are JSON. New
 * routes are columns, since tens of thousands of them arrive per second.
 */

import { ByteReader, ByteWriter } from '@seriatim/bytes';
import type { NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { Index } from '@seriatim/raft';
import type { TopicId } from '../contracts/cluster.ts';
import { checkVersion, MetaFormatError, parseAnswer, parseJson, toJson } from '../runtime/json.ts';
import { FIRST_COMMAND_VERSION, fromFirstCommand } from './earlier/first-release.ts';
import { isCommandType, type MetaCommand, type MetaResult } from './execute.ts';
import type { GroupColumns } from './model.ts';

/**
 * Rises when a known command gets another meaning or further fields, unless a feature level keeps
 * them from the nodes of the previous release.
 */
const VERSION = 2;
const ANSWER_VERSION = 1;
const FORM_JSON = 1;
const FORM_ASSIGN_ROUTES = 2;
const FORM_ASSIGN_TOGETHER = 3;
/** The columns, then the other fields as JSON, then the length of that JSON as u32. */
const FORM_MIXED = 4;
const HEADER_BYTES = 2;
/** Topic id, count of names, bytes of names. */
const TOPIC_HEADER_BYTES = 16;

/** Bytes of a command, as proposed. */
export function encodeCommand(command: MetaCommand): Uint8Array {
  switch (command.type) {
    case 'sleepRoutes':
      return encodeMixed(command);
    case 'assignRoutes':
      if (command.searches !== undefined) return encodeMixed(command);
      return encodeColumns(command.together ? FORM_ASSIGN_TOGETHER : FORM_ASSIGN_ROUTES, command.topics);
    default: {
      const json = toJson(command);
      const bytes = new Uint8Array(HEADER_BYTES + json.length);
      bytes[0] = VERSION;
      bytes[1] = FORM_JSON;
      bytes.set(json, HEADER_BYTES);
      return bytes;
    }
  }
}

/**
 * Reads a command; throws {@link MetaFormatError} for a version, form or type that this program
 * does not know.
 */
export function decodeCommand(bytes: Uint8Array): MetaCommand {
  checkVersion('meta command', bytes[0], VERSION);
  switch (bytes[1]) {
    case FORM_JSON: {
      const command = decodeFields(bytes.subarray(HEADER_BYTES));
      return bytes[0] === FIRST_COMMAND_VERSION ? fromFirstCommand(command) : command;
    }
    case FORM_ASSIGN_ROUTES:
      return { type: 'assignRoutes', topics: decodeColumns(bytes) };
    case FORM_ASSIGN_TOGETHER:
      return { type: 'assignRoutes', topics: decodeColumns(bytes), together: true };
    case FORM_MIXED:
      return decodeMixed(bytes);
    default:
      throw new MetaFormatError(`meta command has the unknown form ${bytes[1] ?? 'none'}: upgrade this node`);
  }
}

function encodeMixed({ topics, ...fields }: { readonly topics: readonly GroupColumns[] }): Uint8Array {
  const columns = encodeColumns(FORM_MIXED, topics);
  const json = toJson(fields);
  return new ByteWriter(columns.length + json.length + 4).raw(columns).raw(json).u32(json.length).copy();
}

function decodeMixed(bytes: Uint8Array): MetaCommand {
  const end = bytes.length - 4;
  const start = end < 0 ? -1 : end - new ByteReader(bytes, end).u32();
  if (start < 0) throw new MetaFormatError('meta command with routes is broken: it is too short');
  const topics = decodeColumns(bytes.subarray(0, start));
  return Object.assign(decodeFields(bytes.subarray(start, end)), { topics });
}

function decodeFields(bytes: Uint8Array): MetaCommand {
  const command = parseJson<MetaCommand>(bytes, 'meta command');
  if (isCommandType(command.type)) return command;
  throw new MetaFormatError(`meta command has the unknown type "${command.type}": upgrade this node`);
}

/** The log index of an applied command, and its answer. */
export interface AppliedCommand {
  readonly index: Index;
  readonly result: MetaResult;
}

/** Bytes of the answer to a forwarded command. */
export const encodeApplied = (applied: AppliedCommand): Uint8Array =>
  toJson({ version: ANSWER_VERSION, ...applied });

/** Reads what node `from` answered; throws a {@link RefusalError}, outcome unknown, if it can't. */
export function decodeApplied(from: NodeId, bytes: Uint8Array): AppliedCommand {
  const answer = parseAnswer<AppliedCommand & { readonly version: number }>(from, bytes);
  const { version, index, result } = answer;
  if (version === ANSWER_VERSION && result?.type !== undefined) return { index, result };
  throw new RefusalError('INTERNAL', `node ${from} answered in version ${version}`, { outcome: 'unknown' });
}

/** Names of one topic put into columns. */
export function groupColumns(topic: TopicId, groups: readonly Uint8Array[]): GroupColumns {
  const ends = new Uint32Array(groups.length);
  let end = 0;
  for (let row = 0; row < groups.length; row++) {
    end += groups[row]?.length ?? 0;
    ends[row] = end;
  }
  const bytes = new Uint8Array(end);
  for (let row = 0; row < groups.length; row++) {
    const name = groups[row];
    if (name !== undefined) bytes.set(name, (ends[row] ?? 0) - name.length);
  }
  return { topic, ends, bytes };
}

function encodeColumns(form: number, topics: readonly GroupColumns[]): Uint8Array {
  let size = HEADER_BYTES + 4;
  for (const topic of topics) size += TOPIC_HEADER_BYTES + topic.ends.length * 4 + topic.bytes.length;
  const bytes = new Uint8Array(size);
  const view = new DataView(bytes.buffer);
  bytes[0] = VERSION;
  bytes[1] = form;
  view.setUint32(HEADER_BYTES, topics.length, true);
  let at = HEADER_BYTES + 4;
  for (const topic of topics) {
    view.setFloat64(at, topic.topic, true);
    view.setUint32(at + 8, topic.ends.length, true);
    view.setUint32(at + 12, topic.bytes.length, true);
    at += TOPIC_HEADER_BYTES;
    for (const end of topic.ends) {
      view.setUint32(at, end, true);
      at += 4;
    }
    bytes.set(topic.bytes, at);
    at += topic.bytes.length;
  }
  return bytes;
}

function decodeColumns(bytes: Uint8Array): GroupColumns[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  try {
    const topics: GroupColumns[] = [];
    const count = view.getUint32(HEADER_BYTES, true);
    let at = HEADER_BYTES + 4;
    for (let n = 0; n < count; n++) {
      const topic = view.getFloat64(at, true) as TopicId;
      const rows = view.getUint32(at + 8, true);
      const size = view.getUint32(at + 12, true);
      at += TOPIC_HEADER_BYTES;
      if (at + rows * 4 + size > bytes.length) throw new RangeError('columns run over the command');
      const ends = decodeEnds(view, at, rows, size);
      at += rows * 4;
      topics.push({ topic, ends, bytes: bytes.subarray(at, at + size) });
      at += size;
    }
    if (at !== bytes.length) throw new RangeError(`${bytes.length - at} bytes behind the last column`);
    return topics;
  } catch (error) {
    throw new MetaFormatError(`meta command with routes is broken: ${String(error)}`);
  }
}

function decodeEnds(view: DataView, at: number, rows: number, size: number): Uint32Array {
  const ends = new Uint32Array(rows);
  let previous = 0;
  for (let row = 0; row < rows; row++) {
    const end = view.getUint32(at + row * 4, true);
    if (end < previous || end > size) throw new RangeError(`name ${row} ends at ${end}`);
    ends[row] = end;
    previous = end;
  }
  if (previous !== size) throw new RangeError('names and their bytes differ in length');
  return ends;
}
