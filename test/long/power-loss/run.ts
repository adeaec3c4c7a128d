/**
 * Power loss of all three nodes at once, again and again: toy nodes on the real multiraft and
 * storage, each on an ext4 image of its own. What was acknowledged must be there after the power is
 * back. With `--without-sync` the nodes' journals are not synced, and losses must be found: this
 * shows that the test can fail.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Ext4Volume, volumesUnavailable } from '../../support/ext4-volume.ts';
import { random } from '../../support/random.mjs';
import { ToyCluster } from './toy-cluster.ts';

const { values: options } = parseArgs({
  options: {
    cycles: { type: 'string', default: '20' },
    'without-sync': { type: 'boolean', default: false },
  },
});
const cycles = Number(options.cycles);
const withoutSync = options['without-sync'];
/** In the first cycles, the nodes have stored no feature level, so their journals reuse no files. */
const cyclesWithoutReuse = withoutSync ? 0 : Math.floor(cycles / 3);

interface Cycle {
  readonly acknowledged: number;
  readonly lost: number;
  /** Set when the nodes did not come back at all. */
  readonly broken: string | null;
}

/**
 * Writes until the power goes, brings it back, and counts what is missing of everything ever
 * acknowledged.
 */
async function runCycle(cluster: ToyCluster, volumes: readonly Ext4Volume[]): Promise<Cycle> {
  const before = cluster.acknowledged.size;
  await cluster.start();
  await cluster.writeFor(300 + random() * 1_200, () => {
    for (const volume of volumes) volume.cutPower();
  });
  await cluster.kill();
  for (const volume of volumes) {
    volume.unmount();
    volume.mount();
  }
  const acknowledged = cluster.acknowledged.size - before;
  try {
    await cluster.start();
    const lost = await cluster.countLost();
    await cluster.kill();
    return { acknowledged, lost, broken: null };
  } catch (error) {
    await cluster.kill();
    return { acknowledged, lost: 0, broken: error instanceof Error ? error.message : String(error) };
  }
}

async function run(): Promise<boolean> {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-power-'));
  const volumes: Ext4Volume[] = [];
  let cluster: ToyCluster | undefined;
  const cleanUp = async (): Promise<void> => {
    await cluster?.kill();
    for (const volume of volumes) volume.destroy();
    rmSync(directory, { recursive: true, force: true });
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => void cleanUp().then(() => process.exit(1)));
  }
  let lost = 0;
  let broken = 0;
  try {
    for (const node of [1, 2, 3]) volumes.push(new Ext4Volume(directory, `node-${node}`, 512));
    cluster = await ToyCluster.create(
      volumes.map((volume) => volume.mountPoint),
      withoutSync,
    );
    for (let cycle = 1; cycle <= cycles; cycle++) {
      cluster.reusesFiles = cycle > cyclesWithoutReuse;
      const result = await runCycle(cluster, volumes);
      lost += result.lost;
      const outcome = result.broken ?? `${result.lost} lost`;
      console.log(`cycle ${cycle}: ${result.acknowledged} acknowledged, ${outcome}`);
      if (result.broken !== null) {
        broken++;
        break;
      }
      // Without sync one loss is the proof; the state behind it is no longer the one that was
      // acknowledged.
      if (withoutSync && lost > 0) break;
    }
    console.log(
      `${cycles} cycles asked, ${cluster.acknowledged.size} writes acknowledged, ${lost} lost, ${broken} broken`,
    );
  } finally {
    await cleanUp();
  }
  if (withoutSync) {
    const found = lost > 0 || broken > 0;
    console.log(
      found ? 'Loss found, as it must be without sync.' : 'NO LOSS FOUND: this test proves nothing.',
    );
    return found;
  }
  const { reusedFiles } = cluster;
  console.log(
    reusedFiles > 0 ? `${reusedFiles} journal files reused` : 'NO JOURNAL FILE WAS REUSED: run more cycles.',
  );
  return lost === 0 && broken === 0 && reusedFiles > 0;
}

const unavailable = volumesUnavailable();
if (unavailable !== null) {
  console.error(`Power loss can't be tried here: ${unavailable}.`);
  process.exitCode = 1;
} else {
  process.exitCode = (await run()) ? 0 : 1;
}
