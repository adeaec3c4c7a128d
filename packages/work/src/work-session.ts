import { Buffer } from 'node:buffer';
import { Cluster, type Consumer, SeriatimError } from '@seriatim/client';
import {
  type ClientClock,
  type DeliveredMessage,
  type Embedded,
  embed,
  type OpenStep,
  type StepChain,
} from '@seriatim/client/internal';
import {
  encodeWorkResponse,
  isErrorCode,
  RefusalError,
  type WorkOpen,
  type WorkRequest,
} from '@seriatim/protocol';
import { innerConnection } from './inner-connection.ts';
import { LeaderWatch } from './leader-watch.ts';
import { OpenTasks } from './open-tasks.ts';
import type { Admission, WorkerStream, WorkHost, WorkWire } from './ports.ts';
import { sessionPrefix } from './session-name.ts';
import type { TaskMemory } from './task-memory.ts';
import { decodeWorkRequest } from './work-request.ts';

const LOOK_MILLISECONDS = 100;
const HEARTBEAT_MILLISECONDS = 1_000;
const HEARTBEAT: Buffer = Buffer.alloc(0);
/** A worker on a link of this speed gets each response in time. */
const SLOW_BYTES_PER_MILLISECOND = 50;
/** The node announces a response that takes longer than this on such a link. */
const UNANNOUNCED_MILLISECONDS = 4_000;
/** The consumer's credit is this part of the bytes that open tasks may have. */
const CREDIT_PART = 4;
/** Results of several round trips to the worker share a request. Replies and emits go earlier. */
const LINGER_MILLISECONDS = 10;
/** After a crash, messages that were on their way get this long to arrive and be given back. */
const ARRIVAL_MILLISECONDS = 100;
/** How long the consumer of an ended stream waits for the leaders: after a crash, and otherwise. */
const DROP_MILLISECONDS_MAX = 1_000;
const LEAVE_MILLISECONDS_MAX = 5_000;
const WITHOUT_LIMIT = { timeout: Number.POSITIVE_INFINITY };

interface WorkSessionOptions {
  readonly host: WorkHost;
  readonly wire: WorkWire;
  readonly clock: ClientClock;
  readonly memory: TaskMemory;
  /** Called when the stream and its consumer have ended. */
  readonly onClosed: () => void;
}

/** What a stream has once the node has accepted it. */
interface Accepted extends Pick<Admission, 'isCutOffFrom'> {
  readonly open: WorkOpen;
  readonly cluster: Cluster;
  readonly consumer: Consumer;
  readonly leaders: LeaderWatch;
  readonly embedded: Embedded;
  /** True if the worker reads the status in heartbeats. */
  readonly readsStatus: boolean;
  readonly hasSteps: boolean;
  readonly leaseMilliseconds: () => number;
}

/** One worker's stream, independent of gRPC. The worker acts as the handler of a consumer. */
export class WorkSession {
  readonly #options: WorkSessionOptions;
  readonly #tasks: OpenTasks;
  /** `draining`: it sends no tasks, and waits for results. `leaving`: it ignores results too. */
  #state: 'new' | 'open' | 'draining' | 'leaving' | 'over' = 'new';
  #accepted: Accepted | null = null;
  #stream: WorkerStream | null = null;
  /** How the stream ends after draining. */
  #status: RefusalError | null = null;
  #isFull = false;
  #heartbeatAt = 0;
  /** The last heartbeat. */
  #heartbeat = HEARTBEAT;
  #owesAnswer = false;
  /** Counted in looks, so that a stall of this node is not taken for the worker's silence. */
  #silentMilliseconds = 0;
  #cancelLook: () => void = () => {};

  constructor(options: WorkSessionOptions) {
    this.#options = options;
    this.#tasks = new OpenTasks(options.clock, options.memory, (response) => this.#write(response));
  }

  /** Handles one request. An invalid one ends the stream. */
  take(bytes: Buffer): void {
    if (this.#state === 'leaving' || this.#state === 'over') return;
    this.#options.host.onRequest?.();
    try {
      const request = decodeWorkRequest(bytes);
      const { open, results, stop, progress = [] } = request;
      if ((this.#state === 'new') !== (open !== null))
        throw new RefusalError('INVALID_REQUEST', 'WorkRequest: the first request, and no other, needs open');
      this.#owesAnswer = false;
      this.#steer(request);
      for (const one of progress) this.#tasks.advance(one);
      for (const result of results) this.#tasks.settle(result);
      if (open !== null) this.#serve(open).catch((error: unknown) => this.#end(refusalOf(error)));
      if (stop) this.drain(null);
      this.#regulate();
    } catch (refusal) {
      this.#end(refusal);
    }
  }

  /** What the worker has asked for. Null unless it is accepted, and takes tasks. */
  get opened(): WorkOpen | null {
    return this.#state === 'open' ? (this.#accepted?.open ?? null) : null;
  }

  /** The connection takes more responses again. */
  drained(): void {
    this.#isFull = false;
    this.#silentMilliseconds = 0;
    this.#regulate();
  }

  /** The worker sends no more requests. That is a stop if it has answered all tasks. */
  halfClosed(): void {
    const { owed } = this.#tasks;
    if (owed === 0) this.drain(null);
    else
      this.#end(new RefusalError('INVALID_REQUEST', `the requests ended, but ${owed} tasks have no result`));
  }

  gone(): void {
    this.#end(null);
  }

  /**
   * Sends no more tasks, and ends the stream with `status` when all results are durable. The consumer
   * tells the leaders at once that it closes, so no other end of the stream blames a message.
   */
  drain(status: RefusalError | null): void {
    if (this.#state === 'new') this.#end(status);
    if (this.#state !== 'open') return;
    this.#state = 'draining';
    this.#status = status;
    this.#tasks.withdraw();
    void this.#accepted?.consumer.close(WITHOUT_LIMIT);
  }

  /** Stops waiting for results: the open tasks are lost, and count no failure. */
  giveBack(status: RefusalError): void {
    this.drain(status);
    if (this.#state !== 'draining' || this.#tasks.owed === 0) return;
    this.#state = 'leaving';
    this.#status = status;
    this.#tasks.giveBack(() => true);
    this.#tasks.tellLost();
    this.#tasks.forgetLost();
  }

  /** Ends the stream now, and counts no failure. */
  shutDown(status: RefusalError): void {
    this.giveBack(status);
    this.#end(status);
  }

  /** True if the same worker has opened this stream before `later`. */
  precedes(later: WorkerStream): boolean {
    return this.#stream?.worker === later.worker && this.#stream.number < later.number;
  }

  #steer({ slots, takesAhead, takesStepsAhead }: WorkRequest): void {
    if (!slots && !takesAhead && !takesStepsAhead) return;
    if (this.#accepted === null)
      throw new RefusalError('INVALID_REQUEST', 'WorkRequest: send slots and takes_ahead after a status');
    const { embedded, hasSteps, open } = this.#accepted;
    // A time limit is for one call, and only steps have a result for each call.
    if (hasSteps ? takesStepsAhead : takesAhead && open.taskTimeoutMs === 0 && !open.batch)
      embedded.giveAhead();
    if (slots) embedded.setSlots(slots.slots);
  }

  async #serve(open: WorkOpen): Promise<void> {
    this.#state = 'open';
    const admission = await this.#options.host.admit(open);
    this.#stream = admission.stream ?? null;
    if (this.#state === 'open') await this.#consume(open, admission);
    this.#end(this.#status);
  }

  #consume(open: WorkOpen, admission: Admission): Promise<void> {
    const { steps, slots = null, leaseMilliseconds, isCutOffFrom } = admission;
    const { host, clock, memory } = this.#options;
    if (open.batch && steps)
      throw new RefusalError(
        'INVALID_REQUEST',
        'a subscription with steps has no batches: a step is for one group',
      );
    const transport = { connect: () => innerConnection(host, clock) };
    const cluster = new Cluster({ endpoints: ['this-node:0'], transport, clock, quiet: true });
    const { topic, subscription, worker } = open;
    const creditBytes = Math.ceil(memory.share / CREDIT_PART);
    const config = { steps, creditBytes, linger: LINGER_MILLISECONDS };
    const consumer = cluster.consumer({ topic, subscription, name: worker || undefined, ...config });
    const leaders = new LeaderWatch(clock, consumer.events);
    consumer.events.on('leaseLost', ({ partition, group }) => {
      if (this.#state !== 'draining') return;
      if (this.#tasks.has(partition, group)) this.#tasks.tellLost();
      else
        this.#status ??= new RefusalError('NOT_COMMITTED', 'some results may be lost', {
          outcome: 'unknown',
        });
    });
    const embedded = embed(consumer, sessionPrefix(host.node), (change) => {
      this.#tasks.countBytes(change);
      // An answer is still being applied, so no handler may start yet.
      if (change < 0) clock.soon(() => this.#regulate());
      else this.#regulate();
    });
    if (slots !== null) embedded.setSlots(slots);
    this.#accepted = {
      open,
      cluster,
      consumer,
      leaders,
      embedded,
      readsStatus: slots !== null,
      hasSteps: steps,
      leaseMilliseconds,
      isCutOffFrom,
    };
    this.#look(this.#accepted);
    const messagesPerTask = open.messagesPerTask || 1;
    this.#tasks.callMessages = messagesPerTask;
    this.#tasks.areBatches = Boolean(open.batch);
    const handle = (
      messages: readonly unknown[],
      step: OpenStep | StepChain | null = null,
    ): Promise<unknown> => {
      const answered = this.#tasks.add(messages as readonly DeliveredMessage[], step);
      this.#regulate();
      return answered;
    };
    // If the consumer fails, the worker hears of it at once.
    const options = { concurrency: open.concurrency || 1, close: 0, handlerWarning: 0 };
    return open.batch
      ? consumer.run(handle, { ...options, batch: open.batch })
      : consumer.run(handle, { ...options, messagesPerTask });
  }

  /** Holds the consumer back while further tasks would only pile up in this node. */
  #regulate(): void {
    this.#accepted?.embedded.hold(this.#isFull || this.#options.memory.isFull(this.#tasks.bytes));
  }

  #write(response: Buffer): void {
    if (this.#state === 'over') return;
    const { wire } = this.#options;
    const milliseconds = Math.ceil(response.length / SLOW_BYTES_PER_MILLISECOND);
    const extraWaitMs = Math.min(milliseconds, this.#accepted?.leaseMilliseconds() ?? 0);
    if (milliseconds > UNANNOUNCED_MILLISECONDS) wire.write(encodeWorkResponse({ extraWaitMs }));
    if (wire.write(response)) return;
    this.#isFull = true;
    this.#regulate();
  }

  #look(accepted: Accepted): void {
    const { clock } = this.#options;
    const { open, cluster, leaders, isCutOffFrom, leaseMilliseconds } = accepted;
    this.#cancelLook = clock.schedule(LOOK_MILLISECONDS, () => this.#look(accepted));
    const partitions = cluster.view.partitions(open.topic) || 1;
    // A worker that stops needs no other node. It waits to hear whether its results are stored.
    const unreached = leaders.unreached(partitions, (at) => this.#state === 'open' && isCutOffFrom(at));
    if (unreached.length > 0) this.#tasks.giveBack((partition) => unreached.includes(partition));
    if (open.taskTimeoutMs > 0) this.#tasks.expire(open.taskTimeoutMs);
    this.#tasks.tellLost();
    this.#regulate();
    // A worker that still has tasks of other partitions stays, until it is idle.
    const canMove = unreached.length > 0 && this.#tasks.owed === 0;
    if (canMove || unreached.length >= partitions) this.#end(leaders.refusal(unreached));
    else if (open.taskTimeoutMs > 0 && this.#tasks.hasBatchSince(open.taskTimeoutMs + leaseMilliseconds()))
      this.#end(new RefusalError('DEADLINE', 'a batch still has no result, one lease time after its limit'));
    else this.#beat(accepted);
  }

  /** Sends a heartbeat when it is due or has news, and ends the stream of a silent worker. */
  #beat({ open, leaders, readsStatus, hasSteps, leaseMilliseconds }: Accepted): void {
    const heartbeat = readsStatus
      ? encodeWorkResponse({ status: { missingPartitions: leaders.missing, givesStepsAhead: hasSteps } })
      : HEARTBEAT;
    const hasNews = !heartbeat.equals(this.#heartbeat);
    const now = this.#options.clock.now();
    const isSilent = this.#isFull || this.#owesAnswer;
    this.#silentMilliseconds = isSilent ? this.#silentMilliseconds + LOOK_MILLISECONDS : 0;
    if (this.#silentMilliseconds > leaseMilliseconds()) {
      const what = this.#isFull ? 'taken no response' : 'answered no heartbeat';
      this.#end(new RefusalError('DEADLINE', `the worker has ${what} for ${leaseMilliseconds()} ms`));
    } else if ((hasNews || now >= this.#heartbeatAt) && !this.#isFull) {
      this.#heartbeatAt = now + HEARTBEAT_MILLISECONDS - LOOK_MILLISECONDS / 2;
      this.#owesAnswer = open.answersHeartbeats && this.#state !== 'leaving';
      this.#heartbeat = heartbeat;
      this.#write(heartbeat);
    }
  }

  #end(refusal: unknown): void {
    if (this.#state === 'over') return;
    this.#state = 'over';
    this.#cancelLook();
    this.#options.wire.end(refusal);
    if (this.#accepted === null) this.#options.onClosed();
    else void this.#close(this.#accepted).finally(this.#options.onClosed);
  }

  /**
   * If tasks are open, the consumer does not leave: the leaders suspect what it still holds,
   * unless it was closing. So it first gives back all messages that the worker has not seen.
   */
  async #close({ cluster, consumer, embedded }: Accepted): Promise<void> {
    embedded.giveBackWaiting();
    this.#tasks.withdraw();
    this.#tasks.forgetLost();
    const hasCrashed = this.#tasks.owed > 0;
    const flush = (): Promise<void> => consumer.flush();
    const closed = hasCrashed
      ? Promise.all([flush(), cluster.sleep(ARRIVAL_MILLISECONDS)]).then(flush)
      : consumer.close(WITHOUT_LIMIT);
    const waiting = new AbortController();
    const milliseconds = hasCrashed ? DROP_MILLISECONDS_MAX : LEAVE_MILLISECONDS_MAX;
    await Promise.race([closed, cluster.sleep(milliseconds, waiting.signal)]);
    waiting.abort();
    consumer.abort();
    this.#tasks.dispose();
    cluster.close();
  }
}

function refusalOf(error: unknown): unknown {
  if (!(error instanceof SeriatimError && isErrorCode(error.code))) return error;
  return new RefusalError(error.code, error.message, { cause: error });
}
