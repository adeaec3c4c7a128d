/** The handshake between nodes, and the broker's own frames. */
import { deepStrictEqual, ok, strictEqual } from 'node:assert';
import { ByteWriter } from '@seriatim/bytes';
import type { Clock, NodeId, ShardId } from '@seriatim/multiraft';
import { isErrorCode, RefusalError } from '@seriatim/protocol';
import type { ReplicaId } from '@seriatim/raft';
import {
  decodeFormationAnswer,
  encodeFormationAnswer,
} from '../../../packages/broker/src/control/member/forming.ts';
import type { Membership } from '../../../packages/broker/src/meta/membership.ts';
import * as handshake from '../../../packages/broker/src/peer/handshake.ts';
import { FRAME_LEADERS, SharedLeaderDirectory } from '../../../packages/broker/src/peer/leader-directory.ts';
import * as pathFrames from '../../../packages/broker/src/peer/path-frames.ts';
import {
  defaultPeerCallLimits,
  FRAME_CALL,
  FRAME_REPLY,
  FramedPeerCalls,
} from '../../../packages/broker/src/peer/peer-calls.ts';
import { FRAME_TIME, PeerClocks } from '../../../packages/broker/src/peer/peer-clocks.ts';
import { MetaFormatError } from '../../../packages/broker/src/runtime/json.ts';
import { FakeLink, PEER } from './fake-link.ts';
import { REFUSED, type Target, target } from './target.ts';

const FIRST_START = { firstId: 1, bootOf: () => 1 };
const clock: Clock = { now: () => 0, wallTime: () => 0, after: () => () => {}, soon: () => {} };
const body = Buffer.from('some body');
const membership: Membership = {
  clusterId: 'one',
  version: 2,
  founders: [PEER],
  members: [{ id: PEER, address: 'a:1', state: 'active', votes: true, since: 1 as ReplicaId }],
};
const secret = Buffer.alloc(32, 7);
const CHALLENGE_AT = 10;
const SIGNATURE_BYTES = 32;
/** Fixed challenges keep a run repeatable. */
const hellos = {
  dialling: handshake.encodeHello({ purpose: 'control', node: PEER }).fill(1, CHALLENGE_AT),
  accepting: handshake.encodeHello({ purpose: 'status', node: PEER }).fill(2, CHALLENGE_AT),
};
const signed = handshake.sign(secret, 'dialling', hellos, body);
const signedAgain = new WeakSet<Buffer>();
const refusal = Buffer.from('{"code":"DEADLINE","message":"late","outcome":"unknown","leaderAddress":"a:1"}');

const frame = (kind: number): ByteWriter => new ByteWriter(128).u8(kind);
const isCount = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;

export const LINK_TARGETS: readonly Target[] = [
  target<handshake.Hello>({
    name: 'hello',
    samples: Object.values(hellos),
    decode(bytes) {
      const hello = handshake.decodeHello(bytes);
      return typeof hello === 'string' ? REFUSED : hello;
    },
    check(hello, bytes) {
      deepStrictEqual(
        handshake.encodeHello(hello).fill(0, CHALLENGE_AT),
        Buffer.from(bytes).fill(0, CHALLENGE_AT),
      );
    },
  }),
  {
    name: 'signature',
    samples: [signed],
    fixChecksum(bytes) {
      if (bytes.length < SIGNATURE_BYTES) return;
      bytes.set(handshake.sign(secret, 'dialling', hellos, bytes.subarray(SIGNATURE_BYTES)));
      signedAgain.add(bytes);
    },
    decode: (bytes) => handshake.verify(secret, 'dialling', hellos, bytes) ?? REFUSED,
    check(_content, bytes) {
      ok(signedAgain.has(bytes) || bytes.equals(signed), 'nobody signed these bytes');
      strictEqual(handshake.verify(secret, 'accepting', hellos, bytes), null);
    },
  },
  target<handshake.LinkRequest>({
    name: 'link-request',
    samples: [
      handshake.encodeLinkRequest({ bootNumber: 3, process: 'ab'.repeat(8), clusterId: 'one', body }),
    ],
    decode: (bytes) => handshake.decodeLinkRequest(bytes) ?? REFUSED,
    check(request, bytes) {
      ok(isCount(request.bootNumber), 'the boot number is not a count');
      // Decoding replaces broken UTF-8, so those bytes can't come back.
      if (!request.clusterId.includes('\ufffd')) deepStrictEqual(handshake.encodeLinkRequest(request), bytes);
    },
  }),
  target<handshake.LinkAnswer>({
    name: 'link-answer',
    samples: [handshake.encodeLinkAnswer({ type: 'accepted', body })],
    decode(bytes) {
      const answer = handshake.decodeLinkAnswer(bytes);
      return answer.type === 'refused' ? REFUSED : answer;
    },
    check: (answer, bytes) => deepStrictEqual(handshake.encodeLinkAnswer(answer), bytes),
  }),
  target({
    name: 'formation',
    samples: [
      encodeFormationAnswer({ type: 'empty' }),
      encodeFormationAnswer({ type: 'lost', clusterId: 'one' }),
      encodeFormationAnswer({ type: 'formed', clusterId: 'one', seen: 12 }),
      encodeFormationAnswer({ type: 'formed', clusterId: 'one', seen: 12, membership }),
    ],
    refusal: MetaFormatError,
    decode: decodeFormationAnswer,
    check(answer) {
      if (answer.type !== 'empty') strictEqual(typeof answer.clusterId, 'string');
      if (answer.type !== 'formed') return;
      ok(isCount(answer.seen), 'the boot number is not a count');
      const { version, founders, members } = answer.membership ?? membership;
      ok([version, ...founders, ...members.flatMap(({ id, since }) => [id, since])].every(isCount));
      for (const { address } of members) strictEqual(typeof address, 'string');
    },
  }),
  target<Buffer[]>({
    name: 'peer-call',
    samples: [frame(FRAME_CALL).u8(1).u32(7).u32(500).raw(body).view()],
    async decode(bytes) {
      const link = new FakeLink();
      new FramedPeerCalls(link, clock, defaultPeerCallLimits, FIRST_START).handle(1, async (_from, asked) => [
        asked,
      ]);
      link.deliver(bytes);
      await Promise.resolve();
      return link.sent[0]?.[1] === 1 ? link.sent : REFUSED;
    },
    check(sent, bytes) {
      deepStrictEqual(bytes.subarray(0, 2), Buffer.of(FRAME_CALL, 1));
      deepStrictEqual(sent, [
        Buffer.concat([Buffer.of(FRAME_REPLY), bytes.subarray(1, 6), bytes.subarray(10)]),
      ]);
    },
  }),
  {
    name: 'peer-reply',
    samples: [
      frame(FRAME_REPLY).u8(1).u32(1).raw(body).view(),
      frame(FRAME_REPLY).u8(0).u32(1).raw(refusal).view(),
    ],
    decode(bytes) {
      const link = new FakeLink();
      const calls = new FramedPeerCalls(link, clock, defaultPeerCallLimits, FIRST_START);
      const answer = calls.call(PEER, 1, [], 1_000);
      link.deliver(bytes);
      calls.close();
      return answer.catch((error: RefusalError) => (error.code === 'SHUTTING_DOWN' ? REFUSED : error));
    },
    check(answer, bytes) {
      strictEqual(bytes.readUInt32LE(2), 1);
      if (bytes[1] === 1) return deepStrictEqual(answer, bytes.subarray(6));
      ok(answer instanceof RefusalError && isErrorCode(answer.code), 'not a known refusal');
      // No sample says "not applied", so no input may end that way.
      strictEqual(answer.outcome, 'unknown');
      strictEqual(typeof (answer.leaderAddress ?? ''), 'string');
    },
  },
  target<Map<ShardId, number>>({
    name: 'leader-directory',
    samples: [
      frame(FRAME_LEADERS).u8(1).u32(5).f64(3).u32(6).f64(0).view(),
      frame(FRAME_LEADERS).u8(2).u32(5).f64(4).view(),
    ],
    decode(bytes) {
      const link = new FakeLink();
      const directory = new SharedLeaderDirectory(1 as NodeId, link, clock, () => []);
      const terms = new Map<ShardId, number>();
      directory.onChange((shard) => terms.set(shard, directory.leader(shard)?.term ?? -1));
      link.deliver(bytes);
      return terms.size === 0 ? REFUSED : terms;
    },
    check(terms, bytes) {
      for (const [shard, term] of terms) {
        ok(isCount(term), 'the term is not a count');
        ok(bytes.includes(new ByteWriter(12).u32(shard).f64(term).view()), 'the frame has no such row');
      }
    },
  }),
  target<number>({
    name: 'peer-clocks',
    samples: [frame(FRAME_TIME).f64(1.7e12).view()],
    decode(bytes) {
      const link = new FakeLink();
      const clocks = new PeerClocks({
        node: 0 as NodeId,
        links: link,
        clock,
        isTrusted: false,
        onHeard: () => {},
      });
      link.deliver(bytes);
      return [...clocks.read()].find(([node]) => node !== 0)?.[1] ?? REFUSED;
    },
    check(time, bytes) {
      ok(Number.isSafeInteger(time) && time >= 0, 'this is no time');
      strictEqual(time, bytes.readDoubleLE(1));
    },
  }),
  target<pathFrames.Beacon>({
    name: 'beacon',
    samples: [
      pathFrames.encodeBeacon({ bootNumber: 3, epoch: 300, isDirect: true, hearsYou: true, reaches: [1, 4] }),
    ],
    decode: (bytes) => pathFrames.decodeBeacon(bytes) ?? REFUSED,
    check: (beacon) => deepStrictEqual(pathFrames.decodeBeacon(pathFrames.encodeBeacon(beacon)), beacon),
  }),
  target<pathFrames.Envelope>({
    name: 'envelope',
    samples: [
      pathFrames.encodeEnvelope({ type: 'data', from: 1, to: 2, bootNumber: 3, epoch: 4, sequence: 500 }),
    ],
    decode: (bytes) => pathFrames.decodeEnvelope(bytes)?.head ?? REFUSED,
    check: (head) => deepStrictEqual(pathFrames.decodeEnvelope(pathFrames.encodeEnvelope(head))?.head, head),
  }),
];
