/** The commands that send and receive messages, with their arguments and options. */
import type { MessagePosition } from '@seriatim/client';
import { InvalidArgumentError, Option, type OptionValues } from 'commander';
import { GUESSES, type Guess, HEADER_LINES_MAX } from '../input/parser.ts';
import { dateOf, PLACES, placeOf } from '../options/place.ts';
import { ageWithUnit, duration, UsageError, wholeNumber } from '../options/usage.ts';
import type { CommandLine } from './command-line.ts';

/** With the longest topic name, the name of the import's producer stays within its 256 bytes. */
const IMPORT_NAME_BYTES_MAX = 100;

const DATE = 'a date and time such as 2030-01-31T12:00:00Z';

const CALL = `Send a message, and print the reply of its step. The subscription needs steps and a running \
consumer.

Exit codes:
- 0: the reply is on stdout
- 1: the message is not stored, or the error says that it might be
- 2: wrong usage
- 3: the message is stored, and has no reply yet
- 4: the message will never get a reply
- 5: the step has refused the call, and its reply is on stdout`;

const READ = `Print the stored messages of a topic. The command then waits for new ones, unless you give \
--until-end. It needs no subscription, and acknowledges nothing.

Each message is one line of JSON. Its fields are partition, offset, group, sequence, timestamp, key and \
value. A message with headers also has the field headers. \
If a key or value is not UTF-8, the line has keyBase64 or valueBase64 instead.`;

const CONSUME = `Print and acknowledge the messages of a subscription. Other consumers of the subscription \
don't get these messages. To look at messages without taking them, use \`read\`.

Each message is one line of JSON, with the fields of \`read\`, and with attempt and token.`;

/** Adds `produce`, `call`, `read`, `consume` and `bench`. */
export function addMessageCommands(line: CommandLine): void {
  const { root, leaf, run } = line;
  leaf(
    root,
    'produce <topic>',
    'Send a message, or import a file. Give --group and --value for one message, or --file and --group-field for a file.',
  )
    .option('--group <group>', 'the message group; its messages keep their order')
    .option('--value <text>', 'content of the message')
    .option('--key <text>', 'key of the message')
    .option(
      '--id <id>',
      'makes the command safe to repeat: the topic stores this id only once within its --id-window',
    )
    .optionsGroup('To send the message later, with a timer:')
    .option('--after <time>', 'send it after this time, such as 15m or 7d', ageWithUnit)
    .addOption(
      new Option('--at <date>', `send it at ${DATE}`)
        .argParser((text) => dateOf(text, DATE))
        .conflicts('after'),
    )
    .option(
      '--timer <name>',
      "name of the timer; it replaces the group's timer of that name (default: a random name)",
    )
    .optionsGroup('For a file:')
    .option('--file <file>', 'NDJSON, JSON, CSV or TSV, also with gzip; - is standard input')
    .option('--group-field <name>', 'the field or column that has the message group, such as customer.id')
    .option('--dry-run', 'check the whole file and say what would be stored; store nothing')
    .option(
      '--resume <name>',
      'name the import; the same command again stores only what is missing',
      importName,
    )
    .option('--failed <file>', 'write the lines that are not stored to this file, to send them later')
    .option('--encoding <name>', 'such as windows-1252; default: UTF-8; a byte order mark overrides it')
    .addOption(new Option('--format <format>', 'default: found from the content').choices(['json', 'csv']))
    .option('--separator <character>', 'between the columns of CSV; default: found from the content')
    .option(
      '--header-line <n>',
      'the line of CSV that names the columns; default: found from the content',
      wholeNumber(1, HEADER_LINES_MAX),
    )
    .addOption(
      new Option(
        '--quoting <kind>',
        "none: a quote in CSV or TSV is plain text; backslash: the text format of PostgreSQL's COPY",
      ).choices(['double', 'none', 'backslash']),
    )
    .option(
      '--allow <kinds>',
      `accept lines that the command refuses by a guess: ${GUESSES.join(', ')}`,
      guesses,
    )
    .action(run(() => import('../commands/produce-command.ts'), 'produce'));
  leaf(root, 'call <topic> <subscription>', CALL)
    .requiredOption('--group <group>', 'the message group')
    .requiredOption('--value <text>', 'content of the message')
    .option('--key <text>', 'key of the message')
    .option(
      '--id <id>',
      'makes the command safe to repeat: a repeat stores nothing, and prints the first reply',
    )
    .action(run(() => import('../commands/call-command.ts'), 'call'));
  leaf(root, 'read <topic>', READ)
    .option('--partition <n>', 'only this partition', wholeNumber(0))
    .option('--group <group>', 'only this message group')
    .option('--from <place>', `where to begin: ${PLACES}; an offset needs --partition`, placeOf, 'earliest')
    .addOption(
      new Option('--after <position>', 'begin after this message of --group: SEQUENCE or EPOCH:SEQUENCE')
        .argParser(position)
        .conflicts(['from', 'last']),
    )
    .addOption(
      new Option('--last <n>', 'begin with the newest n messages of --group')
        .argParser(wholeNumber(0))
        .conflicts('from'),
    )
    .option('--with-epoch', 'add routeEpoch to each line, for --after')
    .option('--with-id', 'add messageId to each line')
    .option(
      '--notices',
      'add a position for --after to each line, and print resets and gaps instead of failing',
    )
    .option('--until-end', 'stop at the end instead of waiting for more', false)
    .option('--limit <n>', 'stop after this many messages', wholeNumber(1))
    .action(run(() => import('../commands/read-command.ts'), 'read'));
  leaf(root, 'consume <topic> [name]', CONSUME)
    .usage('[options] <topic> <subscription>')
    .option('--subscription <name>', 'another way to name the subscription')
    .option('--consumer <name>', 'the name that `subscription consumers` shows (default: a random name)')
    .option(
      '--until-idle <time>',
      'stop after this time without a message, such as 2s; fail if a partition is unreachable for --timeout',
      duration,
    )
    .option('--max <n>', 'stop after this many messages', wholeNumber(1))
    .option('--with-id', 'add messageId to each line')
    .action(run(() => import('../commands/consume-command.ts'), 'consume', subscriptionOf));
  addBench(line);
}

function position(text: string): number | string | MessagePosition {
  // The form that --notices prints.
  if (/^p?\d{1,15}(:\d{1,15}){2}(:[0-9a-f]{1,32})?$/.test(text)) return text;
  const [, routeEpoch, sequence] = /^(?:(\d{1,15}):)?(\d{1,15})$/.exec(text) ?? [];
  if (sequence === undefined)
    throw new InvalidArgumentError(
      'Give a sequence such as 17, or a route epoch and a sequence such as 5:17.',
    );
  if (routeEpoch === undefined) return Number(sequence);
  return { routeEpoch: Number(routeEpoch), sequence: Number(sequence) };
}

function importName(text: string): string {
  const bytes = Buffer.byteLength(text);
  if (bytes > 0 && bytes <= IMPORT_NAME_BYTES_MAX && !text.startsWith('-')) return text;
  throw new InvalidArgumentError(
    `A name has 1 to ${IMPORT_NAME_BYTES_MAX} bytes, and does not begin with "-".`,
  );
}

/** The option takes a list with commas, and can be repeated. */
function guesses(text: string, earlier: readonly Guess[] = []): Guess[] {
  const named = text.split(',').map((name) => {
    const guess = GUESSES.find((one) => one === name.trim());
    if (guess !== undefined) return guess;
    throw new InvalidArgumentError(`Give one or more of these, with commas: ${GUESSES.join(', ')}.`);
  });
  return [...earlier, ...named];
}

/** The subscription of `consume` is its second argument, or the option. */
function subscriptionOf({ name, subscription = name }: OptionValues): object {
  if (subscription === undefined) throw new UsageError('name the subscription: consume TOPIC SUBSCRIPTION');
  if (name === undefined || name === subscription) return { subscription };
  throw new UsageError('the argument and --subscription name different subscriptions; give only one');
}

function addBench({ root, leaf, run }: CommandLine): void {
  leaf(
    root,
    'bench',
    'Measure the throughput and latency of a cluster. The command sends messages, reads them back, and checks the order of every group.',
  )
    .option(
      '--messages <n>',
      'messages to produce; a quarter is the warm-up',
      wholeNumber(1, 100_000_000),
      1_000_000,
    )
    .option('--rounds <n>', 'measured rounds that share the other messages', wholeNumber(1, 1_000), 5)
    .option(
      '--window <n>',
      'maximum number of messages in flight; they take at most 48 MiB',
      wholeNumber(1, 1_000_000),
      32_768,
    )
    .option('--size <bytes>', 'bytes of each value, at least 12', wholeNumber(12, 1_000_000), 100)
    .option(
      '--groups <n>',
      'message groups; each gets one extra message first',
      wholeNumber(1, 10_000_000),
      10_000,
    )
    .option('--partitions <n>', 'partitions of the topic, if it does not exist', wholeNumber(1), 8)
    .option('--replicas <n>', 'replicas of the topic, if it does not exist', wholeNumber(1), 3)
    .option('--topic <topic>', 'topic to use (default: a new one, which is deleted afterwards)')
    .option('--rate <n>', 'messages per second, sent at fixed times, to measure latency', wholeNumber(1))
    .option(
      '--consume',
      'also consume and acknowledge all messages; if --rate is given, while producing',
      false,
    )
    .option('--run', 'with --consume: call a handler for each message, not for each batch', false)
    .option(
      '--stall-timeout <time>',
      'with --consume: give up after this time without a message (default: 60s)',
      duration,
    )
    .option(
      '--compare <directory>',
      'compare this clone of the repository with another one; each gets a new cluster in $TMPDIR',
    )
    .action(run(() => import('../bench/bench-command.ts'), 'bench'));
}
