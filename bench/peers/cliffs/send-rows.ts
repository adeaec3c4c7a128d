import { join } from 'node:path';
import { compressionOf } from '../clients/seriatim-topics.ts';
import { nodePorts, REPLICAS } from '../clusters.ts';
import { fileSizes, growthOf } from '../file-sizes.ts';
import { Deployment } from '../own/deployment.ts';
import type { OwnRow, Setting, Trial } from '../own/own-row.ts';
import { KNOWN_GROUPS } from '../rows.ts';
import { workOf } from './node-counts.ts';

const TOPIC = 'sends';

export const hotIds: OwnRow = {
  name: 'hot-ids',
  lines: () => ({
    results: [
      ['64 senders with ids on one key', 'with ids', 'without ids'],
      ['the same, as a share of the rate without ids', 'share'],
    ],
  }),
  async open(setting) {
    const deployment = await Deployment.startEmpty(setting);
    const [admin, client] = await Promise.all([deployment.client(), deployment.rateClient()]);
    await admin('create', { name: TOPIC });
    const send = (hasIds: boolean, seconds: number): Promise<number> =>
      client('send', TOPIC, { senders: 64, groups: 1, hasIds }, seconds);
    for (const hasIds of [false, true]) await send(hasIds, 2 * setting.warmUpFactor);
    return {
      async turn() {
        const without = await send(false, 1);
        const withIds = await deployment.profiled('ids', () => send(true, 1));
        return { 'with ids': withIds, 'without ids': without, share: withIds / without };
      },
      close: () => deployment.destroy(),
    };
  },
};

export const json: OwnRow = {
  name: 'json',
  lines: () => ({
    results: [
      ['JSON in bulk: bytes of a message in the segments of a replica', 'bytes'],
      ['JSON in bulk: send', 'send'],
      ['JSON in bulk: read', 'read'],
      ['JSON in bulk: consume', 'consume'],
    ],
  }),
  async open(setting) {
    const deployment = await Deployment.startEmpty(setting);
    const [admin, client] = await Promise.all([deployment.client(), deployment.rateClient()]);
    await admin('create', { name: TOPIC, ...(await compressionOf(setting.build.clone)) });
    if (setting.json !== undefined) await client('useFile', setting.json);
    await client('bulk', TOPIC, 6 * setting.warmUpFactor);
    for (const load of ['read', 'replay'] as const) await client(load, TOPIC, 2 * setting.warmUpFactor);
    return {
      async turn() {
        const send = await deployment.profiled('send', () => client('bulk', TOPIC, 2));
        await setting.disk.settle();
        const read = await deployment.profiled('read', () => client('read', TOPIC, 1));
        const consume = await deployment.profiled('consume', () => client('replay', TOPIC, 1.5));
        const { messages } = await admin('count', TOPIC);
        return {
          bytes: growthOf(fileSizes(join(deployment.directory, 'node-1/segments'))) / messages,
          send,
          read,
          consume,
        };
      },
      close: () => deployment.destroy(),
    };
  },
};

export const sixNodes: OwnRow = {
  name: 'six-nodes',
  lines: () => ({
    results: [
      ['16 senders on six nodes', 'rate on 6', 'rate on 3'],
      ['the same: requests for 1,000 sends', 'requests on 6', 'requests on 3'],
      ['the same: flushes for 1,000 sends', 'flushes on 6', 'flushes on 3'],
      ['16 senders on three nodes: requests for 1,000 sends', 'requests on 3'],
      ['the same: flushes for 1,000 sends', 'flushes on 3'],
    ],
  }),
  async open(setting) {
    const three = await openSenders(setting, 1);
    const six = await openSenders(setting, 2);
    return {
      turn: async () => ({ ...(await three.turn()), ...(await six.turn()) }),
      async close() {
        for (const trial of [three, six]) await trial.close?.();
      },
    };
  },
};

/** The nodes have the labels of three machines. */
async function openSenders(setting: Setting, nodesPerMachine: number): Promise<Trial> {
  const nodes = REPLICAS * nodesPerMachine;
  const deployment = new Deployment(setting, await nodePorts(nodes), {
    name: `${setting.build.folder}-of-${nodes}`,
    settings: (node) => ({ machine: `m${Math.ceil(node / nodesPerMachine)}` }),
  });
  await deployment.start();
  const [admin, client] = await Promise.all([deployment.client(), deployment.rateClient()]);
  await admin('create', { name: TOPIC });
  await client('fill', TOPIC, KNOWN_GROUPS);
  const send = (seconds: number): Promise<number> =>
    client('send', TOPIC, { senders: 16, groups: KNOWN_GROUPS }, seconds);
  const counts = async (): Promise<Record<'requests' | 'flushes' | 'messages', number>> => ({
    ...(await workOf(deployment)),
    ...(await admin('count', TOPIC)),
  });
  await send(7 * setting.warmUpFactor);
  return {
    async turn() {
      const before = await counts();
      const rate = await deployment.profiled('senders', () => send(1));
      const after = await counts();
      const thousands = (after.messages - before.messages) / 1000;
      return {
        [`rate on ${nodes}`]: rate,
        [`requests on ${nodes}`]: (after.requests - before.requests) / thousands,
        [`flushes on ${nodes}`]: (after.flushes - before.flushes) / thousands,
      };
    },
    close: () => deployment.destroy(),
  };
}
