import type { Setting } from '@seriatim/protocol/settings';
import { type Command, Option } from 'commander';
import { note, type Terminal } from '../output/terminal.ts';
import { age, byteCount, wholeNumber } from './usage.ts';

/** A shorter time without a unit draws a warning. */
const BARE_MILLISECONDS_MIN = 60_000;

/**
 * Adds an option for each setting of a topic or a subscription. The function that it returns gives
 * the values that were set, by the settings' names.
 */
export function addSettings<Name extends string>(
  command: Command,
  settings: Readonly<Record<Name, Setting>>,
  terminal: Terminal,
): () => Partial<Record<Name, unknown>> {
  const attributes = (Object.keys(settings) as Name[]).map((name) => {
    const option = optionOf(settings[name], terminal);
    command.addOption(option);
    return { name, attribute: option.attributeName() };
  });
  return () =>
    Object.fromEntries(
      attributes
        .map(({ name, attribute }) => [name, command.getOptionValue(attribute)])
        .filter(([, value]) => value !== undefined),
    );
}

function optionOf({ option, help, description, words, min = 0, max }: Setting, terminal: Terminal): Option {
  const made = new Option(option, description ?? help);
  if (words !== undefined) return made.choices(words);
  if (option.endsWith('<time>')) return made.argParser((text) => timeOf(made, text, terminal));
  if (option.endsWith('<topics>'))
    return made.argParser((text, earlier: string[] = []) => [...earlier, ...(text.match(/[^,\s]+/g) ?? [])]);
  if (option.endsWith('<size>')) return made.argParser(byteCount);
  return option.endsWith('<n>') ? made.argParser(wholeNumber(min, max)) : made;
}

/** Parses an {@link age}, and warns if its unit may be forgotten. */
function timeOf({ long }: Option, text: string, terminal: Terminal): number {
  if (long === '--retry-for' && text === 'forever') return Number.MAX_SAFE_INTEGER;
  const milliseconds = age(text);
  if (/^\d+$/.test(text) && milliseconds > 0 && milliseconds < BARE_MILLISECONDS_MIN) {
    note(
      terminal,
      `Warning: ${long} ${text} means ${text} ms. Add a unit: ${text}ms, ${text}s, ${text}m, ${text}h or ${text}d.`,
    );
  }
  return milliseconds;
}

/** `--state` of a rewind or a reset. */
export const stateOption = (): Option =>
  new Option(
    '--state <choice>',
    'what happens to the stored state; required if the subscription has steps',
  ).choices(['keep', 'clear']);
