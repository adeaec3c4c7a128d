import type { Setting } from '@seriatim/protocol/settings';
import { type Command, Option } from 'commander';
import { age, byteCount, wholeNumber } from './usage.ts';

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
  if (option.endsWith('<time>')) return made.argParser(age);
  if (option.endsWith('<size>')) return made.argParser(byteCount);
  return option.endsWith('<n>') ? made.argParser(wholeNumber(min, max)) : made;
}
