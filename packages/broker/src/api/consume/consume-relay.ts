import type { NodeId } from '@seriatim/multiraft';
import { type ConsumeOpen, decodeConsumeRequest, RefusalError } from '@seriatim/protocol';
import type { Caller, Origin } from '../../access/caller.ts';
import { RELAY_LEVEL } from '../../meta/model.ts';
import { servePeer } from '../../peer/call.ts';
import { RELAY, RelayLink } from '../../peer/relay-link.ts';
import type { RelayStream } from '../../peer/relay-stream.ts';
import { pause } from '../../runtime/deadline.ts';
import { parseJson, toJson } from '../../runtime/json.ts';
import type { ApiContext } from '../context.ts';
import type { ConsumeWire } from './consume-responses.ts';
import type { ConsumeSession } from './consume-session.ts';

/** Relayed streams between two nodes. More are refused with OVERLOADED. */
const LINK_STREAMS_MAX = 10_000;
const FINISH_LOOK_MILLISECONDS = 10;

/** The node's end of a consumer's stream, whichever node serves it. */
export type ConsumeEnd = Pick<ConsumeSession, 'take' | 'drained' | 'halfClosed' | 'gone' | 'shutDown'>;

/** What the relay needs of the API. */
interface Sessions {
  /** Throws if the caller may not consume the topic. */
  readonly admit: (caller: Caller, topic: string) => void;
  /** Opens a session on this node. */
  readonly open: (caller: Caller, wire: ConsumeWire) => ConsumeSession;
  /** Throws if this node shuts down. */
  readonly checkOpen: () => void;
}

/** Passes consumers' streams to the nodes that they name, and serves those that other nodes pass. */
export class ConsumeRelay {
  /** Open streams that this node passes to other nodes. */
  streams = 0;
  readonly #context: ApiContext;
  readonly #sessions: Sessions;
  readonly #links = new Map<NodeId, RelayLink>();
  /** The sessions that this node serves for other nodes. */
  readonly #served = new Set<ConsumeEnd>();

  constructor(context: ApiContext, sessions: Sessions) {
    this.#context = context;
    this.#sessions = sessions;
    servePeer(context.calls, RELAY, async (frames, _deadline, from) =>
      this.#linkTo(from).receive(frames, (stream, origin) => this.#serve(stream, origin)),
    );
  }

  /** Opens a stream. Its first request decides which node serves it. */
  open(caller: Caller, wire: ConsumeWire): ConsumeEnd {
    let chosen: ConsumeEnd | undefined;
    const end = (first?: Buffer): ConsumeEnd => {
      chosen ??= this.#choose(caller, wire, first === undefined ? null : openOf(first));
      return chosen;
    };
    return {
      take: (bytes) => end(bytes).take(bytes),
      drained: () => chosen?.drained(),
      halfClosed: () => end().halfClosed(),
      gone: () => end().gone(),
      shutDown: (refusal) => end().shutDown(refusal),
    };
  }

  /** Ends the streams that this node serves for others, and waits at most `milliseconds` for that. */
  async finish(milliseconds: number): Promise<void> {
    const { clock, node } = this.#context;
    const deadline = clock.now() + milliseconds;
    for (const session of this.#served) session.shutDown(shuttingDown(`node ${node}`));
    while (clock.now() < deadline && [...this.#links.values()].some(({ size }) => size > 0)) {
      await pause(clock, FINISH_LOOK_MILLISECONDS);
    }
  }

  #choose(caller: Caller, wire: ConsumeWire, open: ConsumeOpen | null): ConsumeEnd {
    const { node, token } = this.#context;
    if (open === null || open.node === 0 || open.node === node) return this.#sessions.open(caller, wire);
    try {
      this.#sessions.admit(caller, open.topic);
      const stream = this.#usableLink(open.node as NodeId).add(`${node}-${token()}`);
      stream.send('open', Buffer.from(toJson(caller.origin)));
      return this.#pass(stream, wire);
    } catch (refusal) {
      wire.end(refusal);
      return ENDED;
    }
  }

  #usableLink(target: NodeId): RelayLink {
    const { alive, node, state } = this.#context;
    if (state.featureLevel < RELAY_LEVEL) {
      const message = `the relay needs feature level ${RELAY_LEVEL}, and the cluster has ${state.featureLevel}; connect to node ${target} itself, or upgrade all nodes and run: seriatim cluster upgrade --finish`;
      throw new RefusalError('NOT_READY', message);
    }
    if (!alive(target)) {
      const what = state.node(target) === undefined ? 'does not know' : "can't reach";
      throw new RefusalError('PEER_UNREACHABLE', `node ${node} ${what} node ${target}`);
    }
    const link = this.#linkTo(target);
    if (link.size < LINK_STREAMS_MAX) return link;
    const message = `nodes ${node} and ${target} relay ${link.size} streams, that is the limit; try another node`;
    throw new RefusalError('OVERLOADED', message);
  }

  /** Connects a consumer's wire to the stream that another node serves. */
  #pass(stream: RelayStream, wire: ConsumeWire): ConsumeEnd {
    let isOver = false;
    const ended = (refusal: unknown): void => {
      if (isOver) return;
      isOver = true;
      this.streams--;
      wire.end(refusal);
    };
    this.streams++;
    stream.listener = {
      message: (bytes) => wire.write(bytes),
      writable: (isWritable) => wire.pause?.(!isWritable),
      ended,
    };
    return {
      take: (bytes) => stream.write(bytes),
      drained: () => stream.drained(),
      halfClosed: () => stream.send('half-close'),
      shutDown: () => stream.send('shut-down'),
      gone: () => {
        stream.end(null);
        ended(null);
      },
    };
  }

  /** Serves a stream of another node with a session of this node, which never relays it again. */
  #serve(stream: RelayStream, origin: Buffer): void {
    try {
      this.#sessions.checkOpen();
      const { caller, release } = this.#context.admitRelayed(
        parseJson<Origin>(origin, 'origin'),
        (refusal) => {
          stream.end(refusal);
          session.gone();
        },
      );
      const session: ConsumeSession = this.#sessions.open(caller, {
        write: (bytes) => stream.write(bytes),
        end: (refusal) => {
          this.#served.delete(session);
          release();
          stream.end(refusal);
        },
      });
      this.#served.add(session);
      stream.listener = {
        message: (bytes) => {
          session.take(bytes);
          return true;
        },
        writable: (isWritable) => (isWritable ? session.drained() : session.filled()),
        signal: (type) =>
          type === 'half-close' ? session.halfClosed() : session.shutDown(shuttingDown('the relaying node')),
        ended: () => session.gone(),
      };
    } catch (refusal) {
      stream.end(refusal);
    }
  }

  #linkTo(node: NodeId): RelayLink {
    const link = this.#links.get(node) ?? new RelayLink(this.#context, node);
    this.#links.set(node, link);
    return link;
  }
}

const ignore = (): void => {};
const ENDED: ConsumeEnd = {
  take: ignore,
  drained: ignore,
  halfClosed: ignore,
  gone: ignore,
  shutDown: ignore,
};

const shuttingDown = (who: string): RefusalError =>
  new RefusalError('SHUTTING_DOWN', `${who} is shutting down`);

/** Null for an invalid request too: a session of this node then says what is wrong with it. */
function openOf(request: Buffer): ConsumeOpen | null {
  try {
    return decodeConsumeRequest(request).open;
  } catch {
    return null;
  }
}
