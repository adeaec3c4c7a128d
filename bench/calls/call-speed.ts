/** Measures calls with an id. Each step stores 100 bytes of state, and replies with them. */
import type { OrderedProducer } from '@seriatim/client';
import { SUBSCRIPTION } from '../../test/long/ledger/steps/account.ts';
import { StepCluster } from '../../test/long/ledger/steps/step-cluster.ts';
import { repository } from '../../test/support/source-files.ts';
import { profiled } from '../support/probe.ts';
import {
  alternate,
  GROUPS,
  groupOf,
  type Load,
  messageOf,
  pidsOf,
  round,
  textOf,
  VALUE,
  withClient,
} from './rounds.ts';

const CALLERS = 256;
/** The processes need about so long under load until their code is compiled. */
const WARM_UP_SECONDS = 40;
/** A topic with light load gathers its leaders within this time. */
const GATHERING_SECONDS = 6;

interface Options {
  readonly lone: boolean;
  readonly rate: boolean;
  readonly seconds: number;
  /** A directory for the CPU profiles of one more round. */
  readonly profile: string | undefined;
}

export function measureCalls({ lone, rate, seconds, profile }: Options): Promise<void> {
  return StepCluster.run({}, (steps) =>
    withClient(repository, steps.nodes, async (cluster) => {
      const producer = cluster.producer();
      const many = await callsTo(steps, producer, 'many', CALLERS);
      await round(many, 'warm-up', WARM_UP_SECONDS);
      if (rate) {
        for (const figures of await alternate([many], seconds)) console.log(`rate: ${textOf(figures)}`);
        if (profile !== undefined)
          await profiled(profile, many.pids, () => round(many, 'profile', 4 * seconds));
      }
      if (lone) await measureLone(steps, producer, seconds);
    }),
  );
}

/** Both topics are new, so both have the leaders that a light load gives them. */
async function measureLone(steps: StepCluster, producer: OrderedProducer, seconds: number): Promise<void> {
  const calls = await callsTo(steps, producer, 'lone', 1);
  await round({ ...calls, atOnce: 4 }, 'warm-up', 2 * GATHERING_SECONDS);
  // It has no subscription, so that a send has the nodes to itself.
  await createFilled(steps, 'sends');
  const send = (number: number): Promise<unknown> => producer.send('sends', messageOf(number));
  const sends = { ...calls, name: 'a lone send', request: send };
  await round(sends, 'warm-up', GATHERING_SECONDS);
  const [ofCall = 0, ofSend = 0] = (await alternate([calls, sends], seconds)).map(({ p50 }) => p50);
  console.log(
    `lone: a call takes ${ofCall.toFixed(2)} ms at the median, ${(ofCall / ofSend).toFixed(2)} times the ${ofSend.toFixed(2)} ms of a send`,
  );
}

/** Creates a topic with its worker. */
async function callsTo(
  steps: StepCluster,
  producer: OrderedProducer,
  topic: string,
  atOnce: number,
): Promise<Load> {
  await createFilled(steps, topic);
  await steps.nodes.admin.subscriptions.create({ topic, name: SUBSCRIPTION, steps: true });
  const worker = steps.startWorker('echo', topic);
  await steps.drained(topic);
  const request = async (number: number): Promise<void> => {
    const reply = await producer.call(topic, SUBSCRIPTION, messageOf(number), { id: `call-${number}` });
    if (!reply.equals(VALUE)) throw new Error(`call ${number} has the reply ${reply}`);
  };
  const name = atOnce === 1 ? 'a lone call' : `${atOnce} callers`;
  return { name, request, atOnce, pids: { ...pidsOf(steps.nodes), worker: worker.pid } };
}

async function createFilled(steps: StepCluster, name: string): Promise<void> {
  await steps.nodes.admin.topics.create({ name });
  await steps.send(name, 0, GROUPS, (number) => ({ group: groupOf(number), value: 'first' }));
}
