import { count } from '@seriatim/protocol/words';
import { actorOf, say, withAdmin } from '../options/clients.ts';
import { UsageError } from '../options/usage.ts';
import { confirm } from '../output/confirmation.ts';
import type { Terminal } from '../output/terminal.ts';
import { quoted } from '../output/text.ts';
import type { GroupsOptions } from './group-command.ts';

export interface CancelOptions extends GroupsOptions {
  readonly group: string;
  readonly upTo?: number;
  readonly all?: boolean;
}

/** `group cancel` */
export async function cancelMessages(terminal: Terminal, options: CancelOptions): Promise<void> {
  const { topic, subscription, group, all } = options;
  let { upTo } = options;
  if (upTo === undefined && !all) throw new UsageError('give --up-to with a sequence, or --all');
  await confirm(terminal, options, async () => {
    const found = await withAdmin(options, (admin, call) =>
      admin.groups.get(topic, subscription, group, call),
    );
    // The yes covers only the messages that the question has counted.
    upTo ??= found.lastSequence;
    const messages = count(
      Math.max(0, Math.min(upTo, found.lastSequence) - found.settledSequence),
      'message',
    );
    return `This cancels ${messages} of group ${quoted(group)}, up to number ${upTo}. Subscription ${subscription} of ${topic} never handles them.`;
  });
  const limit = upTo === undefined ? {} : { upTo };
  const { cancelled } =
    upTo === 0
      ? { cancelled: 0 }
      : await withAdmin(options, (admin) =>
          admin.subscriptions.cancel(topic, subscription, group, { ...actorOf(terminal, options), ...limit }),
        );
  await say(terminal, options, { group, cancelled }, `${count(cancelled, 'message')} cancelled`);
}
