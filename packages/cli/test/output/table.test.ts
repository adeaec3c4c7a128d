import { Writable } from 'node:stream';
import { about, count, fromNow, size, span } from '@seriatim/protocol/words';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  type Columns,
  groupCell,
  prose,
  writeFields,
  writeLines,
  writeSummary,
  writeTable,
} from '../../src/output/table.ts';

interface Row {
  readonly group: string;
  readonly waiting: number;
  readonly reason: string;
}
const COLUMNS: Columns<Row> = {
  Group: ({ group }) => group,
  Waiting: ({ waiting }) => waiting,
  Reason: ({ reason }) => prose(reason),
};

class Output extends Writable {
  text = '';
  readonly isTTY: boolean;
  readonly columns = 44;
  constructor(isTTY: boolean) {
    super();
    this.isTTY = isTTY;
  }
  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.text += chunk.toString();
    done();
  }
}

function setUp(isTTY: boolean) {
  const stdout = new Output(isTTY);
  const stderr = new Output(isTTY);
  return { stdout, stderr, terminal: { stdout, stderr, env: {} } };
}

describe('a table', () => {
  const rows = [
    { group: 'order-17', waiting: 1_234, reason: 'the customer of this order does not exist any more' },
    { group: '東京', waiting: 5, reason: 'first line\nsecond line' },
  ];

  it('is aligned on a terminal, and breaks long texts so that it fits', async () => {
    const { stdout, terminal } = setUp(true);
    await writeTable(terminal, rows, COLUMNS);
    expect(stdout.text.split('\n')).toEqual([
      'Group     Waiting  Reason',
      'order-17    1,234  the customer of this',
      '                   order does not exist any',
      '                   more',
      '東京            5  first line',
      '                   second line',
      '',
    ]);
  });

  it('splits no name and no id, and shows below a row what does not fit beside it', async () => {
    const { stdout, terminal } = setUp(true);
    const long = {
      group: 'Müller und Söhne GmbH, Filiale Nord 17',
      waiting: 5,
      reason: `no order ${'7'.repeat(30)}`,
    };
    await writeTable(terminal, [long, { group: 'g', waiting: 12, reason: '' }], COLUMNS);
    expect(stdout.text.split('\n')).toEqual([
      `${'Group'.padEnd(37)}Waiting`,
      long.group,
      '5'.padStart(44),
      '    Reason: no order',
      `            ${'7'.repeat(30)}`,
      `g${'12'.padStart(43)}`,
      '',
    ]);
  });

  it('shows a long name below the row if it would pass the end of the line', async () => {
    const { stdout, terminal } = setUp(true);
    const group = 'g'.repeat(32);
    await writeTable(terminal, [group], {
      Action: () => 'resolve-retry',
      Group: (name) => name,
      Who: () => 'me',
    });
    expect(stdout.text).toBe(`Action         Who\nresolve-retry  me\n    Group: ${group}\n`);
  });

  it('joins the lines of a text in a pipe, and keeps those of a field on a terminal', async () => {
    const reason = 'failed\r\n\tat main \u001b[2J';
    const [people, programs] = [setUp(true), setUp(false)];
    for (const { terminal } of [people, programs]) await writeFields(terminal, { Reason: prose(reason) });
    expect(people.stdout.text).toBe('Reason  failed\n          at main \\u001b[2J\n');
    expect(programs.stdout.text).toBe('Reason\tfailed at main \\u001b[2J\n');
  });

  it('has tabs and plain numbers elsewhere, and no control characters of its cells', async () => {
    const { stdout, terminal } = setUp(false);
    await writeTable(terminal, [{ group: 'a\tb', waiting: 1_234, reason: '\u001b[2J' }], COLUMNS);
    expect(stdout.text).toBe('Group\tWaiting\tReason\na\\u0009b\t1234\t\\u001b[2J\n');
  });

  it('keeps short names in their rows if a long name makes the column narrow', async () => {
    const { stdout, terminal } = setUp(true);
    const [topic, name] = ['t'.repeat(37), 's'.repeat(30)];
    await writeTable(
      terminal,
      [
        ['aaa-fine', 'ok'],
        [topic, name],
      ] as const,
      {
        Topic: (row) => row[0],
        Name: (row) => row[1],
        Waiting: () => 1,
      },
    );
    expect(stdout.text).toMatch(/^aaa-fine {2}ok +1$/m);
    expect(Math.max(...stdout.text.split('\n').map((line) => line.length))).toBe(44);
  });

  it('tells similar names apart on a terminal, and leaves them as they are in a pipe', async () => {
    const groups = ['a', 'a\u200b', ' a', 'a ', ''];
    const [people, programs] = [setUp(true), setUp(false)];
    for (const { terminal } of [people, programs]) {
      await writeTable(
        terminal,
        groups.map((group) => ({ group, partition: 2 })),
        { Group: groupCell },
      );
      await writeFields(terminal, { Reason: prose('is\u200b bad') });
    }
    expect(people.stdout.text).toBe(
      'Group\na\na\\u200b\n\\u0020a\na\\u0020\n(no group, partition 2)\nReason  is\\u200b bad\n',
    );
    expect(programs.stdout.text).toBe(`Group\n${groups.join('\n')}\nReason\tis\u200b bad\n`);
  });

  it('says on stderr that there are no rows', async () => {
    const { stdout, stderr, terminal } = setUp(true);
    await writeTable(terminal, [], COLUMNS, 'No group waits.');
    expect([stdout.text, stderr.text]).toEqual(['', 'No group waits.\n']);
  });

  it('appears before its last row is there, with one heading', async () => {
    const { stdout, terminal } = setUp(false);
    async function* many(): AsyncGenerator<Row> {
      for (let waiting = 0; waiting < 2_500; waiting++) {
        if (waiting === 2_000) expect(stdout.text).toContain('\ng\t1500\t\n');
        yield { group: 'g', waiting, reason: '' };
      }
    }
    await writeTable(terminal, many(), COLUMNS);
    expect(stdout.text.split('\n')).toHaveLength(2_502);
  });

  it('is summed up on a terminal only', async () => {
    const [people, programs] = [setUp(true), setUp(false)];
    for (const { terminal } of [people, programs]) await writeSummary(terminal, '3 nodes up');
    expect([people.stdout.text, programs.stdout.text]).toEqual(['\n3 nodes up\n', '']);
  });

  it('of fields leaves out what is empty', async () => {
    const { stdout, terminal } = setUp(true);
    await writeFields(terminal, { State: 'parked', 'Held by': '', Failures: 1_000 });
    expect(stdout.text).toBe('State     parked\nFailures  1,000\n');
  });
});

it('breaks lines between words, but not within a command', async () => {
  const { stdout, terminal } = setUp(true);
  const command = 'npx seriatim group causes customer-orders billing';
  await writeLines(terminal, [`  The first screen of the console says why, and so does: ${command}`]);
  expect(stdout.text).toBe(`  The first screen of the console says why,\n  and so does:\n    ${command}\n`);
});

it('writes times, sizes and numbers as people read them', () => {
  expect([0, 250, 30_000, 90_000, 60_000, 604_800_000].map(span)).toEqual([
    ...['0 ms', '250 ms', '30 s', '90 s', '1 minute', '7 days'],
  ]);
  expect([9_432, 200_000, 3 * 3_600_000 + 5].map(about)).toEqual(['9 s', '3 minutes', '3 hours']);
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  expect(fromNow(Date.now() - 180_500)).toBe('3 minutes ago');
  expect(fromNow(Date.now() + 9_400)).toBe('in 9 s');
  expect([1, 640, 1_500_000].map(size)).toEqual(['1 byte', '640 bytes', '1.5 MB']);
  expect([count(1, 'group'), count(1_200, 'group')]).toEqual(['1 group', '1,200 groups']);
});
