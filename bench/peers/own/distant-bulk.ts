import { TcpProxy } from '../../../test/support/tcp-proxy.ts';
import { nodePorts } from '../clusters.ts';
import { Deployment } from './deployment.ts';
import type { OwnRow, Sample } from './own-row.ts';

const ROUND_TRIP_MILLISECONDS = 20;
const TOPIC = 'bulk';
const WARM_UP_SECONDS = 6;
const TURN_SECONDS = 2.5;

/** The two bulk loads, with proxies of this process between the nodes. The client has no delay. */
export const distantBulk: OwnRow = {
  name: 'distant',
  lines: () => ({
    results: ['100 B', '1 KiB'].map((size) => [
      `bulk, ${size}, with ${ROUND_TRIP_MILLISECONDS} ms between the nodes`,
      size,
    ]),
  }),
  async open(setting) {
    const ports = await nodePorts();
    const delay = { delayMilliseconds: ROUND_TRIP_MILLISECONDS / 2 };
    const nodes = await Promise.all(
      ports.map(async (own) => ({ own, proxy: await TcpProxy.open(() => own.peer, delay) })),
    );
    const deployment = new Deployment(
      setting,
      nodes.map(({ own, proxy }) => ({ ...own, advertisedPeer: proxy.port })),
    );
    await deployment.start();
    const [admin, client] = await Promise.all([deployment.client(), deployment.rateClient()]);
    await admin('create', { name: TOPIC });
    const bulk = async (bytes: number, messagesInFlight: number, seconds: number): Promise<number> => {
      await client('useRandom', bytes);
      return client('bulk', TOPIC, seconds, messagesInFlight);
    };
    const both = async (seconds: number): Promise<Sample> => ({
      '100 B': await bulk(100, 32_000, seconds),
      '1 KiB': await bulk(1024, 16_000, seconds),
    });
    await both(WARM_UP_SECONDS * setting.warmUpFactor);
    return {
      turn: () => both(TURN_SECONDS),
      async close() {
        await deployment.destroy();
        for (const { proxy } of nodes) proxy.close();
      },
    };
  },
};
