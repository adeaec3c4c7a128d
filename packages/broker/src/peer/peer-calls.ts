import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { type Clock, FRAME_BROKER, type NodeId, type PeerTransport } from '@seriatim/multiraft';
import { ERRORS, type ErrorCode, RefusalError } from '@seriatim/protocol';
import type { PeerCalls } from '../contracts/cluster.ts';
import { WORK_OF_PEER_CALL } from './call.ts';

/** Kind of a frame that asks. */
export const FRAME_CALL: number = FRAME_BROKER;
/** Kind of a frame that answers. */
export const FRAME_REPLY: number = FRAME_BROKER + 1;

/** Limits of the calls. */
export interface PeerCallLimits {
  /** Bytes of unanswered calls to one node; above it a call is refused as OVERLOADED (32 MiB). */
  readonly outstandingBytesMax: number;
  /**
   * Unanswered calls of one node that are handled at the same time; above it they are refused as
   * OVERLOADED (4,096).
   */
  readonly handledMax: number;
  /** The same for reads that wait for messages. They don't count for `handledMax` (4,096). */
  readonly waitingReadsMax: number;
  /** Deadlines are looked at this often, milliseconds (20). */
  readonly sweepMilliseconds: number;
}

/** Limits of calls with default settings. */
export const defaultPeerCallLimits: PeerCallLimits = {
  outstandingBytesMax: 32 * 1024 * 1024,
  handledMax: 4_096,
  waitingReadsMax: 4_096,
  sweepMilliseconds: 20,
};

/**
 * Keeps a restarted node from taking an answer to its earlier process for its own. A reply names
 * its call only by id, so a send could get another send's receipt.
 */
export interface ProcessGuard {
  /**
   * The id of the first call: 32 bits, random for each start. This covers answers that are on
   * their way already, and peers of earlier releases, which always answer.
   */
  readonly firstId: number;
  /** A peer's highest known boot number. If it rises during a call, the answer is dropped. */
  readonly bootOf: (node: NodeId) => number;
}

type Handler = Parameters<PeerCalls['handle']>[1];

interface Outstanding {
  readonly to: NodeId;
  readonly bytes: number;
  readonly deadline: number;
  readonly resolve: (body: Uint8Array) => void;
  readonly reject: (error: RefusalError) => void;
}

/** Time that an answer may need for its way back, milliseconds. */
const ANSWER_MILLISECONDS = 30;
const CALL_HEAD_BYTES = 10;
const REPLY_HEAD_BYTES = 6;

/**
 * Requests to other nodes over the peer transport: {@link PeerCalls}. A call is answered once,
 * refused with a typed error, or ended by its deadline. What was sent and not answered has an
 * unknown outcome; what was never sent was not applied.
 */
export class FramedPeerCalls implements PeerCalls {
  readonly #transport: PeerTransport;
  readonly #clock: Clock;
  readonly #limits: PeerCallLimits;
  readonly #bootOf: ProcessGuard['bootOf'];
  readonly #handlers = new Map<number, Handler>();
  readonly #outstanding = new Map<number, Outstanding>();
  readonly #outstandingBytes = new Map<NodeId, number>();
  readonly #handled = new Map<NodeId, number>();
  readonly #waitingReads = new Map<NodeId, number>();
  #nextId: number;
  #cancelSweep: (() => void) | null = null;

  constructor(transport: PeerTransport, clock: Clock, limits: PeerCallLimits, guard: ProcessGuard) {
    this.#transport = transport;
    this.#clock = clock;
    this.#limits = limits;
    this.#bootOf = guard.bootOf;
    this.#nextId = guard.firstId;
    transport.onFrame((from, _channel, frame) => {
      if (frame[0] === FRAME_CALL) this.#onCall(from, frame);
      else if (frame[0] === FRAME_REPLY) this.#onReply(from, frame);
    });
    transport.onPeerState((node, state) => {
      if (state !== 'up') this.#lost(node);
    });
  }

  handle(kind: number, handler: Handler): void {
    this.#handlers.set(kind, handler);
  }

  call(to: NodeId, kind: number, parts: readonly Uint8Array[], deadline: number): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const remaining = Math.ceil(deadline - this.#clock.now());
      if (remaining <= 0) {
        reject(new RefusalError('DEADLINE', `the deadline passed before node ${to} was asked`));
        return;
      }
      let bytes = CALL_HEAD_BYTES;
      for (const part of parts) bytes += part.length;
      const before = this.#outstandingBytes.get(to) ?? 0;
      if (before > 0 && before + bytes > this.#limits.outstandingBytesMax) {
        const limit = this.#limits.outstandingBytesMax;
        const message = `${before} bytes of requests to node ${to} are unanswered, the limit is ${limit}: try again later`;
        reject(new RefusalError('OVERLOADED', message));
        return;
      }
      const id = this.#takeId();
      const head = new ByteWriter(CALL_HEAD_BYTES).u8(FRAME_CALL).u8(kind).u32(id);
      // The callee's deadline is a little earlier, so that its typed answer arrives before this
      // side gives up.
      const allowed = remaining - Math.min(ANSWER_MILLISECONDS, remaining * 0.1);
      head.u32(Math.min(Math.floor(allowed), 0xffff_ffff));
      // Register the call before it is sent, because a transport in memory may bring the answer at
      // once.
      this.#outstanding.set(id, { to, bytes, deadline, resolve, reject });
      this.#outstandingBytes.set(to, before + bytes);
      if (!this.#transport.send(to, 'bulk', [head.view(), ...parts])) {
        this.#take(id);
        reject(new RefusalError('PEER_UNREACHABLE', `node ${to} can't be reached from this node`));
        return;
      }
      this.#cancelSweep ??= this.#clock.after(this.#limits.sweepMilliseconds, () => this.#sweep());
    });
  }

  /** Ends all calls that wait (unknown outcome); used when the node stops. */
  close(): void {
    this.#cancelSweep?.();
    this.#cancelSweep = null;
    for (const id of [...this.#outstanding.keys()]) {
      this.#take(id)?.reject(unknown('SHUTTING_DOWN', 'this node stops'));
    }
  }

  #takeId(): number {
    const id = this.#nextId;
    this.#nextId = id === 0xffff_ffff ? 1 : id + 1;
    return id;
  }

  #take(id: number): Outstanding | undefined {
    const call = this.#outstanding.get(id);
    if (call === undefined) return undefined;
    this.#outstanding.delete(id);
    this.#outstandingBytes.set(call.to, (this.#outstandingBytes.get(call.to) ?? call.bytes) - call.bytes);
    return call;
  }

  #sweep(): void {
    this.#cancelSweep = null;
    const now = this.#clock.now();
    for (const [id, call] of this.#outstanding) {
      if (call.deadline > now) continue;
      this.#take(id)?.reject(unknown('DEADLINE', `node ${call.to} did not answer by the deadline`));
    }
    if (this.#outstanding.size > 0) {
      this.#cancelSweep = this.#clock.after(this.#limits.sweepMilliseconds, () => this.#sweep());
    }
  }

  #lost(node: NodeId): void {
    for (const [id, call] of this.#outstanding) {
      if (call.to !== node) continue;
      this.#take(id)?.reject(unknown('PEER_UNREACHABLE', `the connection to node ${node} was lost`));
    }
  }

  #onCall(from: NodeId, frame: Uint8Array): void {
    if (frame.length < CALL_HEAD_BYTES) return;
    const head = new ByteReader(frame, 1);
    const kind = head.u8();
    const id = head.u32();
    const deadline = this.#clock.now() + head.u32();
    const handler = this.#handlers.get(kind);
    const handled = this.#handled.get(from) ?? 0;
    if (handler === undefined) {
      const message = `this node is starting, or does not know peer requests of kind ${kind}`;
      this.#refuse(from, id, new RefusalError('NOT_READY', message));
    } else if (handled >= this.#limits.handledMax) {
      const message = `${handled} requests of node ${from} are being handled, that is the limit`;
      this.#refuse(from, id, new RefusalError('OVERLOADED', message));
    } else {
      this.#clock.work?.begin(WORK_OF_PEER_CALL[kind] ?? 'other');
      void this.#answer(handler, from, id, frame.subarray(CALL_HEAD_BYTES), deadline);
    }
  }

  async #answer(
    handler: Handler,
    from: NodeId,
    id: number,
    body: Uint8Array,
    deadline: number,
  ): Promise<void> {
    let counts = this.#handled;
    const count = (change: number): void => void counts.set(from, (counts.get(from) ?? 0) + change);
    const beginWait = (): void => {
      const waiting = this.#waitingReads.get(from) ?? 0;
      if (waiting >= this.#limits.waitingReadsMax) {
        const message = `${waiting} readers of node ${from} wait for messages at the leader, that is the limit; read at the leader`;
        throw new RefusalError('OVERLOADED', message);
      }
      count(-1);
      counts = this.#waitingReads;
      count(1);
    };
    const boot = this.#bootOf(from);
    const hasCallerRestarted = (): boolean => this.#bootOf(from) !== boot;
    count(1);
    try {
      const parts = await handler(from, body, deadline, beginWait);
      if (!hasCallerRestarted()) this.#transport.send(from, 'bulk', [replyHead(id, true), ...parts]);
    } catch (error) {
      if (!hasCallerRestarted()) this.#refuse(from, id, error);
    } finally {
      count(-1);
    }
  }

  #refuse(to: NodeId, id: number, error: unknown): void {
    this.#transport.send(to, 'bulk', [replyHead(id, false), writeRefusal(error)]);
  }

  #onReply(from: NodeId, frame: Uint8Array): void {
    if (frame.length < REPLY_HEAD_BYTES) return;
    const head = new ByteReader(frame, 1);
    const ok = head.u8() === 1;
    const id = head.u32();
    if (this.#outstanding.get(id)?.to !== from) return;
    const body = frame.subarray(REPLY_HEAD_BYTES);
    const call = this.#take(id);
    if (ok) call?.resolve(body);
    else call?.reject(readRefusal(body, from));
  }
}

const replyHead = (id: number, ok: boolean): Uint8Array =>
  new ByteWriter(REPLY_HEAD_BYTES)
    .u8(FRAME_REPLY)
    .u8(ok ? 1 : 0)
    .u32(id)
    .view();

const unknown = (code: ErrorCode, message: string): RefusalError =>
  new RefusalError(code, message, { outcome: 'unknown' });

/** The bytes that carry any thrown value to another node. */
export function writeRefusal(error: unknown): Buffer {
  const { code, message, outcome, leaderAddress, reached, refusedRun, firstReceipt } =
    error instanceof RefusalError
      ? error
      : unknown('INTERNAL', error instanceof Error ? error.message : String(error));
  const fields = { code, message, outcome, leaderAddress, reached, refusedRun, firstReceipt };
  return Buffer.from(JSON.stringify(fields), 'utf8');
}

/** Reads what {@link writeRefusal} wrote. Other bytes give INTERNAL, outcome unknown. */
export function readRefusal(body: Uint8Array, from: NodeId): RefusalError {
  try {
    const { code, message, outcome, leaderAddress, reached, refusedRun, firstReceipt }: RefusalError =
      JSON.parse(Buffer.from(body).toString('utf8'));
    if (Object.hasOwn(ERRORS, code)) {
      return new RefusalError(code, message, {
        outcome: outcome === 'not-applied' ? outcome : 'unknown',
        leaderAddress: typeof leaderAddress === 'string' ? leaderAddress : undefined,
        reached,
        refusedRun,
        firstReceipt,
      });
    }
  } catch {
    // This is not JSON. Treat it like the unknown code of a newer node.
  }
  return unknown('INTERNAL', `node ${from} refused with something this node can't read`);
}
