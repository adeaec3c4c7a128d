import type { Setting } from '@seriatim/protocol/settings';
import { type Command, Option } from 'commander';
import { ageWithUnit, byteCount, wholeNumber } from './usage.ts';

/**
 * Adds an option for each setting of a topic or a subscription. The function that it returns gives
 * the values that were set, by the settings' names.
 */
export function addSettings<Name extends string>(
  command: Command,
  settings: Readonly<Record<Name, Setting>>,
): () => Partial<Record<Name, unknown>> {
  const attributes = (Object.keys(settings) as Name[]).map((name) => {
    const option = optionOf(settings[name]);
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

function optionOf({ option, help, words, min = 0, max }: Setting): Option {
  const made = new Option(option, help);
  if (words !== undefined) return made.choices(words);
  if (option.endsWith('<time>')) return made.argParser((text) => timeOf(made, text));
  if (option.endsWith('<topics>'))
    return made.argParser((text, earlier: string[] = []) => [...earlier, ...(text.match(/[^,\s]+/g) ?? [])]);
  if (option.endsWith('<size>')) return made.argParser(byteCount);
  return option.endsWith('<n>') ? made.argParser(wholeNumber(min, max)) : made;
}

/** 0 switches a setting off or to its default, so it needs no unit. */
function timeOf({ long }: Option, text: string): number {
  if (long === '--retry-for' && text === 'forever') return Number.MAX_SAFE_INTEGER;
  return text === '0' ? 0 : ageWithUnit(text);
}

/** `--state` of a rewind or a reset. */
export const stateOption = (): Option =>
  new Option(
    '--state <choice>',
    'what happens to the stored state; required if the subscription has steps',
  ).choices(['keep', 'clear']);
