/** Measures calls with an id. Each step stores 100 bytes of state, and replies with them. */
import { SUBSCRIPTION } from '../steps/account.ts';
import { profiled } from '../steps/probe.ts';
import { StepCluster } from '../steps/step-cluster.ts';
import { alternate, GROUPS, groupOf, type Load, pidsOf, round, textOf, VALUE } from './rounds.ts';

const CALLS = 'calls';
/** It has no subscription, so that a send has the nodes to itself. */
const SENDS = 'sends';
const CALLERS = 256;
/** The processes need about so long under load until their code is compiled. */
const WARM_UP_ROUNDS = 4;

interface Options {
  readonly lone: boolean;
  readonly rate: boolean;
  readonly seconds: number;
  /** A directory for the CPU profiles of one more round. */
  readonly profile: string | undefined;
}

export function measureCalls({ lone, rate, seconds, profile }: Options): Promise<void> {
  return StepCluster.run({}, async (steps) => {
    const { cluster } = steps.nodes;
    const producer = cluster.producer();
    const messageOf = (number: number) => ({ group: groupOf(number), value: VALUE });
    for (const name of [CALLS, SENDS]) {
      await cluster.admin.topics.create({ name });
      await steps.send(name, 0, GROUPS, (number) => ({ group: groupOf(number), value: 'first' }));
    }
    await cluster.admin.subscriptions.create({ topic: CALLS, name: SUBSCRIPTION, steps: true });
    const worker = steps.startWorker('echo', CALLS);
    await steps.drained(CALLS);
    const pids = { ...pidsOf(steps.nodes), worker: worker.pid };
    const call = async (number: number): Promise<void> => {
      const reply = await producer.call(CALLS, SUBSCRIPTION, messageOf(number), { id: `call-${number}` });
      if (!reply.equals(VALUE)) throw new Error(`call ${number} has the reply ${reply}`);
    };
    const many: Load = { name: `${CALLERS} callers`, request: call, atOnce: CALLERS, pids };
    await round(many, 'warm-up', WARM_UP_ROUNDS * seconds);
    if (rate) {
      for (const figures of await alternate([many], seconds)) console.log(`rate: ${textOf(figures)}`);
      if (profile !== undefined) await profiled(profile, pids, () => round(many, 'profile', 4 * seconds));
    }
    if (!lone) return;
    const send = (number: number): Promise<unknown> => producer.send(SENDS, messageOf(number));
    const loads = [
      { name: 'a lone call', request: call, atOnce: 1, pids },
      { name: 'a lone send', request: send, atOnce: 1, pids },
    ];
    const [ofCall = 0, ofSend = 0] = (await alternate(loads, seconds)).map(({ p50 }) => p50);
    console.log(
      `lone: a call takes ${ofCall.toFixed(2)} ms at the median, ${(ofCall / ofSend).toFixed(2)} times the ${ofSend.toFixed(2)} ms of a send`,
    );
  });
}
