import type { AwaitRepliesRequest, AwaitRepliesResponse } from '@seriatim/protocol';
import type { IncomingStream } from '../contracts/ports.ts';

/** A stream ends when no request has used it for this long. */
export const REPLY_STREAM_IDLE_MILLISECONDS = 1_000;

/** One AwaitRepliesStream. Its first `next` opens it, with its first request. */
export interface ReplyStream {
  readonly responses: IncomingStream<AwaitRepliesResponse>;
  /** Sends a further request. */
  write(request: AwaitRepliesRequest): void;
  /** Tells the node that no request follows. */
  end(): void;
}

/** `onEnd` is called at least once when the stream is over. */
export type OpenReplyStream = (first: AwaitRepliesRequest, onEnd: () => void) => ReplyStream;

/**
 * Uses the streams to one node again, because a new stream costs more than the wait for a reply. A
 * stream serves one request at a time, so a slow reply delays no other request.
 */
export class ReplyStreams {
  readonly #open: OpenReplyStream;
  /** The streams that may serve a further request. */
  readonly #reusable = new Set<ReplyStream>();
  /** Those without a request. The last one is used first, so that the others can end. */
  #idle: { readonly stream: ReplyStream; readonly timer: NodeJS.Timeout }[] = [];

  constructor(open: OpenReplyStream) {
    this.#open = open;
  }

  /** Gives the responses to one request, which must have a receipt. */
  ask(request: AwaitRepliesRequest): IncomingStream<AwaitRepliesResponse> {
    const stream = this.#send(request);
    let unanswered = request.receipts.length;
    return {
      next: async () => {
        if (unanswered <= 0) return null;
        const response = await stream.responses.next();
        unanswered -= response?.places.length ?? 0;
        if (unanswered <= 0) this.#rest(stream);
        return response;
      },
      cancel: () => {
        if (unanswered <= 0) return;
        this.#forget(stream);
        stream.responses.cancel();
      },
    };
  }

  /** Ends the idle streams now, and the others after their requests. */
  retire(): void {
    for (const { stream } of this.#idle) this.#end(stream);
    this.#reusable.clear();
  }

  #send(request: AwaitRepliesRequest): ReplyStream {
    const idle = this.#idle.pop();
    if (idle !== undefined) {
      clearTimeout(idle.timer);
      idle.stream.write(request);
      return idle.stream;
    }
    const stream: ReplyStream = this.#open(request, () => this.#forget(stream));
    this.#reusable.add(stream);
    return stream;
  }

  #rest(stream: ReplyStream): void {
    if (!this.#reusable.has(stream)) {
      stream.end();
      return;
    }
    const timer = setTimeout(() => this.#end(stream), REPLY_STREAM_IDLE_MILLISECONDS);
    timer.unref?.();
    this.#idle.push({ stream, timer });
  }

  #end(stream: ReplyStream): void {
    this.#forget(stream);
    stream.end();
  }

  #forget(stream: ReplyStream): void {
    this.#reusable.delete(stream);
    clearTimeout(this.#idle.find((idle) => idle.stream === stream)?.timer);
    this.#idle = this.#idle.filter((idle) => idle.stream !== stream);
  }
}
