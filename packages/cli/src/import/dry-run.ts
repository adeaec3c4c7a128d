import { count, size } from '@seriatim/protocol/words';
import { Input, type InputRecord } from '../input/records.ts';
import { note, Progress, percent, type Terminal, write, writeJson } from '../output/terminal.ts';
import { safe } from '../output/text.ts';
import { checkedBatches } from './checked-batches.ts';
import { type ImportOptions, warningsField } from './import-result.ts';
import { longestTally } from './tallies.ts';

const CHARACTERS_SHOWN_MAX = 500;

/** `produce --file --dry-run`: checks the whole input and says what it has. It calls no cluster. */
export async function dryRun(terminal: Terminal, options: ImportOptions): Promise<void> {
  const progress = new Progress(terminal);
  const input = new Input(options, (text) => {
    progress.end();
    note(terminal, safe(text));
  });
  const groups = new Set<string>();
  let first: InputRecord | undefined;
  let messages = 0;
  let bytes = 0;
  try {
    for await (const records of checkedBatches(
      input,
      longestTally(options.resume),
      new AbortController().signal,
    )) {
      first ??= records[0];
      messages += records.length;
      for (const { group, value } of records) {
        groups.add(group);
        bytes += value.length;
      }
      progress.show(() => `${percent(input.fraction())}${count(messages, 'line')} checked`);
    }
  } finally {
    progress.end();
  }
  const sample =
    first === undefined ? null : { line: first.line, group: first.group, value: `${first.value}` };
  if (options.json)
    await writeJson(terminal, {
      dryRun: true,
      messages,
      groups: groups.size,
      bytes,
      first: sample,
      ...warningsField(input.notes()),
    });
  else {
    const lines = [
      `${count(messages, 'message')} of ${size(bytes)} would be stored in ${count(groups.size, 'group')}.`,
    ];
    if (sample !== null) {
      const { line, group, value } = sample;
      const shown = value.length > CHARACTERS_SHOWN_MAX ? `${value.slice(0, CHARACTERS_SHOWN_MAX)}…` : value;
      lines.push(`The first message is from line ${line}, for group ${group}:`, shown);
    }
    await write(terminal.stdout, `${lines.map(safe).join('\n')}\n`);
  }
  const counted = options.resume === undefined ? '' : ' The counts include the lines of earlier runs.';
  note(terminal, `Nothing was stored, and the cluster was not asked.${counted}`);
}
