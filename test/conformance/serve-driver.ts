/** The part of a driver that is the same for all clients in TypeScript: its input and output. */
import { createInterface } from 'node:readline';
import type { SeriatimError } from 'seriatim';
import type { Connect, Finish, Order, Question, Success, Task } from './driver-protocol.ts';

/** What the answer to a command has, besides `id` and `ok`. */
export type Findings = { readonly [Field in Exclude<keyof Success, 'id' | 'ok'>]?: Readonly<Success[Field]> };

/** A client, as its driver sees it. It throws errors with `code` and `outcome`. */
export interface DrivenClient {
  /** `id` is for the events of the command. */
  run(question: Exclude<Question, Connect>, id: number): Promise<Findings | undefined>;
  /** Resolves when the producer's buffer has space. */
  whenSpace?(): Promise<void>;
  stop(): void;
  close(): Promise<void>;
}

interface Message {
  readonly value: Uint8Array;
  readonly sequence: number;
  readonly messageId?: string;
  readonly timer?: { readonly name: string; readonly due: number } | undefined;
  readonly headers: readonly { readonly name: string; readonly value: Uint8Array }[];
}

const waiting = new Map<number, (finish: Finish) => void>();
let tasks = 0;

export const write = (line: object): void => console.log(JSON.stringify(line));
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

/** Reports a task, and waits until the runner finishes it. Throws if `signal` aborts before. */
export function awaitFinish(
  facts: Pick<Task, 'group' | 'attempt' | 'token' | 'state'>,
  content: readonly Message[],
  signal: AbortSignal,
  ignoresCancel = false,
): Promise<Finish> {
  signal.throwIfAborted();
  const task = ++tasks;
  const messages = content.map((message) => {
    const headers = Object.fromEntries(message.headers.map(({ name, value }) => [name, text(value)]));
    return {
      value: text(message.value),
      sequence: message.sequence,
      messageId: message.messageId,
      headers,
      traceparent: headers['traceparent'],
      timer: message.timer && { name: message.timer.name, dueMs: message.timer.due },
    };
  });
  write({ event: 'task', task, ...facts, messages });
  return new Promise((resolve, reject) => {
    const cancel = (): void => {
      write({ event: 'cancelled', task, isMessageCancelled: signal.reason?.code === 'CANCELLED' });
      if (ignoresCancel) return;
      waiting.delete(task);
      reject(signal.reason);
    };
    signal.addEventListener('abort', cancel, { once: true });
    waiting.set(task, (finish) => {
      waiting.delete(task);
      signal.removeEventListener('abort', cancel);
      resolve(finish);
    });
  });
}

/** Runs the commands on stdin. */
export async function serveDriver(connect: (settings: Connect) => DrivenClient): Promise<void> {
  let client: DrivenClient | undefined;
  const answer = async ({ id, ...question }: Question & { readonly id: number }): Promise<void> => {
    try {
      if (question.op === 'connect') {
        await client?.close();
        client = connect(question);
      }
      write({ id, ok: true, ...(question.op === 'connect' ? {} : await client?.run(question, id)) });
    } catch (error) {
      const { code, outcome, message, receipt, reason, stepOutcome } = error as Record<string, unknown>;
      const firstReceipt = code === 'ID_REUSED' ? (error as SeriatimError).details.receipt : undefined;
      write({ id, ok: false, code, outcome, message, receipt, reason, stepOutcome, firstReceipt });
    }
  };
  for await (const line of createInterface({ input: process.stdin })) {
    const command: Order | (Question & { readonly id: number }) = JSON.parse(line);
    if (command.op === 'send' && command.wait) await client?.whenSpace?.();
    if (command.op === 'finish') waiting.get(command.task)?.(command);
    else if (command.op === 'stop') client?.stop();
    else void answer(command);
    if (command.op === 'send') write({ event: 'queued', id: command.id });
  }
  await client?.close();
}
