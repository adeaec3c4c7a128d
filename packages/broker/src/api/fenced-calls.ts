import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { RefusalError } from '@seriatim/protocol';
import { fencedRefusal, type Stamp } from '../meta/fence-table.ts';
import { ADMINISTRATION } from '../partition-calls/administration.ts';
import {
  type AskLeader,
  askLeader,
  type CallPorts,
  type LeaderCall,
  type ShardRequest,
  serveLeader,
} from '../partition-calls/leader-call.ts';
import { APPEND } from '../partition-calls/partition-appender.ts';
import { CANCEL_TIMER } from '../partition-calls/timers.ts';
import { CALL_KINDS, type PeerCall } from '../peer/call.ts';
import { list, readVersion, record, text } from '../peer/codec.ts';
import { before } from '../runtime/deadline.ts';
import { invariant } from '../runtime/invariant.ts';
import { catchUpIfPossible } from './admin/catch-up-if-possible.ts';
import type { ApiContext } from './context.ts';

type Ports = CallPorts & Pick<ApiContext, 'catchUp' | 'fences' | 'state'>;

interface Stamped<Request> extends ShardRequest, Stamp {
  readonly request: Request;
}

interface RunningAction {
  /** The shard and the group. */
  readonly target: string;
  readonly attempts: readonly string[];
  readonly answer: Promise<unknown>;
}

const VERSION = 1;
const STAMP = record<Stamp>({ attempts: list(text), fences: list(text) });
/** The kind of each call that can carry a stamp, and its kind with one. */
const STAMPED_KINDS: Readonly<Record<number, PeerCall<never, never>['kind']>> = {
  [CALL_KINDS.append]: CALL_KINDS.fencedAppend,
  [CALL_KINDS.administration]: CALL_KINDS.fencedAdministration,
  [CALL_KINDS.cancelTimer]: CALL_KINDS.fencedCancelTimer,
};

/** The call with a version byte and a stamp ahead of its request. */
export function stamped<Request extends ShardRequest, Answer>(
  call: PeerCall<Request, Answer>,
): PeerCall<Stamped<Request>, Answer> {
  const kind = STAMPED_KINDS[call.kind];
  invariant(kind !== undefined, 'only a call that changes a partition has a stamp');
  return {
    kind,
    request: {
      encode(value) {
        const head = new ByteWriter(128).u8(VERSION);
        STAMP.write(head, value);
        return [head.view(), ...call.request.encode(value.request)];
      },
      decode(bytes, from) {
        const reader = new ByteReader(bytes);
        readVersion(reader, VERSION);
        const stamp = STAMP.read(reader);
        const request = call.request.decode(reader.view(reader.remaining), from);
        return { shard: request.shard, request, ...stamp };
      },
    },
    answer: call.answer,
  };
}

/** Takes changes to the leaders of partitions, which refuse those of fenced attempts. */
export class FencedCalls {
  readonly #ports: Ports;
  readonly #running = new Set<RunningAction>();

  constructor(ports: Ports) {
    this.#ports = ports;
    this.#serve(APPEND);
    this.#serve(ADMINISTRATION);
    this.#serve(CANCEL_TIMER);
  }

  /** Takes the place of `askLeader` for these attempts. */
  asking(stamp: Stamp): AskLeader {
    return (call, request, deadline) =>
      askLeader(this.#ports, this.#fenced(call), { shard: request.shard, request, ...stamp }, deadline);
  }

  #serve<Request extends ShardRequest, Answer>(call: LeaderCall<Request, Answer>): void {
    serveLeader(this.#ports, this.#fenced(call));
  }

  #fenced<Request extends ShardRequest, Answer>(
    call: LeaderCall<Request, Answer>,
  ): LeaderCall<Stamped<Request>, Answer> {
    const isAction = ({ request }: Stamped<Request>): boolean => call.isAction?.(request) === true;
    return {
      isAction,
      ...stamped(call),
      handle: (_ports, value, deadline) => {
        this.#ports.fences.hold(value.fences);
        return isAction(value) ? this.#act(call, value, deadline) : this.#unlessFenced(call, value, deadline);
      },
    };
  }

  /** The check and the call are one step, so the call belongs to the term that has checked it. */
  async #unlessFenced<Request, Answer>(
    call: LeaderCall<Request, Answer>,
    { attempts, request }: Stamped<Request>,
    deadline: number,
  ): Promise<Answer> {
    if (this.#isFenced(attempts)) throw fencedRefusal();
    return call.handle(this.#ports, request, deadline);
  }

  #isFenced(attempts: readonly string[]): boolean {
    return this.#ports.fences.refusalOf(attempts) !== null;
  }

  async #act<Request, Answer>(
    call: LeaderCall<Request, Answer>,
    value: Stamped<Request>,
    deadline: number,
  ): Promise<Answer> {
    await catchUpIfPossible(this.#ports, deadline);
    const target = `${value.shard} ${call.groupOf?.(value.request) ?? ''}`;
    await this.#outlastFenced(target, deadline);
    const action = { target, attempts: value.attempts, answer: this.#unlessFenced(call, value, deadline) };
    this.#running.add(action);
    return action.answer.finally(() => this.#running.delete(action));
  }

  /** An action can wait in the leader after its check. Its repeat must not overtake it. */
  async #outlastFenced(target: string, deadline: number): Promise<void> {
    const { clock } = this.#ports;
    const fenced = [...this.#running].filter((one) => one.target === target && this.#isFenced(one.attempts));
    if (fenced.length === 0) return;
    const late = (): RefusalError =>
      new RefusalError('NOT_READY', 'an action that its caller has given up still runs; try again');
    await before(clock, deadline, Promise.allSettled(fenced.map(({ answer }) => answer)), late);
  }
}
