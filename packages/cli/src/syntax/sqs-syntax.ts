/** The command `sqs`, with its options. */
import { InvalidArgumentError, Option } from 'commander';
import { duration, wholeNumber } from '../options/usage.ts';
import type { CommandLine } from './command-line.ts';

/** Adds the command to the program. */
export function addSqsCommand({ root, leaf, run }: CommandLine): void {
  leaf(root, 'sqs', 'Serve the API of Amazon SQS FIFO queues. The endpoint runs until Ctrl-C or SIGTERM.')
    .option('--port <port>', 'port for SQS clients; 0: any free one', wholeNumber(0, 65_535), 9324)
    .option('--host <address>', 'address to listen on', '127.0.0.1')
    .option('--access-keys <file>', 'accept only these keys: JSON such as {"ID": "SECRET"}')
    .option('--https-certificate <file>', 'serve HTTPS with this certificate')
    .option('--https-key <file>', 'the key of that certificate')
    .option('--insecure', 'allow a --host that other machines can reach, even without access keys or HTTPS')
    .addOption(
      new Option(
        '--redrive <mode>',
        'what a RedrivePolicy does with a failing message: move it to the dead-letter queue (the default), or park its group',
      ).choices(['park', 'move']),
    )
    .option('--strict', 'refuse more of what AWS refuses, such as a second purge within 60 s')
    .option('--drain <time>', 'at the end, wait this long for messages in flight (default: 5s)', duration)
    .option(
      '--limit <name=n>',
      'change a limit, such as openQueuesMax=500; repeat it for more limits',
      withLimit,
    )
    .action(run(() => import('../commands/sqs-command.ts'), 'runSqsEndpoint'));
}

function withLimit(text: string, earlier: Readonly<Record<string, number>> = {}): Record<string, number> {
  const [, name, digits] = /^(\w+)=(\d+)$/.exec(text) ?? [];
  if (name === undefined) throw new InvalidArgumentError(`${text} is not NAME=NUMBER.`);
  return { ...earlier, [name]: Number(digits) };
}
