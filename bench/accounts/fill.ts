import { megabytes } from '../../test/support/image-watch.ts';
import { secondsSince } from '../support/bulk-send.ts';
import { scrape, valuesOf, withPeaks } from '../support/node-figures.ts';
import { type Memory, memoryOf } from '../support/probe.ts';
import { TOPIC } from './account-worker.ts';
import type { Accounts } from './accounts.ts';

const STAGES = 10;
/** Buffers and caches of a fixed size are full after this stage. The growth counts from there. */
const FIRST_MEASURED_STAGE = 4;

interface Sample {
  readonly sleeping: number;
  readonly nodes: readonly Memory[];
}

/** Gives each account its first message, and measures how the nodes' memory grows. */
export async function fill(accounts: Accounts): Promise<void> {
  await fillStages(accounts, 1, FIRST_MEASURED_STAGE);
  const early = await sampleAtRest(accounts);
  await fillStages(accounts, FIRST_MEASURED_STAGE + 1, STAGES);
  const late = await sampleAtRest(accounts);
  const growth = (measure: keyof Memory): string =>
    late.nodes
      .map((memory, at) => memory[measure] - (early.nodes[at]?.[measure] ?? 0))
      .map((bytes) => (bytes / (late.sleeping - early.sleeping)).toFixed(1))
      .join(', ');
  console.log(
    `bytes for each sleeping group, by node: ${growth('own')}; heap and buffers: ${growth('live')}`,
  );

  // A producer retries some refusals, so the application may not have seen these.
  const metrics = (await scrape(accounts.nodes)).join('');
  const refused = valuesOf(metrics, 'seriatim_unrouted_groups_total').reduce((sum, one) => sum + one, 0);
  console.log(`refusals: no send failed; the nodes refused a route ${refused} times`);
  for (const line of metrics.match(/^seriatim_(?:unrouted_groups|refused_requests)_total.* [1-9].*/gm) ?? [])
    console.log(`  ${line}`);
  if (/^seriatim_unrouted_groups_total.*TOO_MANY_GROUPS.* [1-9]/m.test(metrics))
    accounts.report('the topic was full');
}

async function fillStages(accounts: Accounts, first: number, last: number): Promise<void> {
  const endOf = (stage: number): number => Math.round((accounts.shape.count * stage) / STAGES);
  for (let stage = first; stage <= last; stage++) {
    const [from, to] = [endOf(stage - 1), endOf(stage)];
    const start = performance.now();
    const { peaks } = await withPeaks(accounts.nodes, () => accounts.send(to - from, (at) => from + at));
    const rate = Math.round((to - from) / secondsSince(start));
    const { awake } = await accounts.groupsOf(TOPIC);
    console.log(`${to} accounts: ${rate} a second, ${awake} awake, peaks ${peaks.map(megabytes).join(', ')}`);
  }
}

/** All groups sleep and the garbage is collected, so that neither decides the result. */
async function sampleAtRest(accounts: Accounts): Promise<Sample> {
  const sleeping = await accounts.rest();
  const nodes = await Promise.all(accounts.nodes.nodes.map(({ pid }) => memoryOf(pid)));
  const caches = (await scrape(accounts.nodes)).flatMap((page) =>
    valuesOf(page, 'seriatim_entry_cache_bytes'),
  );
  const list = (measure: keyof Memory): string => nodes.map((one) => megabytes(one[measure])).join(', ');
  console.log(`memory at rest with ${sleeping} sleeping groups: ${list('own')}`);
  console.log(`  heap and buffers ${list('live')}; cached entries ${caches.map(megabytes).join(', ')}`);
  return { sleeping, nodes };
}
