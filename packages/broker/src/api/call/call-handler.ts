import {
  type AwaitRepliesRequest,
  type AwaitRepliesResponse,
  type CallRequest,
  type CallResponse,
  RefusalError,
} from '@seriatim/protocol';
import type { Caller } from '../../access/caller.ts';
import type { ApiContext } from '../context.ts';

/** Answers an encoded OrderedProduceRequest. */
type Produce = (caller: Caller, request: Buffer, deadline: number) => Promise<Buffer>;

/** Serves Call and AwaitReplies. */
export class CallHandler {
  constructor(_context: ApiContext, _produce: Produce) {}

  async call(_request: CallRequest, _deadline: number, _caller: Caller): Promise<CallResponse> {
    throw new RefusalError('UNSUPPORTED', 'this node keeps no replies');
  }

  awaitReplies(
    _request: AwaitRepliesRequest,
    _signal: AbortSignal,
    _responseBytesMax: () => number,
  ): AsyncGenerator<AwaitRepliesResponse> {
    throw new RefusalError('UNSUPPORTED', 'this node keeps no replies');
  }
}
