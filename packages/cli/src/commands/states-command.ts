import { withAdmin } from '../options/clients.ts';
import { note, type Terminal, write } from '../output/terminal.ts';
import { commandText, quoted, safe } from '../output/text.ts';
import { type GroupsOptions, stateJson } from './group-command.ts';

/**
 * `group states`: one line of JSON for each group, as it arrives. A state stays a text, because
 * parsing would round its large numbers. Resolves with false if a state was damaged.
 */
export async function listStates(
  terminal: Terminal,
  options: GroupsOptions & { readonly prefix?: string },
): Promise<boolean> {
  const { topic, subscription, prefix } = options;
  let damaged = 0;
  const onError = ({ code }: { readonly code: string }, group: string): void => {
    damaged++;
    note(terminal, `The state of group ${quoted(group)} can't be read (${code}).`);
  };
  await withAdmin(options, async (admin, call) => {
    const states = admin.subscriptions.listStates(topic, subscription, { ...call, prefix, onError });
    for await (const { group, state } of states) {
      const line = JSON.stringify({ group, ...stateJson(state) });
      await write(terminal.stdout, `${terminal.stdout.isTTY ? safe(line) : line}\n`);
    }
  });
  if (damaged === 0) return true;
  const repair = commandText('group set-state', [topic, subscription, 'GROUP'], { file: 'FILE' });
  note(terminal, `The list lacks ${damaged} of the states. To replace one: ${repair}`);
  return false;
}
