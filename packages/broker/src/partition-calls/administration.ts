/**
 * Calls the administration of a partition. All its methods share one call between nodes:
 * - Request: u8 version, then as varints the shard and the method's number. The arguments follow as
 *   a JSON array in UTF-8. The fields {@link BYTES} are in base64.
 * - Answer: u8 version, then the result as JSON.
 */
import { ByteReader, ByteWriter } from '@seriatim/bytes';
import type { NodeId, ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { ConfirmWaiting } from '../contracts/confirm-waiting.ts';
import type { AdministrationCaller, PartitionAdministration } from '../contracts/subscription.ts';
import { CALL_KINDS } from '../peer/call.ts';
import {
  type AskLeader,
  askLeader,
  type CallPorts,
  type LeaderCall,
  type ShardRequest,
  serveLeader,
} from './leader-call.ts';

type Method = keyof PartitionAdministration;

const VERSION = 1;
/** The number of each method in a request. Never reuse one: 23 is taken too. */
const METHOD_NUMBERS: Readonly<Record<Method, number>> = {
  changePosition: 1,
  preview: 2,
  lag: 3,
  explain: 4,
  parked: 5,
  act: 6,
  actions: 7,
  waitsFor: 8,
  seal: 9,
  install: 10,
  remainders: 11,
  keepsMovedIds: 114,
  traffic: 12,
  awakeGroups: 112,
  discardDamaged: 113,
  plan: 13,
  repair: 14,
  offsetAt: 15,
  quickLag: 16,
  stays: 17,
  discardStay: 18,
  deleteStay: 104,
  parkedByName: 19,
  storedState: 20,
  stayState: 21,
  groupOutbox: 22,
  forwardedPosition: 72,
  outboxesStatus: 73,
  waiting: 80,
  recall: 81,
  statePage: 108,
  blockages: 120,
  stepPage: 121,
  planRetrying: 128,
  hasReasons: 137,
  forgetReasons: 138,
  idPiece: 146,
  installIds: 147,
  filteredActions: 160,
  stayRanges: 161,
  cancelStay: 162,
};
const METHODS = Object.keys(METHOD_NUMBERS) as Method[];
const ACTIONS: readonly Method[] = [
  'act',
  'cancelStay',
  'discardStay',
  'deleteStay',
  'forgetReasons',
  'discardDamaged',
];
/** Names of fields that are bytes. */
const BYTES: readonly string[] = ['replacement', 'records', 'headMessage', 'stored', 'beginning'];

/** A method of {@link PartitionAdministration}, and its arguments without the deadline. */
interface MethodCall extends ShardRequest {
  readonly method: Method;
  readonly values: readonly unknown[];
}

/** The handler does not check leadership, because the partition refuses if it does not lead. */
export const ADMINISTRATION: LeaderCall<MethodCall, unknown> = {
  kind: CALL_KINDS.administration,
  request: { encode: encodeCall, decode: decodeCall },
  answer: { encode: (result) => [Uint8Array.of(VERSION), toJson(result)], decode: decodeResult },
  isAction: ({ method }) => ACTIONS.includes(method),
  groupOf({ method, values }) {
    if (method === 'act') return (values as Parameters<PartitionAdministration['act']>)[1];
    if (method === 'cancelStay')
      return (values as Parameters<PartitionAdministration['cancelStay']>)[1].group;
    if (method === 'deleteStay')
      return (values as Parameters<PartitionAdministration['deleteStay']>)[0].group;
    return undefined;
  },
  async handle({ partitions }, { shard, method, values }, deadline) {
    const administration = partitions.get(shard)?.administration;
    if (administration === undefined) {
      throw new RefusalError('NOT_LEADER', `this node has no replica of shard ${shard}; ask its leader`);
    }
    // The arguments are not checked, because nodes of one cluster send the declared types.
    return Reflect.apply(administration[method], administration, [...values, deadline]);
  },
};

export const serveAdministration = (ports: CallPorts): void => serveLeader(ports, ADMINISTRATION);

/**
 * Calls the local partition if this node leads it. Otherwise asks the leader once, and rejects with
 * NOT_LEADER if the leader changes before it answers. It never retries, because an operator's
 * action is not safe to repeat.
 */
export class LeaderAdministration implements AdministrationCaller {
  readonly #ports: CallPorts;

  constructor(ports: CallPorts) {
    this.#ports = ports;
  }

  leader(shard: ShardId): NodeId | undefined {
    return this.#ports.leaders.leader(shard)?.node;
  }

  /** The result depends on which node leads now, so use it at once and for one call only. */
  at(shard: ShardId): PartitionAdministration {
    const { node, partitions } = this.#ports;
    const own = this.leader(shard) === node ? partitions.get(shard)?.administration : undefined;
    return own ?? administrationBy((method, values) => this.#ask(shard, method, values));
  }

  async #ask(shard: ShardId, method: Method, values: unknown[]): Promise<unknown> {
    if (this.leader(shard) === this.#ports.node) {
      const message = `shard ${shard} is led here, but its replica is not open; try again`;
      throw new RefusalError('NOT_LEADER', message);
    }
    const deadline = values.pop() as number;
    return askLeader(this.#ports, ADMINISTRATION, { shard, method, values }, deadline);
  }
}

/** Calls `confirmWaiting` before each action of an operator, which then goes through `askFenced`. */
export function confirmingActions(
  leaders: AdministrationCaller,
  confirmWaiting: ConfirmWaiting,
  askFenced?: AskLeader,
): AdministrationCaller {
  const call = async (shard: ShardId, method: Method, values: unknown[]): Promise<unknown> => {
    const isAction = ACTIONS.includes(method);
    if (isAction) await confirmWaiting();
    if (isAction && askFenced !== undefined)
      return askFenced(
        ADMINISTRATION,
        { shard, method, values: values.slice(0, -1) },
        values.at(-1) as number,
      );
    const leader = leaders.at(shard);
    return Reflect.apply(leader[method], leader, values);
  };
  return { at: (shard) => administrationBy((method, values) => call(shard, method, values)) };
}

function administrationBy(
  call: (method: Method, values: unknown[]) => Promise<unknown>,
): PartitionAdministration {
  const methods = METHODS.map((method) => [method, (...values: unknown[]) => call(method, values)]);
  return Object.fromEntries(methods);
}

function encodeCall({ shard, method, values }: MethodCall): readonly Uint8Array[] {
  return [new ByteWriter(32).u8(VERSION).varint(shard).varint(METHOD_NUMBERS[method]).view(), toJson(values)];
}

function decodeCall(body: Uint8Array): MethodCall {
  const reader = new ByteReader(body);
  const version = reader.u8();
  if (version !== VERSION) throw broken(`version ${version} is not known here`);
  const shard = reader.varint() as ShardId;
  const number = reader.varint();
  const method = METHODS.find((name) => METHOD_NUMBERS[name] === number);
  if (method === undefined) throw broken(`method ${number} is not known here`);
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
