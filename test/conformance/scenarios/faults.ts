import { Handlers } from '../runner/handlers.ts';
import type { Fault, FaultScenario, Load } from '../runner/scenario.ts';
import { Sender } from '../runner/sender.ts';
import type { Trial } from '../runner/trial.ts';
import { numbered } from './samples.ts';

const PARTITIONS = 3;
const GROUPS = numbered('group', 6);
const UNANSWERED_MAX = 30;
/** The groups of a frozen node's workers are free after this time. */
const LEASE_MILLISECONDS = 4_000;

export const KILLED_NODE: Fault = {
  begin: (nodes, node) => nodes.kill(node),
  end: (nodes, node) => nodes.launch(node),
};

const FAULTS: Readonly<Record<string, Fault>> = {
  'killed-node': KILLED_NODE,
  'frozen-node': {
    begin: async (_, node) => node.signal('SIGSTOP'),
    end: (_, node) => node.signal('SIGCONT'),
  },
  'rolling-restart': { begin: (nodes, node) => nodes.stop(node), end: (nodes, node) => nodes.launch(node) },
};

export const FAULT_SCENARIOS: readonly FaultScenario[] = Object.entries(FAULTS).flatMap(([name, fault]) => [
  { name: `producer/${name}`, fault, start: producing },
  { name: `worker/${name}`, fault, start: working },
]);

/** A majority of the nodes always runs, so every send must succeed. */
async function producing(trial: Trial): Promise<Load> {
  const [driver] = await Promise.all([trial.driver(), trial.createTopic(PARTITIONS)]);
  const sender = new Sender(trial, driver);
  let count = 0;
  const send = (group = ''): unknown => sender.send(group, [`message-${++count}`]);
  return {
    step: () => sender.unanswered < UNANSWERED_MAX && send(GROUPS[count % GROUPS.length]),
    progress: () => {
      for (const group of GROUPS) send(group);
      return sender.succeed();
    },
    check: async () => {
      await sender.succeed();
      await sender.check();
    },
  };
}

async function working(trial: Trial): Promise<Load> {
  const [handlers, driver] = await Promise.all([
    Handlers.create(trial, { partitions: PARTITIONS, lease: LEASE_MILLISECONDS }),
    trial.driver(),
  ]);
  // A handler runs until the next step, so that a fault finds tasks without a result.
  handlers.rule = () => 'wait';
  handlers.work(driver, { concurrency: GROUPS.length, messagesPerTask: 4 });
  return {
    step: () => {
      for (const handler of handlers.running) handlers.finish(handler);
    },
    progress: async () => {
      await handlers.send(GROUPS);
      const handled = handlers.untilHandled(GROUPS);
      await Promise.all([handled, handlers.send(GROUPS, 2)]);
    },
    check: () => handlers.complete(),
  };
}
