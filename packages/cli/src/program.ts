import { readFileSync } from 'node:fs';
import { Command, CommanderError, InvalidArgumentError } from 'commander';
import { noticeSilence } from './commands/silence-notice.ts';
import { type CommonOptions, ExitError, UsageError } from './options/usage.ts';
import { errorText } from './output/error-text.ts';
import { BrokenPipe, note, type Terminal } from './output/terminal.ts';
import { safe } from './output/text.ts';
import { addAccessCommands } from './syntax/access-syntax.ts';
import { addBackupCommands } from './syntax/backup-syntax.ts';
import { addClusterCommands } from './syntax/cluster-syntax.ts';
import { commandLine, refuseRepeatedOptions } from './syntax/command-line.ts';
import { addCompletion } from './syntax/completion.ts';
import { addGroupCommands, addRepairCommands } from './syntax/group-syntax.ts';
import { configureHelp } from './syntax/help.ts';
import { addMessageCommands } from './syntax/message-syntax.ts';
import { addOutboxCommands } from './syntax/outbox-syntax.ts';
import { addRouteCommands } from './syntax/route-syntax.ts';
import { addSqsCommand } from './syntax/sqs-syntax.ts';
import { addSubscriptionCommands } from './syntax/subscription-syntax.ts';
import { addTimerCommands } from './syntax/timer-syntax.ts';
import { addTopicCommands } from './syntax/topic-syntax.ts';

const DONE = 0;
const FAILED = 1;
const WRONG_USAGE = 2;

/** Last words of the commands that change nothing. */
const READING: readonly string[] =
  'actions audit causes consume consumers describe doctor explain get lag list parked read stats status topics whoami'.split(
    ' ',
  );

/** Runs one command. Resolves with the exit code: 0 done, 1 failed, 2 wrong usage, or its own. */
export async function run(argv: readonly string[], terminal: Terminal): Promise<number> {
  let code = DONE;
  let command = '';
  let obstacle: string | undefined;
  let ended = (): void => {};
  try {
    const root = program(terminal, () => {
      code = FAILED;
    });
    root.hook('preAction', (_root, action) => {
      command = action.name();
      const options = action.opts<CommonOptions>();
      // `dev`, `completion` and `bench --compare` need no cluster.
      if (options.endpoints !== undefined && !('compare' in options))
        ended = noticeSilence(terminal, options, (reason) => {
          obstacle = reason;
        });
    });
    await root.parseAsync([...argv], { from: 'user' });
    return code;
  } catch (error) {
    if (error instanceof BrokenPipe) return code;
    // Commander has already printed its own errors, but not the ones that a command or the
    // environment caused. This check must come before the one for the base class CommanderError.
    if (error instanceof InvalidArgumentError || error instanceof UsageError) {
      note(terminal, `error: ${error.message}`);
      return WRONG_USAGE;
    }
    if (error instanceof ExitError) {
      note(terminal, error.message);
      return error.exitCode;
    }
    if (error instanceof CommanderError) return error.exitCode === 0 ? DONE : WRONG_USAGE;
    note(terminal, errorText(error, !READING.includes(command), obstacle));
    return FAILED;
  } finally {
    ended();
  }
}

/** Declares all commands. `onFailure` is called when one has failed without an error. */
export function program(terminal: Terminal, onFailure: () => void): Command {
  const root = new Command('seriatim').description(
    'Manage a Seriatim cluster, and send and receive ordered messages.',
  );
  root.version(version(), '-v, --version', 'print the version');
  root.exitOverride().configureOutput({
    writeOut: (text) => terminal.stdout.write(text),
    writeErr: (text) => terminal.stderr.write(text),
    // Such an error repeats what the user has typed.
    outputError: (text, write) => write(text.split('\n').map(safe).join('\n')),
  });
  configureHelp(root);
  const line = commandLine(root, terminal, onFailure);
  addTopicCommands(line);
  addMessageCommands(line);
  addSubscriptionCommands(line);
  addGroupCommands(line);
  addTimerCommands(line);
  addRepairCommands(line);
  addOutboxCommands(line);
  addBackupCommands(line);
  addRouteCommands(line);
  addAccessCommands(line);
  addSqsCommand(line);
  addClusterCommands(line);
  addCompletion(line);
  refuseRepeatedOptions(root);
  return root;
}

function version(): string {
  const manifest = readFileSync(new URL('../package.json', import.meta.url), 'utf8');
  return (JSON.parse(manifest) as { readonly version: string }).version;
}
