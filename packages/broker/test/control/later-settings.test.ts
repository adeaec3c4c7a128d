import type { Index } from '@seriatim/raft';
import { expect, it } from 'vitest';
import { MetaAdmin } from '../../src/control/admin/topics.ts';
import { executeCommand, type MetaCommand } from '../../src/meta/execute.ts';
import { readImage, writeImage } from '../../src/meta/image.ts';
import { FEATURE_LEVEL } from '../../src/meta/levels.ts';
import { MetaTables } from '../../src/meta/meta-tables.ts';
import { ids } from '../meta/fakes.ts';

const INDEX = 1 as Index;

/** A meta state of one node, whose commands apply at once. */
function oneNode() {
  const featureLevel = FEATURE_LEVEL;
  const tables = new MetaTables();
  const start = { clientAddress: '', peerAddress: '', pid: 1, bootNumber: 1, featureLevel };
  executeCommand(tables, { type: 'form', clusterId: 'c', nodes: ids(1) }, INDEX);
  for (const id of ids(1)) executeCommand(tables, { type: 'registerNode', id, ...start }, INDEX);
  const state = {
    featureLevel,
    topic: () => tables.topicsByName.get('t'),
    nodes: () => [{ id: 1 }],
    unfilledReplicas: () => [],
  };
  const admin = new MetaAdmin({
    state,
    cluster: { nodes: ids(1) },
    clock: { wallTime: () => 1 },
    alive: () => true,
    token: () => 'token',
    waits: { until: state.topic },
    submitChecked: async (command: MetaCommand) => executeCommand(tables, command, INDEX),
  } as never);
  const image = () => Array.from(writeImage(tables, INDEX), (chunk) => Buffer.from(chunk));
  return {
    admin,
    create: (holdTimers: number) =>
      admin.createTopic({ name: 't', partitions: 1, replicas: 1, holdTimers }, 0),
    alter: (holdTimers: number) => admin.alterTopic('t', { holdTimers }, 0),
    reloaded(setting: 'holdTimers' | 'idWindowMs' | 'compress' = 'holdTimers') {
      const steps = readImage(image());
      for (let step = steps.next(); ; step = steps.next())
        if (step.done) return step.value.tables.topicsByName.get('t')?.[setting];
    },
  };
}

it('keeps holdTimers in the image, and takes only 0 and 1', async () => {
  const meta = oneNode();
  await meta.create(1);
  await expect(meta.alter(2)).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
  expect(meta.reloaded()).toBe(1);
});

it('keeps idWindowMs in the image, also when another setting changes', async () => {
  const { admin, alter, reloaded } = oneNode();
  await admin.createTopic({ name: 't', partitions: 1, replicas: 1, idWindowMs: 5 }, 0);
  await alter(1);
  expect(reloaded('idWindowMs')).toBe(5);
  expect(await admin.alterTopic('t', { idWindowMs: 0 }, 0)).toMatchObject({ idWindowMs: 600_000 });
});

it('keeps compress in the image, and takes only 0 and 1', async () => {
  const meta = oneNode();
  const alter = (compress: number) => meta.admin.alterTopic('t', { compress }, 0);
  await meta.create(0);
  expect(meta.reloaded('compress')).toBe(0);
  await alter(1);
  await expect(alter(2)).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
  expect(meta.reloaded('compress')).toBe(1);
});
