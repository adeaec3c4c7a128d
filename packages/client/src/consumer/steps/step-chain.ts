import { TIMER_KEEPING_IN_ORDER } from '@seriatim/protocol';
import type { DeliveredMessage } from '../delivery.ts';
import type { Task } from '../task.ts';
import type { FinishedStep, LeaseSteps } from './lease-steps.ts';
import { OpenStep, type StepStart } from './open-step.ts';

/** A worker stops well before its steps have this size. The limit protects the node's memory. */
const CHAIN_BYTES_MAX: number = 4 * 1024 * 1024;

type Acknowledge = (step: FinishedStep, first: DeliveredMessage, last: DeliveredMessage) => void;

/**
 * The steps of a task that has messages for several calls of a remote handler. One is open at a
 * time. If one does not take effect, the lease ends, so the later ones settle nothing.
 */
export class StepChain {
  /** The step whose result comes next. */
  step: OpenStep;
  /** True if a finished step has a reply. */
  hasReplies = false;
  readonly #task: Task;
  readonly #stepMessages: number;
  readonly #steps: LeaseSteps;
  /** What the worker was told. It holds for the whole task, whatever later deliveries say. */
  readonly #start: StepStart & Pick<LeaseSteps, 'timerKeeping'>;
  readonly #acknowledge: Acknowledge;
  /** The index of the open step's first message. */
  #from = 0;
  #bytes = 0;

  constructor(task: Task, stepMessages: number, steps: LeaseSteps, acknowledge: Acknowledge) {
    const { stored, timerKeeping, canRefuse } = steps;
    this.#task = task;
    this.#stepMessages = stepMessages;
    this.#steps = steps;
    this.#start = { stored, timerKeeping, canRefuse };
    this.#acknowledge = acknowledge;
    this.step = this.#open();
  }

  /** A timer that is due by this time comes before the task's last message; 0: none can. */
  get timerHorizon(): number {
    return this.#start.timerKeeping === TIMER_KEEPING_IN_ORDER ? (this.#task.at(-1)?.timestamp ?? 0) : 0;
  }

  /** The open step's first message. */
  get first(): DeliveredMessage {
    return this.#task[this.#from] as DeliveredMessage;
  }

  get hasNext(): boolean {
    return this.#from + this.#stepMessages < this.#task.length;
  }

  /** Acknowledges the open step, and opens the next one. The pool ends the last one. */
  next(): void {
    const finished = this.step.finish();
    this.#acknowledge(finished, this.first, this.#last);
    this.hasReplies ||= Boolean(finished.effects?.replies?.length);
    this.#bytes += finished.bytes;
    this.#from += this.#stepMessages;
    if (this.#steps.isTimerBefore(this.#last.timestamp) || this.#bytes > CHAIN_BYTES_MAX)
      this.first.giveBack();
    this.step = this.#open();
  }

  /** Refuses all further use of the open step. */
  end(): void {
    this.step.end();
  }

  finish(): FinishedStep {
    return this.step.finish();
  }

  get #last(): DeliveredMessage {
    return this.#task[Math.min(this.#from + this.#stepMessages, this.#task.length) - 1] as DeliveredMessage;
  }

  #open(): OpenStep {
    const start = { ...this.#start, stored: this.#steps.stored };
    return new OpenStep(start, this.first, this.#last);
  }
}
