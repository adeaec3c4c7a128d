import { setTimeout as sleep } from 'node:timers/promises';
import type { ProcessCluster } from '../../support/process-cluster.ts';
import type { Program } from '../../support/program.ts';
import { random, randomBelow } from '../../support/random.mjs';
import { type Application, LEASE_MILLISECONDS } from './application.ts';
import { TOPIC } from './books.ts';

/** Longer than a relay's lease, a worker's lease, and an election. */
const PAUSE_MILLISECONDS = LEASE_MILLISECONDS + 2_000;
/** A relay goes through all of its phases in this time. */
const RELAY_ROUND_MILLISECONDS = 100;

interface Scene {
  readonly application: Application;
  readonly nodes: ProcessCluster;
  /** Starts the transactions that the fault disturbs. */
  readonly startLoad: () => void;
}

/** Each fault waits until its victim is at work, and ends when all processes run again. */
export const FAULTS: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  async 'relay killed'(scene) {
    await scene.application.kill(await busyRelay(scene));
    await scene.application.start('relay');
  },
  async 'worker killed'(scene) {
    await scene.application.kill(await busyWorker(scene));
    await scene.application.start('worker');
  },
  async 'leader killed'(scene) {
    const leader = await scene.nodes.leaderOf(TOPIC, randomBelow(scene.nodes.nodes.length));
    await busyRelay(scene);
    await scene.nodes.kill(leader);
    await scene.nodes.startAll();
  },
  'relay paused': async (scene) => pause(await busyRelay(scene)),
  async 'PostgreSQL killed'(scene) {
    const { pool, postgres } = scene.application;
    await busyRelay(scene);
    const { rows } = await pool.query<{ pid: number }>('select pid from pg_stat_activity');
    await postgres.crash(rows.map(({ pid }) => pid));
  },
  'worker paused': async (scene) => pause(await busyWorker(scene)),
  async 'relay killed between send and delete'({ application, startLoad }) {
    await application.killBeforeDelete(startLoad);
    await application.start('relay');
  },
  async 'leader paused'(scene) {
    const leader = await scene.nodes.leaderOf(TOPIC, randomBelow(scene.nodes.nodes.length));
    await busyRelay(scene);
    await pause(leader);
  },
  async 'all nodes killed'(scene) {
    await busyRelay(scene);
    await scene.nodes.killAll();
    await scene.nodes.startAll();
  },
};

/** Resolves with the relay that sends, at a random point of its work. */
async function busyRelay({ application, startLoad }: Scene): Promise<Program> {
  const relay = await application.beforeDelete(startLoad, async (waiting) => waiting);
  await sleep(random() * RELAY_ROUND_MILLISECONDS);
  return relay;
}

function busyWorker({ application, startLoad }: Scene): Promise<Program> {
  startLoad();
  return application.find('worker', 'backend_xid is not null');
}

async function pause(victim: Pick<Program, 'signal'>): Promise<void> {
  victim.signal('SIGSTOP');
  await sleep(PAUSE_MILLISECONDS);
  victim.signal('SIGCONT');
}
