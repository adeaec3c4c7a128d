/** The commands `token …`, `certificates …`, `audit` and `whoami`, with their options. */
import type { Command } from 'commander';
import { byteCount, wholeNumber } from '../options/usage.ts';
import type { CommandLine } from './command-line.ts';

const commands = () => import('../commands/access-command.ts');
const collect = (text: string, earlier: readonly string[] = []): string[] => [...earlier, text];

/** Adds the commands to the program. */
export function addAccessCommands({ root, leaf, run }: CommandLine): void {
  const token = root.command('token').description('Give applications and people their rights.');
  withRights(leaf(token, 'create', 'Create a token, and print it once.')).action(
    run(commands, 'createToken'),
  );
  const certificates = root.command('certificates').description('Create certificates, and give them rights.');
  certificates
    .command('create')
    .description('Create or renew certificates. The first run also creates an authority and the secrets.')
    .option(
      '--node <id=host,…>',
      'a node, and the names and addresses that clients use for it; repeat it',
      collect,
    )
    .option('--client <name>', 'a client; repeat it', collect)
    .option('--out <directory>', 'where the files go', 'certificates')
    .option('--days <n>', 'how long the certificates are valid', wholeNumber(1, 3_650), 365)
    .action(run(() => import('../commands/certificates-command.ts'), 'createCertificates'));
  withRights(leaf(certificates, 'allow', 'Give rights to the client certificates with a name.')).action(
    run(commands, 'allowCertificate'),
  );
  for (const parent of [token, certificates]) {
    leaf(parent, 'list', 'List all identities with their rights and limits.').action(
      run(commands, 'listIdentities'),
    );
    leaf(parent, 'revoke <name>', 'Remove an identity, and close its connections.').action(
      run(commands, 'revokeIdentity'),
    );
  }
  leaf(root, 'whoami', 'Show your own name and rights.').action(run(commands, 'describeCaller'));
  leaf(root, 'audit', 'List administrative actions and refused access.')
    .option('--who <name>', 'only those of this identity')
    .option('--actions', 'only administrative actions')
    .option('--refused', 'only refused access')
    .option('--limit <n>', 'number of events to show', wholeNumber(1, 4_000), 100)
    .action(run(commands, 'listAuditEvents'));
}

const withRights = (command: Command): Command =>
  command
    .requiredOption('--name <name>', 'the application or person')
    .option(
      '--allow <right:topic>',
      'produce, read, consume, resolve or admin, on a topic or prefix*; repeat it',
      collect,
    )
    .option('--connections <n>', 'limit on each node', wholeNumber(1))
    .option('--streams <n>', 'limit on each node', wholeNumber(1))
    .option('--requests-in-flight <n>', 'limit on each node', wholeNumber(1))
    .option('--requests-per-second <n>', 'limit on each node', wholeNumber(1))
    .option('--messages-per-second <n>', 'limit on each node', wholeNumber(1))
    .option('--bytes-per-second <size>', 'limit on each node', byteCount);
