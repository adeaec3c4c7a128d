/**
 * Reads the meta state of the release with feature level 2. Its commands stay in the log for good,
 * and a new replica applies them too. So each must have the effect that it had in that release:
 * a command function may become stricter only for commands of a later version.
 */
import type { MetaCommand } from '../execute.ts';

/** The version byte of that release's commands. */
export const FIRST_COMMAND_VERSION = 1;

/** That release wrote images of version 1, and of version 2 once it had a subscription. */
export const isFirstImage = (version: number | undefined): boolean => version === 1 || version === 2;

/** A command of that release, with today's field names. */
export function fromFirstCommand(command: MetaCommand): MetaCommand {
  switch (command.type) {
    case 'createTopic':
      return firstTopic(command);
    case 'createSubscription':
      return { ...command, settings: renamed(command.settings) };
    default:
      return command;
  }
}

/** The document in an image of that release, with today's field names. */
export function fromFirstDocument<
  Document extends { readonly topics: readonly object[]; readonly subscriptions: readonly object[] },
>(document: Document): Document {
  return {
    ...document,
    topics: document.topics.map(({ token: _, ...topic }: { token?: string }) => firstTopic(topic)),
    subscriptions: document.subscriptions.map(renamed),
  };
}

/** That release never ended a group, and its applications rely on their sequences: 1,000 years. */
const GROUP_TTL_MILLISECONDS = 1_000 * 365 * 86_400_000;

function firstTopic<Fields extends object>(fields: Fields): Fields {
  return { ...renamed(fields), groupTtlMs: GROUP_TTL_MILLISECONDS };
}

const NAMES: Readonly<Record<string, string>> = {
  retentionMilliseconds: 'retentionMs',
  holdMilliseconds: 'leaseMilliseconds',
};

function renamed<Fields extends object>(fields: Fields): Fields {
  const entries = Object.entries(fields).map(([name, value]) => [NAMES[name] ?? name, value]);
  return Object.fromEntries(entries) as Fields;
}
