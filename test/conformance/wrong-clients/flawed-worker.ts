import { setTimeout as sleep } from 'node:timers/promises';
import { type ClientDuplexStream, type StatusObject, status } from '@grpc/grpc-js';
import type { Header, Task as TaskFields } from 'seriatim/protocol';
import type { Connect, Work } from '../driver-protocol.ts';
import { awaitFinish } from '../serve-driver.ts';
import type { Flaw } from './flaws.ts';
import { dial } from './services.ts';

const SILENCE_MILLISECONDS = 5_000;
const RETRY_MILLISECONDS = 100;
const OUTCOMES = {
  done: 'TASK_OUTCOME_DONE',
  fail: 'TASK_OUTCOME_FAILED',
  reject: 'TASK_OUTCOME_REJECTED',
  postpone: 'TASK_OUTCOME_POSTPONED',
};

interface Task extends TaskFields {
  readonly messages: readonly { readonly value: Uint8Array; readonly headers: readonly Header[] }[];
}

interface WorkResponse {
  readonly tasks: readonly Task[];
  readonly lostTasks: readonly number[];
}

/** A worker on `Work`. It is just correct enough for its scenarios. */
export async function flawedWorker(
  settings: Connect,
  work: Work,
  flaw: Flaw,
  stop: AbortSignal,
): Promise<void> {
  for (;;) {
    const { code, hadTask } = await workOnStream(settings, work, flaw, stop);
    if (code === status.OK || stop.aborted) return;
    // On a busy machine a stream can end before its first task, where no scenario expects a flaw.
    if (flaw === 'never reconnects' && hadTask) await new Promise(() => {});
    await sleep(RETRY_MILLISECONDS);
  }
}

async function workOnStream(
  settings: Connect,
  work: Work,
  flaw: Flaw,
  stop: AbortSignal,
): Promise<{ readonly code: status; readonly hadTask: boolean }> {
  const { client, metadata } = dial('Workers', settings);
  const stream: ClientDuplexStream<object, WorkResponse> = client['Work']?.(metadata);
  const running = new Map<number, AbortController>();
  const lastOfGroup = new Map<string, Promise<unknown>>();
  const watch = setTimeout(
    () => flaw === 'does not watch heartbeats' || stream.cancel(),
    SILENCE_MILLISECONDS,
  );
  const answer = (task: number, result: object): unknown =>
    running.delete(task) && stream.write({ results: [{ task, ...result }] });

  function begin(task: Task): void {
    const lost = new AbortController();
    running.set(task.id, lost);
    if (flaw === 'answers before its handler ends') answer(task.id, { outcome: OUTCOMES.done });
    const handled = Promise.resolve(lastOfGroup.get(task.group)).then(() => handle(task, lost.signal));
    lastOfGroup.set(task.group, handled);
    void handled.then((result) => answer(task.id, result));
  }

  stream.on('error', () => {});
  stream.on('data', ({ tasks, lostTasks }: WorkResponse) => {
    watch.refresh();
    if (tasks.length + lostTasks.length === 0) stream.write({});
    tasks.forEach(begin);
    for (const id of lostTasks) running.get(id)?.abort();
  });
  const sendStop = (): unknown => stream.write({ stop: true });
  stop.addEventListener('abort', sendStop);
  stream.write({ open: { ...work, answersHeartbeats: true } });

  const { code } = await new Promise<StatusObject>((resolve) => stream.on('status', resolve));
  stop.removeEventListener('abort', sendStop);
  clearTimeout(watch);
  for (const lost of running.values()) lost.abort();
  running.clear();
  client.close();
  return { code, hadTask: lastOfGroup.size > 0 };
}

async function handle(
  { group, attempt, token, messages, sequences }: Task,
  lost: AbortSignal,
): Promise<object> {
  const { generation = 0, routeEpoch = 0, epoch = 0, counter = 0 } = token ?? {};
  const facts = { group, attempt, token: [generation, routeEpoch, epoch, counter] as const };
  const content = messages.map((message, at) => ({ ...message, sequence: sequences[at] ?? 0 }));
  try {
    const { outcome, reason, doneMessages, postponeMs } = await awaitFinish(facts, content, lost);
    return { outcome: OUTCOMES[outcome], reason, doneMessages, postponeMs };
  } catch {
    return { outcome: OUTCOMES.fail };
  }
}
