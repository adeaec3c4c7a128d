/** Backups of a real node in a real bucket, while runs and the server die or pause. */
import { createBackup, verifyBackup } from '@seriatim/broker';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { openStore } from '../../../../packages/broker/src/backup/location.ts';
import { awsVariables } from '../../../support/aws-variables.ts';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { checksums, newCluster, sourceOf } from '../../../support/restored-cluster.ts';
import { S3Server } from '../../../support/s3-server.ts';
import { BucketDrill } from './drill.ts';

let server: S3Server;
let nodes: ProcessCluster;

beforeAll(async () => {
  server = await S3Server.start();
  Object.assign(process.env, server.env);
  nodes = await ProcessCluster.start({ nodes: 1 });
});
afterAll(() => Promise.all([nodes?.destroy(), server?.stop()]));

async function startDrill(name: string, partitions: number): Promise<BucketDrill> {
  const drill = await BucketDrill.start(nodes, server, name, partitions);
  onTestFinished(() => drill.end());
  return drill;
}

it('keeps each backup sound through kills and two runs at once, and restores the last', async () => {
  const drill = await startDrill('faults', 2);
  await drill.race();
  for (const victim of ['run', 'server', 'run'] as const) {
    await drill.kill(victim);
    await drill.verifyAll();
    await drill.expireLock();
  }
  // Both of the next runs wait for this lock to expire.
  await drill.killHolder();
  await drill.race();
  expect(await drill.verifyAll()).toBeGreaterThanOrEqual(5);
  const restored = await newCluster([1]);
  await restored.start([drill.location]);
  expect(await checksums(restored.cluster)).toEqual(await checksums(nodes.cluster));
});

it.each([
  ['default', {}, 3],
  ['shortest', { keepMs: 1 }, Number.POSITIVE_INFINITY],
])(
  'takes no harm from a run that loses its lock at any request, with the %s history',
  async (name, options, newest) => {
    const drill = await startDrill(name, 1);
    const backUp = (location: Parameters<typeof createBackup>[1]) =>
      createBackup(sourceOf(nodes.cluster), location, undefined, options);
    Object.assign(process.env, awsVariables(drill.proxy.port));
    const proxied = await openStore(drill.location);
    Object.assign(process.env, server.env);
    await backUp(drill.location);

    let request = 0;
    for (; ; request++) {
      await drill.send(1);
      let left = request;
      let successor: ReturnType<typeof backUp> | undefined;
      drill.proxy.before = async () => {
        if (left-- === 0) successor = drill.expireLock().then(() => backUp(drill.location));
        await successor;
        return undefined;
      };
      await backUp(proxied).catch((error) => expect(error).toMatchObject({ name: 'BackupError' }));
      if (successor === undefined) break;
      const { timeMs } = await successor;
      // The default history grows, so a check of all of it in each round would take minutes.
      await drill.verifyAll(newest);
      expect((await verifyBackup(drill.location)).timeMs).toBeGreaterThanOrEqual(timeMs);
    }
    await drill.verifyAll();
    expect(request).toBeGreaterThan(10);
  },
);

it('reads no old segment among more than 1,000 objects', async () => {
  const drill = await startDrill('large', 64);
  expect((await drill.measureSmallRun(10_000_000))['downloadedBytes']).toBeLessThan(2_000_000);
  await drill.verify();
});
