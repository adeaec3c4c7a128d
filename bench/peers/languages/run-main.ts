/**
 * `npm run bench -- clients`: each language's client beside NATS'; options.ts has the options.
 * Depending on the clients, it needs Go, Python 3.11 with pip, a JDK and Maven.
 *
 * A turn lasts until the last acknowledgement is sent, or the last send is confirmed. A client of
 * NATS handles one message at a time, because that is fastest when the handler is empty. Linux
 * counts CPU time in steps of 10 ms, so raise `--messages` if a turn is much shorter than a second.
 */
import { availableParallelism, cpus } from 'node:os';
import { repository } from '../../../test/support/source-files.ts';
import { startNats, startSeriatim } from '../clusters.ts';
import { installNats, VERSIONS } from '../install.ts';
import { awaitIdle, Dialogue } from '../processes.ts';
import { shown } from '../report.ts';
import { Sandbox } from '../sandbox.ts';
import { type Client, type Load, type Options, parseOptions, RIVALS, USAGE } from './options.ts';
import { PROGRAMS } from './programs.ts';
import { type Figures, report } from './report.ts';
import { type Plan, Testbed } from './testbed.ts';

/** A client's process, and the cluster that it talks to. */
interface Contestant {
  readonly name: Client;
  readonly program: Dialogue;
  readonly testbed: Testbed;
}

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
  const programs = options.clients.map((name) => ({ name, command: PROGRAMS[name]() }));
  const natsServer = options.clients.every((name) => name in RIVALS) ? '' : installNats();

  const sandbox = new Sandbox();
  progress(`Starting in ${sandbox.directory}`);
  let seriatim: Testbed | undefined;
  let nats: Testbed | undefined;
  const contestants: Contestant[] = [];
  for (const { name, command } of programs) {
    let testbed: Testbed;
    if (name in RIVALS) {
      seriatim ??= new Testbed('Seriatim', await startSeriatim(sandbox, 'seriatim', repository, NODE_FLAGS));
      testbed = seriatim;
    } else {
      nats ??= new Testbed('NATS', await startNats(sandbox, natsServer));
      testbed = nats;
    }
    const child = sandbox.start(name, 'client', [...command, testbed.endpoints.join(',')]);
    contestants.push({ name, testbed, program: new Dialogue(name, child) });
  }

  console.log(heading(options));
  for (const load of options.loads)
    console.log(`\n${report(load, await measure(load, contestants, options))}`);
  if (NODE_FLAGS.length > 0) await Promise.all(seriatim?.servers.map((node) => sandbox.stop(node)) ?? []);
}

async function measure(
  load: Load,
  contestants: readonly Contestant[],
  { messages, rounds, turnSecondsMax, warmUpSeconds }: Options,
): Promise<Map<Client, Figures[]>> {
  const plans = new Map<Testbed, Plan>();
  const takeTurn = async (title: string, { name, program, testbed }: Contestant, seconds: number) => {
    const plan = plans.get(testbed) ?? (await testbed.prepare(load, messages));
    plans.set(testbed, plan);
    const figures = await testbed.measure(program, plan, seconds);
    progress(`${title}: ${load}: ${name} ${shown(figures.messagesPerSecond)}`);
    await awaitIdle([program.process, ...testbed.servers]);
    return figures;
  };

  for (const contestant of contestants) {
    const end = performance.now() + warmUpSeconds * 1000;
    for (let left = warmUpSeconds; left > 0; left = Math.ceil((end - performance.now()) / 1000)) {
      await takeTurn('Warm-up', contestant, Math.min(left, turnSecondsMax));
    }
  }
  const results = new Map<Client, Figures[]>(contestants.map(({ name }) => [name, []]));
  for (let round = 0; round < rounds; round++) {
    // Each round starts with another client.
    const first = round % contestants.length;
    for (const contestant of [...contestants.slice(first), ...contestants.slice(0, first)]) {
      const figures = await takeTurn(`Round ${round + 1}`, contestant, turnSecondsMax);
      results.get(contestant.name)?.push(figures);
    }
  }
  for (const testbed of plans.keys()) await testbed.remove(load);
  return results;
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
