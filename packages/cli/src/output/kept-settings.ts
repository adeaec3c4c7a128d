import type { SettingDifference } from '@seriatim/client';
import { note, type Terminal } from './terminal.ts';
import { commandText } from './text.ts';

/**
 * Says which of the given settings a `create` has left as they were, and how to change them.
 * `needed` has further options without which that command would change another setting.
 */
export function noteKept(
  terminal: Terminal,
  kind: 'topic' | 'subscription',
  names: readonly string[],
  kept: readonly SettingDifference[],
  needed: Readonly<Record<string, string>> = {},
): void {
  if (kept.length === 0) return;
  const values = kept.map(({ setting, found, wanted }) => `--${flagOf(setting)} ${found} (not ${wanted})`);
  const options = kept
    .filter(({ setting, found, wanted }) => setting !== 'partitions' || wanted > found)
    .map(({ setting, wanted }) => [
      wanted === false ? `no-${flagOf(setting)}` : flagOf(setting),
      typeof wanted === 'boolean' || `${wanted}`,
    ]);
  const command = commandText(`${kind} alter`, names, { ...Object.fromEntries(options), ...needed });
  const remedy = options.length === 0 ? '' : ` To change it: ${command}`;
  note(terminal, `The ${kind} exists and stays as it is, with ${values.join(', ')}.${remedy}`);
}

const flagOf = (setting: string): string =>
  setting === 'poisonPolicy' ? 'poison' : setting.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
