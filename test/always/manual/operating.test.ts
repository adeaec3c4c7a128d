/** A new operator starts the trial cluster, and follows the other guides with it. */
import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { it } from 'vitest';
import { repository } from '../../support/source-files.ts';
import { followPage } from './follow-page.ts';

/** Blocks of other kinds are for other machines, or need Docker or Prometheus. */
const FOR_THE_TRIAL = /^```(?:console\n|sh\n# \S+\.sh\n)[\s\S]*?^```$|^<!-- .+ -->$/gm;

const trialOf = (name: string): string[] =>
  readFileSync(join(repository, `docs/operating/${name}.md`), 'utf8').match(FOR_THE_TRIAL) ?? [];

/** What the text asks for before the last block of backup.md, which restores a node. */
const BEFORE_THE_RESTORE = [
  ...[1, 3, 4].map((id) => `<!-- Ctrl-C: seriatim-node --config node-${id}.json -->`),
  '```console\n$ rm -r data-1\n```',
];

it('the guides for operators work as they are written', () => {
  const running = ['install', 'security', 'monitoring', 'upgrade', 'nodes'].flatMap(trialOf);
  const backup = trialOf('backup');
  const page = [...running, ...backup.slice(0, -1), ...BEFORE_THE_RESTORE, ...backup.slice(-1)].join('\n');
  return followPage('docs/operating/install.md', {
    // The test can move only whole port numbers.
    edit: () => page.replace(/\b(7\d0)\$1/g, (_, start) => `$((${start}1 + $1 - 1))`),
    // Each command has a shell of its own, and BASH_ENV does for it what `source` does.
    env: {
      BASH_ENV: './admin.sh',
      PATH: [join(repository, 'node_modules/.bin'), process.env['PATH']].join(delimiter),
    },
  });
});
