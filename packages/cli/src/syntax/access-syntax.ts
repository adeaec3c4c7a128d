/** The commands `token …`, `certificates …`, `audit` and `whoami`, with their options. */
import type { Command } from 'commander';
import { byteCount, wholeNumber } from '../options/usage.ts';
import type { CommandLine } from './command-line.ts';

const commands = () => import('../commands/access-command.ts');
const collect = (text: string, earlier: readonly string[] = []): string[] => [...earlier, text];

/** Adds the commands to the program. */
export function addAccessCommands({ root, leaf, run }: CommandLine): void {
  const token = root.command('token').description('Create, list and revoke tokens.');
  withRights(
    leaf(token, 'create', "Create a token with rights, and print it. You can't show it again later."),
  ).action(run(commands, 'createToken'));
  const certificates = root.command('certificates').description('Create certificates, and give them rights.');
  certificates
    .command('create')
    .description(
      'Create or renew certificates for nodes and clients. The first run also creates a certificate authority, the cluster secret and the admin token.',
    )
    .option(
      '--node <id=host,…>',
      'the id of a node, and the host names and addresses that clients use for it; repeat it for each node',
      collect,
    )
    .option('--client <name>', 'the name of a client; repeat it for each client', collect)
    .option('--out <directory>', 'where the files go', 'certificates')
    .option('--days <n>', 'days for which the certificates are valid', wholeNumber(1, 3_650), 365)
    .action(run(() => import('../commands/certificates-command.ts'), 'createCertificates'));
  withRights(
    leaf(certificates, 'allow', 'Give rights to all client certificates that have this name.'),
  ).action(run(commands, 'allowCertificate'));
  for (const parent of [token, certificates]) {
    leaf(parent, 'list', 'List all tokens and certificate names, with their rights and limits.').action(
      run(commands, 'listIdentities'),
    );
    leaf(
      parent,
      'revoke <name>',
      'Revoke the token or the certificates with this name. The nodes end all open calls that use these credentials.',
    ).action(run(commands, 'revokeIdentity'));
  }
  leaf(root, 'whoami', 'Show your own name and rights.').action(run(commands, 'describeCaller'));
  leaf(root, 'audit', 'List administrative actions and refused access.')
    .option('--who <name>', 'only events of this token or certificate name')
    .option('--actions', 'only administrative actions')
    .option('--refused', 'only refused access')
    .option('--limit <n>', 'number of events to show', wholeNumber(1, 4_000), 100)
    .action(run(commands, 'listAuditEvents'));
}

const withRights = (command: Command): Command =>
  command
    .requiredOption('--name <name>', 'the name of the application or person')
    .option(
      '--allow <right:topic>',
      'a right (produce, read, consume, resolve or admin) on a topic, or on a prefix such as `orders-*`; or `backup:*`; repeat it for each right',
      collect,
    )
    .optionsGroup('Limits, which each node counts separately:')
    .option('--connections <n>', 'open connections', wholeNumber(1))
    .option('--streams <n>', 'open streams of consumers, readers and producers', wholeNumber(1))
    .option('--requests-in-flight <n>', 'requests that wait for their answer', wholeNumber(1))
    .option('--requests-per-second <n>', 'requests and new streams', wholeNumber(1))
    .option('--messages-per-second <n>', 'produced messages', wholeNumber(1))
    .option(
      '--bytes-per-second <size>',
      'produced bytes, such as 5MB; reads slow down to the same rate',
      byteCount,
    );
