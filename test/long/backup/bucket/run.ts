/** `npm run soak -- bucket [GIGABYTES] [ROUNDS]`: the long form of backups.test.ts. */
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { S3Server } from '../../../support/s3-server.ts';
import { BucketDrill } from './drill.ts';

const [gigabytes = 5, rounds = 16] = process.argv.slice(2).map(Number);

async function soak(nodes: ProcessCluster, server: S3Server): Promise<void> {
  const faults = await BucketDrill.start(nodes, server, 'faults', 2);
  try {
    await faults.race();
    for (let round = 1; round <= rounds; round++) {
      await faults.kill(round % 4 === 0 ? 'server' : 'run');
      await faults.expireLock();
      if (round % 4 === 0) await faults.race();
    }
    console.log(`After ${rounds} kills, all ${await faults.verifyAll()} listed backups are sound.`);
  } finally {
    await faults.end();
  }
  const large = await BucketDrill.start(nodes, server, 'large', 64);
  try {
    console.log('A run with 1 MB of new messages:', await large.measureSmallRun(gigabytes * 1e9));
    await large.verify();
    console.log('Its backup is sound.');
  } finally {
    await large.end();
  }
}

const server = await S3Server.start();
try {
  Object.assign(process.env, server.env);
  const nodes = await ProcessCluster.start({ nodes: 1 });
  await soak(nodes, server).finally(() => nodes.destroy());
} finally {
  await server.stop();
}
