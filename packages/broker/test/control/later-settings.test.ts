import type { Index } from '@seriatim/raft';
import { expect, it } from 'vitest';
import { MetaAdmin } from '../../src/control/admin/topics.ts';
import { executeCommand, type MetaCommand } from '../../src/meta/execute.ts';
import { readImage, writeImage } from '../../src/meta/image.ts';
import { MetaTables } from '../../src/meta/meta-tables.ts';
import { ids } from '../meta/fakes.ts';

const INDEX = 1 as Index;

/** A meta state of one node, whose commands apply at once. */
function metaAt(featureLevel: number) {
  const tables = new MetaTables();
  const start = { clientAddress: '', peerAddress: '', pid: 1, bootNumber: 1, featureLevel };
  executeCommand(tables, { type: 'form', clusterId: 'c', nodes: ids(1) }, INDEX);
  for (const id of ids(1)) executeCommand(tables, { type: 'registerNode', id, ...start }, INDEX);
  const commands: MetaCommand[] = [];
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
    submitChecked: async (command: MetaCommand) =>
      commands.push(command) && executeCommand(tables, command, INDEX),
  } as never);
  const image = () => Array.from(writeImage(tables, INDEX), (chunk) => Buffer.from(chunk));
  return {
    state,
    admin,
    create: (holdTimers: number) =>
      admin.createTopic({ name: 't', partitions: 1, replicas: 1, holdTimers }, 0),
    alter: (holdTimers: number) => admin.alterTopic('t', { holdTimers }, 0),
    written: () => JSON.stringify(commands) + image().join(''),
    reloaded(setting: 'holdTimers' | 'idWindowMs' | 'compress' = 'holdTimers') {
      const steps = readImage(image());
      for (let step = steps.next(); ; step = steps.next())
        if (step.done) return step.value.tables.topicsByName.get('t')?.[setting];
    },
  };
}

it('writes no holdTimers at feature level 7, and reads it as 0', async () => {
  const meta = metaAt(7);
  await expect(meta.create(1)).rejects.toMatchObject({ code: 'UNSUPPORTED' });
  expect(await meta.create(0)).toMatchObject({ holdTimers: 0 });
  await expect(meta.alter(1)).rejects.toMatchObject({ code: 'UNSUPPORTED' });
  await meta.alter(0);
  expect(meta.written()).not.toContain('holdTimers');
  expect(meta.reloaded()).toBe(0);
});

it('keeps holdTimers in the image, and takes only 0 and 1', async () => {
  const meta = metaAt(8);
  await meta.create(1);
  await expect(meta.alter(2)).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
  expect(meta.reloaded()).toBe(1);
});

it('releases timers before a restored cluster has a feature level', async () => {
  const meta = metaAt(8);
  await meta.create(1);
  meta.state.featureLevel = 0;
  expect(await meta.alter(0)).toMatchObject({ holdTimers: 0 });
  await expect(meta.alter(1)).rejects.toMatchObject({ code: 'NOT_READY' });
});

it('writes no idWindowMs at feature level 8, and refuses any but the default', async () => {
  const { admin, create, reloaded, written } = metaAt(8);
  const topic = { name: 't', partitions: 1, replicas: 1, idWindowMs: 5 };
  await expect(admin.createTopic(topic, 0)).rejects.toMatchObject({ code: 'UNSUPPORTED' });
  await create(0);
  await expect(admin.alterTopic('t', { idWindowMs: 5 }, 0)).rejects.toMatchObject({ code: 'UNSUPPORTED' });
  await admin.alterTopic('t', { idWindowMs: 0 }, 0);
  expect(written()).not.toContain('idWindowMs');
  expect(reloaded('idWindowMs')).toBe(600_000);
});

it('keeps idWindowMs in the image, also when another setting changes', async () => {
  const { admin, alter, reloaded } = metaAt(9);
  await admin.createTopic({ name: 't', partitions: 1, replicas: 1, idWindowMs: 5 }, 0);
  await alter(1);
  expect(reloaded('idWindowMs')).toBe(5);
  expect(await admin.alterTopic('t', { idWindowMs: 0 }, 0)).toMatchObject({ idWindowMs: 600_000 });
});

it('writes compress only from feature level 10 on', async () => {
  const meta = metaAt(9);
  const alter = (compress: number) => meta.admin.alterTopic('t', { compress }, 0);
  await meta.create(0);
  await alter(0);
  await expect(alter(1)).rejects.toMatchObject({ code: 'UNSUPPORTED' });
  expect(meta.written()).not.toContain('compress');
  meta.state.featureLevel = 10;
  await alter(1);
  await expect(alter(2)).rejects.toMatchObject({ code: 'INVALID_REQUEST' });
  expect(meta.reloaded('compress')).toBe(1);
});
