import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { z } from 'zod';
import {
  ANSWER,
  type Answer,
  type DriverEvent,
  EVENT,
  type Order,
  type Question,
  type ReadMessage,
} from '../driver-protocol.ts';

const LOG_CHARACTERS_MAX = 2_000;
const LINE_CHARACTERS_SHOWN = 200;

/** A driver has its own process group, so Ctrl-C does not reach it. */
const started = new Set<Driver>();
process.on('exit', () => {
  for (const driver of started) driver.kill();
});

/** What a driver has said about a command so far. */
export interface Call {
  queued: boolean;
  /** What a `read` has given. */
  readonly messages: ReadMessage[];
  /** The resets of a `read`, each with the number of messages before it. */
  readonly resets: { readonly reason: string; readonly after: number }[];
  answer?: Answer;
  onAnswer?: (answer: Answer) => void;
}

/** One process of a driver program. */
export class Driver {
  /** Why the process is of no further use: it has ended, or has broken the protocol. */
  failure: string | undefined;
  /** The exit code, or the signal that ended the process. */
  end: number | string | undefined;
  /** The end of what the process wrote to stderr. */
  log = '';
  /** How many lines the process has written to stderr. */
  logLines = 0;
  onHandlerEvent: (event: Extract<DriverEvent, { task: number }>) => void = () => {};
  /** Gets each write to stderr. */
  onLog: (text: string) => void = () => {};
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #calls: Call[] = [];

  constructor([program = '', ...args]: readonly string[], variables: NodeJS.ProcessEnv = {}) {
    // In a process group of its own, so that `kill` also reaches a driver behind a wrapper script.
    this.#child = spawn(program, args, { detached: true, env: { ...process.env, ...variables } });
    started.add(this);
    this.#child.stdin.on('error', () => {});
    this.#child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.log = (this.log + text).slice(-LOG_CHARACTERS_MAX);
      this.logLines += text.split('\n').length - 1;
      this.onLog(text);
    });
    createInterface({ input: this.#child.stdout }).on('line', (line) => this.#read(line));
    this.#child.on('error', (error) => {
      this.failure ??= `the driver did not start: ${error.message}`;
    });
    this.#child.on('close', (code, signal) => {
      this.end = signal ?? code ?? 1;
      this.failure ??= `the driver ended with ${this.end}`;
    });
  }

  ask(question: Question): Call {
    const call = { queued: false, messages: [], resets: [] };
    this.#write({ id: this.#calls.push(call), ...question });
    return call;
  }

  tell(order: Order): void {
    this.#write(order);
  }

  closeInput(): void {
    this.#child.stdin.end();
  }

  kill(): void {
    const { pid } = this.#child;
    if (pid === undefined || this.end !== undefined) return;
    try {
      process.kill(-pid, 'SIGKILL');
    } catch {
      // The process has just ended.
    }
  }

  #write(command: object): void {
    this.#child.stdin.write(`${JSON.stringify(command)}\n`);
  }

  #read(line: string): void {
    try {
      const json: unknown = JSON.parse(line);
      this.#take((Object.hasOwn(Object(json), 'event') ? EVENT : ANSWER).parse(json));
    } catch (error) {
      const why = error instanceof z.ZodError ? z.prettifyError(error).replace(/\s+/g, ' ') : String(error);
      this.failure ??= `the driver wrote a wrong line (${why}): ${line.slice(0, LINE_CHARACTERS_SHOWN)}`;
    }
  }

  #take(line: Answer | DriverEvent): void {
    if ('task' in line) {
      this.onHandlerEvent(line);
      return;
    }
    const call = this.#calls[line.id - 1];
    if (call === undefined) throw new Error('no command has this id');
    if ('event' in line && line.event === 'message') call.messages.push(line);
    else if ('event' in line && line.event === 'reset')
      call.resets.push({ reason: line.reason, after: call.messages.length });
    else if ('event' in line) call.queued = true;
    else if (call.answer !== undefined) throw new Error('the command has an answer already');
    else {
      call.answer = line;
      call.onAnswer?.(line);
    }
  }
}
