/**
 * Calls between nodes. A {@link PeerCall} declares one. {@link callPeer} makes it, and
 * {@link servePeer} answers it. Both take their types from the declaration.
 */
import { DecodeError } from '@seriatim/bytes';
import type { NodeId, WorkKind } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import type { PeerCalls } from '../contracts/cluster.ts';
import type { Codec } from './codec.ts';

/** The number of each call on the wire. Nodes of other releases rely on it: never reuse one. */
export const CALL_KINDS = {
  append: 1,
  metaCommand: 2,
  agent: 3,
  partitionStatus: 4,
  groupStatus: 5,
  readRange: 6,
  administration: 7,
  openWriter: 26,
  metaIndex: 27,
  records: 28,
  report: 29,
  retentionPreview: 47,
  cut: 60,
  shardLog: 61,
  shardImage: 62,
  relay: 63,
  findGroups: 64,
  listGroups: 65,
  listTimers: 66,
  cancelTimer: 67,
  heapUse: 68,
  laterStream: 69,
  forwardedProduce: 70,
  forwardedList: 71,
  handlerTimers: 79,
  catchUp: 80,
  changes: 100,
  screenGroups: 112,
  askReplies: 118,
  tellReplies: 119,
  timerMessages: 122,
  fencedAppend: 123,
  fencedAdministration: 124,
  fencedCancelTimer: 125,
  shareFences: 126,
  tellMemory: 127,
  trend: 136,
  renewOverview: 139,
} as const;

/** The kind of work of the calls that serve only one purpose. */
export const WORK_OF_PEER_CALL: Readonly<Record<number, WorkKind>> = {
  [CALL_KINDS.append]: 'requests',
  [CALL_KINDS.fencedAppend]: 'requests',
  [CALL_KINDS.readRange]: 'requests',
  [CALL_KINDS.openWriter]: 'requests',
  [CALL_KINDS.relay]: 'requests',
  [CALL_KINDS.changes]: 'requests',
  [CALL_KINDS.askReplies]: 'requests',
  [CALL_KINDS.tellReplies]: 'requests',
  [CALL_KINDS.screenGroups]: 'sleep',
  [CALL_KINDS.findGroups]: 'sleep',
  [CALL_KINDS.cut]: 'backup',
  [CALL_KINDS.shardLog]: 'backup',
  [CALL_KINDS.shardImage]: 'backup',
  [CALL_KINDS.partitionStatus]: 'admin',
  [CALL_KINDS.administration]: 'admin',
  [CALL_KINDS.fencedAdministration]: 'admin',
  [CALL_KINDS.trend]: 'admin',
  [CALL_KINDS.report]: 'admin',
  [CALL_KINDS.retentionPreview]: 'admin',
  [CALL_KINDS.listGroups]: 'admin',
  [CALL_KINDS.listTimers]: 'admin',
  [CALL_KINDS.timerMessages]: 'admin',
};

/** One kind of call, and how its request and its answer travel. */
export interface PeerCall<Request, Answer> {
  readonly kind: (typeof CALL_KINDS)[keyof typeof CALL_KINDS];
  readonly request: Codec<Request>;
  readonly answer: Codec<Answer>;
  /** True for a request that may wait for new messages. Such requests have their own limit. */
  readonly mayWait?: (request: Request) => boolean;
}

/**
 * Calls another node; `deadline` is in monotonic milliseconds. Rejects as {@link PeerCalls.call}
 * does, and with INTERNAL, outcome unknown, if the answer can't be decoded.
 */
export async function callPeer<Request, Answer>(
  calls: PeerCalls,
  to: NodeId,
  call: PeerCall<Request, Answer>,
  request: NoInfer<Request>,
  deadline: number,
): Promise<Answer> {
  const body = await calls.call(to, call.kind, call.request.encode(request), deadline);
  try {
    return call.answer.decode(body, to);
  } catch (cause) {
    if (!(cause instanceof DecodeError)) throw cause;
    const message = `the leader's answer can't be read: ${cause.message}`;
    throw new RefusalError('INTERNAL', message, { outcome: 'unknown', cause });
  }
}

/**
 * Answers a call of other nodes from now on. The handler refuses with a RefusalError. A request
 * that can't be decoded is refused with INVALID_REQUEST.
 */
export function servePeer<Request, Answer>(
  calls: PeerCalls,
  call: PeerCall<Request, Answer>,
  handler: (request: Request, deadline: number, from: NodeId) => Promise<NoInfer<Answer>>,
): void {
  calls.handle(call.kind, async (from, body, deadline, beginWait) => {
    const request = readRequest(call.request, body, from);
    if (call.mayWait?.(request) === true) beginWait?.();
    return call.answer.encode(await handler(request, deadline, from));
  });
}

function readRequest<Request>(codec: Codec<Request>, body: Uint8Array, from: NodeId): Request {
  try {
    return codec.decode(body, from);
  } catch (cause) {
    if (!(cause instanceof DecodeError)) throw cause;
    throw new RefusalError('INVALID_REQUEST', `request of another node: ${cause.message}`, { cause });
  }
}
