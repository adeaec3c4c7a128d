import { Cluster, type Consumer } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { TASK_OUTCOME_FAILED } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { clientPorts } from '../../../src/nodes/cut-transport.ts';
import { Random } from '../../../src/simulation/random.ts';
import { SimulatedProcess } from '../../../src/simulation/simulated-process.ts';
import { NAMES, type WorkScene, withWorkScene } from './simulated-worker.ts';

const JOBS: readonly string[] = [...'abcdefghijkl'];
const LEASE_MILLISECONDS = 10_000;
const SETTINGS = { partitions: 3, lease: LEASE_MILLISECONDS };
const NEVER: Promise<never> = new Promise(() => {});
const each = (attempt: number): number[] => JOBS.map(() => attempt);

/** A process with a consumer of the SDK. Its jobs never end. */
interface Deployed {
  readonly cluster: Cluster;
  readonly consumer: Consumer;
  /** The attempt of each message that it got. */
  readonly attempts: number[];
  kill(): void;
}

type Taking = (consumer: Consumer, take: (message: { attempt: number }) => void) => Promise<void>;

const withHandlers: Taking = (consumer, take) =>
  consumer.run((message) => {
    take(message);
    return NEVER;
  });

const inBatches: Taking = (consumer, take) =>
  consumer.run(
    (messages) => {
      messages.forEach(take);
      return NEVER;
    },
    { batch: 4, concurrency: 12 },
  );

const inLoop: Taking = async (consumer, take) => {
  for await (const message of consumer) take(message);
};

async function deploy(scene: WorkScene, taking = withHandlers): Promise<Deployed> {
  const { world } = scene.simulation;
  const process = new SimulatedProcess(world.scheduler, 0, 1);
  const ports = clientPorts(world, [1, 2, 3], new Random(`${world.scheduler.now}`), process);
  const cluster = new Cluster({ ...ports, quiet: true });
  const consumer = cluster.consumer(NAMES);
  const attempts: number[] = [];
  taking(consumer, ({ attempt }) => void attempts.push(attempt)).catch(() => {});
  await scene.until(() => attempts.length === JOBS.length);
  return { cluster, consumer, attempts, kill: () => process.kill() };
}

/** Lets another node lead the first partition. */
async function changeLeader(scene: WorkScene): Promise<void> {
  const { network } = scene.simulation.world;
  const old = scene.leader() as NodeId;
  const others = ([1, 2, 3] as NodeId[]).filter((id) => id !== old);
  for (const other of others) {
    network.cut(old, other);
    network.cut(other, old);
  }
  await scene.until(() => ![0, old].includes(scene.leader()));
  network.heal();
  await scene.sleep(3_000);
}

const withJobs = (scenario: (scene: WorkScene) => Promise<void>): Promise<void> =>
  withWorkScene(SETTINGS, async (scene) => {
    await scene.send(JOBS);
    await scenario(scene);
  });

describe('a consumer that closes', () => {
  const endings: Record<string, (one: Deployed, scene: WorkScene) => unknown> = {
    'times out': ({ consumer }) => consumer.close({ timeout: 200 }),
    'has no time at all': ({ consumer }) => consumer.close({ timeout: 0 }),
    'is killed at once': ({ consumer, kill }) => {
      void consumer.close();
      kill();
    },
    'is killed after stop': ({ consumer, kill }) => {
      consumer.stop();
      kill();
    },
    'ends with its cluster': ({ cluster, kill }) => {
      cluster.close();
      kill();
    },
    'is killed after a change of leader': async ({ consumer, kill }, scene) => {
      void consumer.close({ timeout: Number.POSITIVE_INFINITY });
      await changeLeader(scene);
      kill();
    },
  };

  it.each(Object.keys(endings))('and %s blames no job, in ten deployments', (name) =>
    withJobs(async (scene) => {
      for (let deployment = 0; deployment <= 10; deployment++) {
        const one = await deploy(scene);
        expect(one.attempts).toEqual(each(1));
        await endings[name]?.(one, scene);
      }
    }),
  );

  it.each([
    ['batches', inBatches],
    ['a loop', inLoop],
  ])('blames no job of %s', (_name, taking) =>
    withJobs(async (scene) => {
      const { consumer, kill } = await deploy(scene, taking);
      consumer.stop();
      kill();
      expect((await deploy(scene)).attempts).toEqual(each(1));
    }),
  );

  it('blames no job whose lease expires', () =>
    withJobs(async (scene) => {
      (await deploy(scene, inLoop)).consumer.stop();
      expect((await deploy(scene)).attempts).toEqual(each(1));
    }));

  it('neither counts against a suspect, nor clears it', () =>
    withJobs(async (scene) => {
      (await deploy(scene)).kill();
      for (let deployment = 0; deployment <= 10; deployment++) {
        const { attempts, consumer } = await deploy(scene);
        expect(attempts).toEqual(each(2));
        await consumer.close({ timeout: 200 });
      }
    }));
});

describe('a consumer still counts as crashed', () => {
  it('after abort', () =>
    withJobs(async (scene) => {
      const { consumer, cluster } = await deploy(scene);
      consumer.abort();
      await consumer.close();
      cluster.close();
      expect((await deploy(scene)).attempts).toEqual(each(2));
    }));

  it('if its loop throws, and only its cluster is closed', () =>
    withJobs(async (scene) => {
      const throwing: Taking = (consumer, take) => {
        let count = 0;
        return inLoop(consumer, (message) => {
          take(message);
          if (++count === JOBS.length) throw new Error('a bad message');
        });
      };
      (await deploy(scene, throwing)).cluster.close();
      expect((await deploy(scene)).attempts).toEqual(each(2));
    }));

  it('if it closes with jobs that ran during an uncaught exception', () =>
    withJobs(async (scene) => {
      const { consumer } = await deploy(scene);
      process.emit('uncaughtExceptionMonitor', new Error('a bad message'));
      await consumer.close({ timeout: 200 });
      expect((await deploy(scene)).attempts).toEqual(each(2));
    }));

  it('but not if those jobs have ended', () =>
    withJobs(async (scene) => {
      const survivor = scene.cluster.consumer(NAMES);
      const running: (() => void)[] = [];
      survivor.run(() => new Promise<void>((resolve) => running.push(resolve))).catch(() => {});
      await scene.until(() => running.length === JOBS.length);
      await scene.send(JOBS);
      process.emit('uncaughtExceptionMonitor', new Error('the program goes on'));
      await scene.sleep(1_000);
      for (const end of running.splice(0)) end();
      await scene.until(() => running.length === JOBS.length);
      await survivor.close({ timeout: 200 });
      expect((await deploy(scene)).attempts).toEqual(each(1));
    }));
});

describe('a worker that has sent stop', () => {
  type Worker = ReturnType<WorkScene['worker']>;

  async function start(scene: WorkScene, node: number): Promise<Worker> {
    const worker = scene.worker(node, { concurrency: 16, answersHeartbeats: true });
    worker.onHeartbeat = () => worker.send({});
    await scene.until(() => worker.tasks.length === JOBS.length);
    return worker;
  }

  const endings: Record<string, (worker: Worker, scene: WorkScene) => unknown> = {
    'is killed at once': ({ stream }) => stream.gone(),
    'closes its side': ({ stream }) => stream.halfClosed(),
    freezes: (worker, { until }) => {
      worker.onHeartbeat = () => {};
      return until(() => worker.status !== null);
    },
    'is killed after a change of leader': async ({ stream }, scene) => {
      await changeLeader(scene);
      stream.gone();
    },
  };

  it.each(Object.keys(endings))('and %s blames no job, in ten deployments', (name) =>
    withJobs(async (scene) => {
      for (let deployment = 0; deployment <= 10; deployment++) {
        const worker = await start(scene, scene.follower());
        expect(worker.tasks.map(({ attempt }) => attempt)).toEqual(each(1));
        worker.send({ stop: true });
        await endings[name]?.(worker, scene);
      }
    }),
  );

  it('still counts the failure that it reports with its last request', () =>
    withJobs(async (scene) => {
      const worker = await start(scene, 1);
      const failed = worker.tasks.find(({ group }) => group === 'a');
      worker.send({ stop: true, results: [{ task: failed?.id, outcome: TASK_OUTCOME_FAILED }] });
      worker.stream.halfClosed();
      const { seen } = await start(scene, 2);
      expect(seen.filter((one) => !one.endsWith('#1'))).toEqual(['a#2']);
    }));
});
