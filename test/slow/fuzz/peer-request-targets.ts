/** The bodies of requests between nodes, and of their answers. */
import { deepStrictEqual, ok, strictEqual } from 'node:assert';
import { DecodeError } from '@seriatim/bytes';
import { RefusalError } from '@seriatim/protocol';
import type { PeerCalls, TopicId } from '../../../packages/broker/src/contracts/cluster.ts';
import * as meta from '../../../packages/broker/src/meta/command-codec.ts';
import { ADMINISTRATION } from '../../../packages/broker/src/partition-calls/administration.ts';
import * as append from '../../../packages/broker/src/partition-calls/append-codec.ts';
import { CALL_KINDS, servePeer } from '../../../packages/broker/src/peer/call.ts';
import { MetaFormatError } from '../../../packages/broker/src/runtime/json.ts';
import { SAMPLE_CALLS } from '../../../packages/broker/test/peer/sample-calls.ts';
import { PEER } from './fake-link.ts';
import { roundTrip, type Target, target } from './target.ts';

const name = Buffer.from('group');
const parsed = (bytes: Buffer) => JSON.parse(new TextDecoder().decode(bytes));

/** Fuzzes the request or the answer of a call, starting from its samples. */
function bodyTarget(name: string, kind: keyof typeof SAMPLE_CALLS, side: 'request' | 'answer'): Target {
  const { encode, decode } = SAMPLE_CALLS[kind].call[side];
  const values = SAMPLE_CALLS[kind][`${side}s`].map(([value]) => value as object);
  return roundTrip(name, DecodeError, (bytes) => decode(bytes, PEER), encode, values);
}

/** Decodes a call and encodes it again. Like a node, it refuses bytes that end early. */
async function relayed(call: Buffer): Promise<Buffer> {
  let serve: Parameters<PeerCalls['handle']>[1] = async () => [];
  const calls: PeerCalls = {
    handle: (_kind, handler) => {
      serve = handler;
    },
    call: async () => new Uint8Array(0),
  };
  servePeer(calls, { ...ADMINISTRATION, answer: ADMINISTRATION.request }, async (request) => request);
  return Buffer.concat(await serve(PEER, call, 0));
}

export const PEER_REQUEST_TARGETS: readonly Target[] = [
  target({
    name: 'append-batch',
    samples: SAMPLE_CALLS[CALL_KINDS.append].requests.map(([, bytes]) => bytes),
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
  bodyTarget('append-answer', CALL_KINDS.append, 'answer'),
  bodyTarget('partition-status-request', CALL_KINDS.partitionStatus, 'request'),
  bodyTarget('partition-status', CALL_KINDS.partitionStatus, 'answer'),
  bodyTarget('group-status-request', CALL_KINDS.groupStatus, 'request'),
  bodyTarget('group-statuses', CALL_KINDS.groupStatus, 'answer'),
  bodyTarget('writer-opening', CALL_KINDS.openWriter, 'request'),
  bodyTarget('writer-positions', CALL_KINDS.openWriter, 'answer'),
  bodyTarget('read-request', CALL_KINDS.readRange, 'request'),
  bodyTarget('read-answer', CALL_KINDS.readRange, 'answer'),
  bodyTarget('changes-request', CALL_KINDS.changes, 'request'),
  bodyTarget('changes-answer', CALL_KINDS.changes, 'answer'),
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
    decode: (bytes) => ADMINISTRATION.answer.decode(bytes, PEER),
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
