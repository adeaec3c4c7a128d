/**
 * `npm run bench -- clients`: each language's client beside NATS'; options.ts has the options.
 * Depending on the clients, it needs Go, Python 3.11 with pip, a JDK and Maven.
 *
 * A turn lasts until the last acknowledgement is sent, or the last send is confirmed. A client of
 * NATS handles one message at a time, because that is fastest when the handler is empty. Linux
 * counts CPU time in steps of 10 ms, so raise `--messages` if a turn is much shorter than a second.
 */
import type { ChildProcess } from 'node:child_process';
import { availableParallelism, cpus } from 'node:os';
import { repository } from '../../../test/support/source-files.ts';
import { nodeProgramOf, startNats, startSeriatim } from '../clusters.ts';
import { installNats, VERSIONS } from '../install.ts';
import { Dialogue } from '../processes.ts';
import { shown } from '../report.ts';
import { Sandbox } from '../sandbox.ts';
import { type Client, hasOneKey, type Load, type Options, parseOptions, RIVALS, USAGE } from './options.ts';
import { PROGRAMS } from './programs.ts';
import { type Figures, type Results, report } from './report.ts';
import { type Plan, Testbed } from './testbed.ts';

/** A client's process, and the cluster that it talks to. */
interface Contestant {
  readonly name: Client;
  readonly isOtherClone: boolean;
  readonly program: Dialogue;
  readonly testbed: Testbed;
}

/** A contestant during one load. */
interface Entrant extends Contestant {
  readonly plan: Plan;
  readonly rounds: Figures[];
}

const TIMES = { turnSeconds: 10, warmUpSeconds: 10 };
const ONE_KEY_TIMES = { turnSeconds: 0.5, warmUpSeconds: 1 };
/** The JVM compiles for much longer than the others. */
const JAVA_WARM_UP_SECONDS_MIN = 5;
const NODE_FLAGS = process.env['SERIATIM_NODE_FLAGS']?.match(/\S+/g) ?? [];

// The exit stops the clusters and removes their data, so every path must end in it.
try {
  await benchmark(optionsOrExit(process.argv.slice(2)));
  process.stdout.write('', () => process.exit(0));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(1);
}

function optionsOrExit(args: readonly string[]): Options {
  if (args.includes('--help')) {
    console.log(USAGE);
    process.exit(0);
  }
  try {
    return parseOptions(args);
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : error}\n\n${USAGE}`);
    process.exit(2);
  }
}

async function benchmark(options: Options): Promise<void> {
  if (process.platform !== 'linux') throw new Error('This benchmark needs Linux, because it reads /proc.');
  // Everything is built first, so that a missing tool is reported before anything runs.
  const { otherClone } = options;
  if (otherClone !== undefined) nodeProgramOf(otherClone);
  const programs = options.clients.flatMap((name) => {
    const clones = otherClone !== undefined && name in RIVALS ? [repository, otherClone] : [repository];
    return clones.map((clone, at) => ({ name, clone, isOtherClone: at > 0, command: PROGRAMS[name](clone) }));
  });
  const natsServer = options.clients.every((name) => name in RIVALS) ? '' : installNats();

  const sandbox = new Sandbox();
  progress(`Starting in ${sandbox.directory}`);
  const testbeds = new Map<string, Testbed>();
  const contestants: Contestant[] = [];
  for (const { name, clone, isOtherClone, command } of programs) {
    const suffix = isOtherClone ? '-other' : '';
    const cluster = name in RIVALS ? `seriatim${suffix}` : 'nats';
    const start = () =>
      name in RIVALS ? startSeriatim(sandbox, cluster, clone, NODE_FLAGS) : startNats(sandbox, natsServer);
    const testbed = testbeds.get(cluster) ?? new Testbed(cluster, await start());
    testbeds.set(cluster, testbed);
    const child = sandbox.start(name + suffix, 'client', [...command, testbed.endpoints.join(',')]);
    contestants.push({ name, isOtherClone, testbed, program: new Dialogue(name + suffix, child) });
  }

  console.log(heading(options));
  const measured = new Map<Load, Results>();
  for (const load of options.loads) {
    const takers = contestants.filter(({ name }) => name in RIVALS || !hasOneKey(load));
    const { own, other } = await measure(load, takers, options);
    measured.set(load, own);
    const withoutIds = load === 'one-key-ids' ? measured.get('one-key-sends') : undefined;
    console.log(`\n${report(load, own, { 'the other clone': other, 'one-key-sends': withoutIds })}`);
    if (other.size > 0) console.log(`\n${report(`${load}, other clone`, other)}`);
  }
  const profiled = NODE_FLAGS.length > 0 ? testbeds.get('seriatim')?.servers : undefined;
  await Promise.all(profiled?.map((node) => sandbox.stop(node)) ?? []);
}

async function measure(
  load: Load,
  contestants: readonly Contestant[],
  options: Options,
): Promise<{ own: Results; other: Results }> {
  const times = hasOneKey(load) ? ONE_KEY_TIMES : TIMES;
  const turnSeconds = options.turnSecondsMax ?? times.turnSeconds;
  const entrants = await prepare(load, contestants, options);
  let previous: ChildProcess[] = [];
  const takeTurn = async (
    title: string,
    { name, isOtherClone, program, testbed, plan }: Entrant,
    seconds: number,
  ) => {
    const figures = await testbed.measure(program, plan, seconds, previous);
    progress(
      `${title}: ${load}: ${name}${isOtherClone ? ', other clone' : ''} ${shown(figures.messagesPerSecond)}`,
    );
    previous = [program.process, ...testbed.servers];
    // A turn on one key is meant to end by its time.
    return { ...figures, endedEarly: figures.endedEarly && !hasOneKey(load) };
  };

  for (const entrant of entrants) {
    const least = entrant.name === 'java' ? JAVA_WARM_UP_SECONDS_MIN : 0;
    const seconds = options.warmUpSeconds ?? Math.max(least, times.warmUpSeconds);
    const end = performance.now() + seconds * 1000;
    for (let left = seconds; left > 0; left = Math.ceil((end - performance.now()) / 1000)) {
      await takeTurn('Warm-up', entrant, left);
    }
  }
  for (let round = 0; round < options.rounds; round++) {
    // Each round starts with another client.
    const first = round % entrants.length;
    for (const entrant of [...entrants.slice(first), ...entrants.slice(0, first)]) {
      entrant.rounds.push(await takeTurn(`Round ${round + 1}`, entrant, turnSeconds));
    }
  }
  if (!hasOneKey(load))
    for (const testbed of new Set(entrants.map((one) => one.testbed))) await testbed.remove(load);
  const resultsOf = (isOtherClone: boolean): Results =>
    new Map(
      entrants.filter((one) => one.isOtherClone === isOtherClone).map(({ name, rounds }) => [name, rounds]),
    );
  return { own: resultsOf(false), other: resultsOf(true) };
}

/** The clients of a cluster share a topic, unless the load has one key. */
async function prepare(
  load: Load,
  contestants: readonly Contestant[],
  { messages, worker }: Options,
): Promise<Entrant[]> {
  const entrants: Entrant[] = [];
  for (const contestant of contestants) {
    const { name, testbed } = contestant;
    const serving = contestants.find((one) => one.testbed === testbed && one.name === worker) ?? contestant;
    const plan = hasOneKey(load)
      ? await testbed.prepareOneKey(load, `${load}-${name}`, messages, serving.program)
      : (entrants.find((one) => one.testbed === testbed)?.plan ?? (await testbed.prepare(load, messages)));
    entrants.push({ ...contestant, plan, rounds: [] });
  }
  return entrants;
}

function heading({ rounds, messages }: Options): string {
  return [
    `${availableParallelism()} cores, ${cpus()[0]?.model}, Node ${process.version}, NATS ${VERSIONS.NATS}.`,
    `Medians of ${rounds} ${rounds === 1 ? 'round' : 'rounds'} with ${messages} messages in a turn.`,
    'The last three columns are CPU time per message.',
  ].join('\n');
}

function progress(text: string): void {
  console.error(`${process.uptime().toFixed(0).padStart(4)} s  ${text}`);
}
