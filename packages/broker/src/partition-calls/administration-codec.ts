/**
 * Encodes REQUEST_SUBSCRIPTION between nodes: one call of a partition's administration.
 * - Request: u8 version, v shard, v method (see METHODS), then the arguments as a JSON array in
 *   UTF-8. The fields {@link BYTES} are in base64.
 * - Answer: u8 version, then the result as JSON.
 *
 * A refusal is sent like that of any other request between nodes.
 */
import { ByteReader, ByteWriter } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { PartitionAdministration } from '../contracts/subscription.ts';
import { readRequest } from '../peer/peer-bytes.ts';

const VERSION = 1;
/** Methods by their number in a request. 0 is not used. */
const METHODS = [
  '',
  'positionStep',
  'preview',
  'lag',
  'explain',
  'parked',
  'act',
  'actions',
  'waitsFor',
  'seal',
  'install',
  'remainders',
  'traffic',
  'plan',
  'repair',
  'offsetAt',
  'quickLag',
  'stays',
  'discardStay',
] as const;
/** Names of fields that are bytes. */
const BYTES: readonly string[] = ['replacement', 'records', 'headMessage'];

type Method = Exclude<(typeof METHODS)[number], ''>;

/** Sends a request's parts to the partition's leader and resolves with the answer's body. */
export type AdministrationTransport = (parts: readonly Uint8Array[], deadline: number) => Promise<Uint8Array>;

/** A partition's administration on another node. */
export function remoteAdministration(shard: ShardId, send: AdministrationTransport): PartitionAdministration {
  const call =
    (method: Method) =>
    async (...values: unknown[]): Promise<never> => {
      const deadline = values.pop() as number;
      return decodeResult(
        await send([encodeCall(shard, METHODS.indexOf(method), values)], deadline),
      ) as never;
    };
  return {
    positionStep: call('positionStep'),
    preview: call('preview'),
    lag: call('lag'),
    explain: call('explain'),
    parked: call('parked'),
    act: call('act'),
    actions: call('actions'),
    waitsFor: call('waitsFor'),
    seal: call('seal'),
    install: call('install'),
    remainders: call('remainders'),
    stays: call('stays'),
    discardStay: call('discardStay'),
    traffic: call('traffic'),
    plan: call('plan'),
    repair: call('repair'),
    quickLag: call('quickLag'),
    offsetAt: call('offsetAt'),
  };
}

/**
 * Calls the administration of the requested shard and encodes its result. Rejects with
 * INVALID_REQUEST, NOT_LEADER, or the refusal of the call.
 */
export async function answerAdministration(
  body: Uint8Array,
  deadline: number,
  find: (shard: ShardId) => PartitionAdministration | undefined,
): Promise<readonly Uint8Array[]> {
  const { shard, method, values } = readRequest(decodeCall, body);
  const administration = find(shard);
  if (administration === undefined) {
    throw new RefusalError('NOT_LEADER', `this node has no replica of shard ${shard}; ask its leader`);
  }
  // The arguments are not checked, because nodes of one cluster send the declared types.
  const call = administration[method].bind(administration) as (...all: unknown[]) => Promise<unknown>;
  const result = await call(...values, deadline);
  return [Uint8Array.of(VERSION), toJson(result)];
}

function encodeCall(shard: ShardId, method: number, values: readonly unknown[]): Uint8Array {
  const writer = new ByteWriter(256);
  writer.u8(VERSION);
  writer.varint(shard);
  writer.varint(method);
  writer.raw(toJson(values));
  return writer.copy();
}

function decodeCall(body: Uint8Array): {
  readonly shard: ShardId;
  readonly method: Method;
  readonly values: readonly unknown[];
} {
  const reader = new ByteReader(body);
  const version = reader.u8();
  if (version !== VERSION) throw broken(`version ${version} is not known here`);
  const shard = reader.varint() as ShardId;
  const number = reader.varint();
  const method = METHODS[number];
  if (method === undefined || method === '') throw broken(`method ${number} is not known here`);
  const values = parse(reader.view(reader.remaining));
  if (!Array.isArray(values)) throw broken('the arguments are not a list');
  return { shard, method, values };
}

function decodeResult(answer: Uint8Array): unknown {
  if (answer[0] !== VERSION) throw broken(`answer of version ${answer[0]} is not known here`);
  return parse(answer.subarray(1));
}

function toJson(value: unknown): Buffer {
  const json = JSON.stringify(value ?? null, (name, field) =>
    BYTES.includes(name) ? Buffer.from(field).toString('base64') : field,
  );
  return Buffer.from(json, 'utf8');
}

function parse(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(bytes).toString('utf8'), (name, value) =>
      BYTES.includes(name) ? new Uint8Array(Buffer.from(String(value), 'base64')) : value,
    );
  } catch (error) {
    throw broken(`invalid JSON: ${error instanceof Error ? error.message : String(error)}`);
  }
}

function broken(message: string): RefusalError {
  return new RefusalError('INVALID_REQUEST', `subscription request between nodes: ${message}`);
}
