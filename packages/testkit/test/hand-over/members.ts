/** The ways in which an application takes messages. Each one follows a {@link HandlingRecord}. */

import type { Cluster, ConsumedMessage, Consumer } from '@seriatim/client';
import { deliveriesOf } from '@seriatim/client/internal';
import { TASK_OUTCOME_DONE, TASK_OUTCOME_FAILED, TASK_OUTCOME_POSTPONED } from '@seriatim/protocol';
import type { ServingNode } from '../../src/nodes/simulated-cluster.ts';
import { NAMES, SimulatedWorker } from '../slow/work/simulated-worker.ts';
import {
  type HandlingRecord,
  type Outcome,
  POSTPONE_MILLISECONDS,
  throwUnlessDone,
} from './handling-record.ts';

/** What a member of the subscription uses. */
export interface Surroundings {
  readonly record: HandlingRecord;
  connect(): Cluster;
  /** A node that is not stopping. */
  anyNode(): ServingNode;
  sleep(milliseconds: number): Promise<void>;
  /** Takes as long as one call of a handler. */
  work(): Promise<void>;
}

/** Starts a member. The returned function stops it gracefully. */
export type Member = (surroundings: Surroundings) => () => Promise<void>;

const TASK_OUTCOMES = {
  done: TASK_OUTCOME_DONE,
  fail: TASK_OUTCOME_FAILED,
  postpone: TASK_OUTCOME_POSTPONED,
} as const;

export const MEMBERS = {
  run: (surroundings) => {
    const consumer = consumerOf(surroundings);
    const running = consumer.run(async (message) => throwUnlessDone(await handle(surroundings, message)));
    return () => consumer.close().then(() => running);
  },

  batches: (surroundings) => {
    const consumer = consumerOf(surroundings);
    const running = consumer.run((messages) => settleEach(surroundings, messages), { batch: 100 });
    return () => consumer.close().then(() => running);
  },

  deliveries: (surroundings) => {
    const consumer = consumerOf(surroundings);
    const loop = async (): Promise<void> => {
      for await (const messages of deliveriesOf(consumer)) await settleEach(surroundings, messages);
    };
    const looping = loop();
    return () => {
      consumer.stop();
      return looping.then(() => consumer.close());
    };
  },

  steps: (surroundings) => {
    const consumer = surroundings.connect().consumer({ ...NAMES, steps: true });
    surroundings.record.watch(consumer);
    const running = consumer.run(async (message, step) => {
      const [before, number] = [Number(step.state ?? 0), Number(message.value)];
      if (before !== number - 1) surroundings.record.note(`${message.group}:${number} has state ${before}`);
      step.set(message.value);
      throwUnlessDone(await handle(surroundings, message));
    });
    return () => consumer.close().then(() => running);
  },

  Work: (surroundings) => {
    const { record } = surroundings;
    let isStopping = false;
    let worker: SimulatedWorker;
    const work = async (): Promise<void> => {
      do {
        const current = new SimulatedWorker(surroundings.anyNode(), { concurrency: 16 });
        worker = current;
        current.onTask = async (task) => {
          const outcome = await handle(surroundings, { ...task, value: task.values[0] });
          const postponeMs = outcome === 'postpone' ? POSTPONE_MILLISECONDS : 0;
          current.answer(task, {
            outcome: TASK_OUTCOMES[outcome],
            postponeMs,
            keepsFailures: postponeMs > 0,
          });
        };
        while (current.status === null) await surroundings.sleep(10);
        if (current.lost.length > 0) record.note(`a worker lost ${current.lost.length} tasks`);
      } while (worker.status === 'SHUTTING_DOWN' && !isStopping);
      if (worker.status !== 'OK') record.note(`a worker ended with ${worker.status}: ${worker.message}`);
    };
    const working = work();
    return () => {
      isStopping = true;
      worker.send({ stop: true });
      return working;
    };
  },
} satisfies Record<string, Member>;

/** Handles the groups side by side, and settles each message itself. */
function settleEach(surroundings: Surroundings, messages: readonly ConsumedMessage[]): Promise<unknown> {
  const settleInOrder = async (name: string): Promise<void> => {
    for (const message of messages.filter(({ group }) => group === name)) {
      if (message.settled) return;
      const outcome = await handle(surroundings, message);
      if (outcome === 'done') message.ack();
      else if (outcome === 'fail') message.nack();
      else message.postpone(POSTPONE_MILLISECONDS);
    }
  };
  return Promise.all([...new Set(messages.map(({ group }) => group))].map(settleInOrder));
}

function consumerOf({ connect, record }: Surroundings): Consumer {
  const consumer = connect().consumer(NAMES);
  record.watch(consumer);
  return consumer;
}

async function handle(
  { record, work }: Surroundings,
  { group, value, attempt }: { readonly group: string; readonly value: unknown; readonly attempt: number },
): Promise<Outcome> {
  record.begin(group, Number(value), attempt);
  await work();
  return record.end(group, Number(value));
}
