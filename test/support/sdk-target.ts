import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster, ClusterAdmin, ClusterOptions } from '@seriatim/client';
import { TestBroker } from '@seriatim/testing';
import { afterAll, beforeAll, describe } from 'vitest';
import { until } from '../../scripts/lib/node-process.mjs';
import { ProcessCluster } from './process-cluster.ts';

/** The brokers that a test of the SDK talks to. */
export interface SdkTarget {
  readonly cluster: Cluster;
  readonly admin: ClusterAdmin;
  /** For a client with its own connection. */
  readonly clientOptions: ClusterOptions;
  /** Kills the leader of a partition. {@link startAll} brings it back. */
  killLeader(topic: string, partition: number): Promise<void>;
  killAll(): Promise<void>;
  startAll(): Promise<void>;
  /** Lets time pass until `isDone`. Throws after so many milliseconds. */
  until(what: string, milliseconds: number, isDone: () => boolean | Promise<boolean>): Promise<unknown>;
  /** Takes this long on the brokers' clock. */
  work(milliseconds: number): Promise<void>;
  destroy(): Promise<void>;
}

/**
 * Runs the same tests against three node processes and against the test broker. `target` is filled
 * before the first test.
 */
export function onEachTarget(tests: (target: SdkTarget) => void): void {
  describe.each([
    ['three nodes', startNodes],
    ['the test broker', startTestBroker],
  ])('on %s', (_name, start) => {
    const target = {} as SdkTarget;
    beforeAll(async () => void Object.assign(target, await start()));
    afterAll(() => target.destroy?.());
    tests(target);
  });
}

async function startNodes(): Promise<SdkTarget> {
  const nodes = await ProcessCluster.start({ settings: { retentionCheckMilliseconds: 100 } });
  return {
    cluster: nodes.cluster,
    admin: nodes.admin,
    clientOptions: { endpoints: nodes.endpoints },
    killLeader: async (topic, partition) => nodes.kill(await nodes.leaderOf(topic, partition)),
    killAll: () => nodes.killAll(),
    startAll: () => nodes.startAll(),
    until,
    work: sleep,
    destroy: () => nodes.destroy(),
  };
}

/** The test broker has one node. So it comes back at once after a kill. */
async function startTestBroker(): Promise<SdkTarget> {
  // The handlers of these tests wait for the virtual clock, so the clock must not wait for them.
  const broker = await TestBroker.start({ handlerWait: 0 });
  const { cluster, clientOptions } = broker;
  return {
    cluster,
    admin: cluster.admin,
    clientOptions,
    killLeader: () => broker.restart(),
    killAll: () => broker.restart(),
    startAll: async () => {},
    until: async (what, milliseconds, isDone) => {
      const start = broker.now;
      while (!(await isDone())) {
        if (broker.now > start + milliseconds) throw new Error(`${what}: not within ${milliseconds} ms`);
        await broker.advance(10 + broker.now - start);
      }
    },
    work: (milliseconds) => new Promise((resolve) => cluster.clock.schedule(milliseconds, resolve)),
    destroy: () => broker.close(),
  };
}
