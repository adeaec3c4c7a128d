import {
  appendFileSync,
  closeSync,
  existsSync,
  linkSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import type { Server } from '@grpc/grpc-js';
import { RefusalError } from '@seriatim/protocol';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { FakeBroker } from '../../../../client/test/support/fake-broker.ts';
import { serveFake } from '../../../../client/test/support/fake-server.ts';
import { LINES_IN_FLIGHT_MAX } from '../../../src/import/line-sender.ts';
import { run } from '../../../src/program.ts';
import { Sink } from '../../sink.ts';

let broker: FakeBroker;
let server: Server;
let endpoint: string;
let directory: string;
let file: string;
let failed: string;
let interrupt: () => void;

const linesOf = (length: number, groups = 7): string[] =>
  Array.from({ length }, (_, n) => JSON.stringify({ g: `g${n % groups}`, n }));
const textOf = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');
const save = (lines: readonly string[]): void => writeFileSync(file, textOf(lines));
const stored = (): string[] =>
  broker.topic('t').partitions.flatMap(({ records }) => records.map(({ message }) => `${message.value}`));

/** Runs `produce`, with a default for `--file` and `--group-field`. */
async function produce(...more: string[]) {
  const [stdout, stderr] = [new Sink(), new Sink()];
  const onInterrupt = (task: () => void) => {
    interrupt = task;
    return () => {};
  };
  const unlessGiven = (flag: string, value: string) => (more.includes(flag) ? [] : [flag, value]);
  const defaults = [...unlessGiven('--file', file), ...unlessGiven('--group-field', 'g')];
  const argv = ['produce', 't', ...defaults, '--json', ...more];
  const code = await run(argv, { stdout, stderr, env: { SERIATIM_ENDPOINTS: endpoint }, onInterrupt });
  return { code, err: stderr.text, ...(JSON.parse(stdout.text || '{}') as object) } as {
    readonly code: number;
    readonly err: string;
    readonly acknowledged: number;
    readonly uncertainLines?: readonly number[];
  };
}

function pipe(): PassThrough {
  const input = new PassThrough();
  const spy = vi.spyOn(process, 'stdin', 'get').mockReturnValue(input as unknown as typeof process.stdin);
  onTestFinished(() => spy.mockRestore());
  return input;
}

/** Calls `task` after the broker has handled its next produce request. */
function afterRequest(task: () => void): void {
  broker.orderedProduce = (node, request) => {
    Reflect.deleteProperty(broker, 'orderedProduce');
    const answer = broker.orderedProduce(node, request);
    task();
    return answer;
  };
}

/** The topic has each of `lines` once, and each group has its lines in their order. */
function expectStored(lines: readonly string[]): void {
  const byGroup = (all: readonly string[]): string[] =>
    all
      .map((line) => ({ line, group: (JSON.parse(line) as { g: string }).g }))
      .sort((a, b) => Number(a.group > b.group) - Number(a.group < b.group))
      .map(({ line }) => line);
  expect(byGroup(stored())).toEqual(byGroup(lines));
}

async function serve(): Promise<void> {
  const fake = await serveFake(broker, 0);
  server = fake.server;
  endpoint = `127.0.0.1:${fake.port}`;
  broker.addresses[0] = endpoint;
}

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'seriatim-import-'));
  file = join(directory, 'input.ndjson');
  failed = join(directory, 'failed.ndjson');
  broker = new FakeBroker(['unbound']);
  await serve();
  broker.createTopic('t', 2);
});

afterEach(() => {
  server.forceShutdown();
  rmSync(directory, { recursive: true });
});

describe('a bad line', () => {
  const lines = linesOf(1_000);
  const bad = [
    ['no JSON', '{"g":}', /line 700/],
    ['a long group', JSON.stringify({ g: 'ü'.repeat(129) }), /INVALID_GROUP: line 700: .* 258 bytes/],
    ['a large message', JSON.stringify({ g: 'a', x: 'x'.repeat(2 ** 20) }), /MESSAGE_TOO_LARGE: line 700/],
  ] as const;

  it.each(bad)('with %s keeps the whole file out, also in a dry run', async (_, line, error) => {
    save(lines.with(699, line));
    expect(await produce('--dry-run')).toEqual({ code: 1, err: expect.stringMatching(error) });
    const result = await produce('--failed', failed);
    expect(result).toMatchObject({ code: 1, sent: 0, err: expect.stringMatching(error) });
    expect(result.err).toContain('Nothing was stored');
    expect(readFileSync(failed, 'utf8')).toBe(readFileSync(file, 'utf8'));
    save(lines);
    expect(await produce()).toMatchObject({ code: 0, acknowledged: 1_000, groups: 7 });
    expectStored(lines);
  });

  it.each(bad)('with %s ends a pipe after all lines before it', async (_, line, error) => {
    pipe().end(textOf(lines.with(699, line)));
    const result = await produce('--file', '-');
    expect(result).toMatchObject({ code: 1, acknowledged: 699, err: expect.stringMatching(error) });
    expect(result.err).toContain('is stored up to line 699 (699 records). The rest was not sent.');
    expectStored(lines.slice(0, 699));
  });
});

it('counts and shows the first message in a dry run, and calls no node', async () => {
  save(['', '{"g":"a"}', '{"g":"b"}', '{"g":"a"}']);
  server.forceShutdown();
  const first = { line: 2, group: 'a', value: '{"g":"a"}' };
  const result = await produce('--dry-run', '--failed', failed);
  expect(result).toMatchObject({ code: 0, messages: 3, groups: 2, bytes: 27, first });
  expect(existsSync(failed)).toBe(false);
});

it('says once which line is the header, if it skips text above it', async () => {
  writeFileSync(file, 'Orders\n\ng;n\na;1\n');
  const said = 'Line 3 is the header. The text above it is skipped.\n';
  expect(await produce()).toMatchObject({ code: 0, err: said });
  expect((await produce('--dry-run')).err).toContain(said);
  writeFileSync(file, 'sep=;\n;\ng;n\na;1\n');
  expect(await produce()).toMatchObject({ code: 0, err: '' });
});

it('stores a last row that may be cut off, and warns once in each kind of run', async () => {
  const text = 'g,amount\na,250.00\nb,13';
  writeFileSync(file, text);
  pipe().end(text);
  const warned = {
    code: 0,
    err: expect.stringMatching(/^warning: line 3 has no line end[^\n]*\n(?!warning)/),
    warnings: [expect.stringMatching(/^line 3 has no line end/)],
  };
  expect(await produce('--dry-run')).toMatchObject({ ...warned, messages: 2 });
  expect(await produce('--file', '-')).toMatchObject({ ...warned, acknowledged: 2 });
  expect(stored()).toContain('{"g":"b","amount":"13"}');
  expect(await produce('--resume', 'cut')).toMatchObject({ ...warned, acknowledged: 2 });
  expect(await produce('--resume', 'cut')).toMatchObject({ ...warned, skipped: 2 });
  appendFileSync(file, '00.00\n');
  const completed = await produce('--resume', 'cut');
  expect(completed).toMatchObject({ code: 1, err: expect.stringMatching(/line 3: .* group b differ/) });
  expect(completed).not.toHaveProperty('warnings');
});

it('takes the kinds of --allow with commas or one by one, and refuses an unknown kind', async () => {
  writeFileSync(file, 'g,n\n1E+15,1\nb\nSum,1\n');
  expect(await produce('--allow', 'rounded,notes')).toMatchObject({ code: 1, sent: 0 });
  expect(await produce('--allow', 'rounded,notes', '--allow', 'totals')).toMatchObject({ code: 0, sent: 3 });
  expect(await produce('--allow', 'all')).toEqual({ code: 2, err: expect.stringContaining('totals, notes') });
});

describe('a file that changes after its check', () => {
  const lines = linesOf(60_000);

  it.each([
    ['shrinks', () => save(lines.slice(0, 50_000))],
    ['gets another line', () => save(lines.with(59_999, '{"g":"g2","n":99999}'))],
  ])('fails if it %s, and only checked lines are stored', async (_, change) => {
    save(lines);
    afterRequest(change);
    const { code, acknowledged, err } = await produce();
    expect([code, err]).toEqual([1, expect.stringContaining('has changed since it was checked')]);
    expect(err).toContain(`is stored up to line ${acknowledged} `);
    expectStored(lines.slice(0, acknowledged));
  });

  it('succeeds with a warning if it only gets more lines', async () => {
    save(lines);
    afterRequest(() => appendFileSync(file, '{"g":"unchecked"}\n'));
    const err = expect.stringMatching(/^warning: .* has grown .* not imported/);
    expect(await produce()).toMatchObject({ code: 0, err });
    expectStored(lines);
  });

  it.each([
    ['lines', lines.join('\n'), [], 59_999],
    ['lines and --resume', lines.join('\n'), ['--resume', 'first'], 59_999],
    ['an array', `[${lines.join(',\n')}]`, [], 60_000],
  ])('fails if its last line grows, and says what is stored: %s', async (_, text, more, last) => {
    writeFileSync(file, text);
    afterRequest(() => appendFileSync(file, ' \n'));
    const err = expect.stringContaining(`is stored up to line ${last}`);
    expect(await produce(...more)).toMatchObject({ code: 1, err });
    expectStored(lines.slice(0, last));
  });
});

describe('an interruption', () => {
  it('gives the true count, and --failed completes the job', async () => {
    const lines = linesOf(40_000);
    save(lines);
    afterRequest(() => interrupt());
    const { code, acknowledged, err } = await produce('--failed', failed);
    expect([code, acknowledged]).toEqual([1, stored().length]);
    expect(err).toContain(`is stored up to line ${acknowledged} `);
    expect(readFileSync(failed, 'utf8')).toBe(textOf(lines.slice(acknowledged)));
    expect(await produce('--file', failed)).toMatchObject({ code: 0 });
    expectStored(lines);
  });

  it('is no failure if the whole file is stored all the same', async () => {
    save(linesOf(3));
    afterRequest(() => interrupt());
    expect(await produce()).toMatchObject({ code: 0, acknowledged: 3 });
  });

  it('ends the wait for a silent pipe', async () => {
    pipe().write(textOf(linesOf(2)));
    afterRequest(() => interrupt());
    const result = await produce('--file', '-', '--failed', failed);
    expect(result).toMatchObject({ code: 1, acknowledged: 2, lastLineSent: 2 });
    expect(result.err).toContain('lacks the part of the input');
  });
});

describe('--failed', () => {
  it('gets the failed and the unsent lines in order, and no line overtakes a failed one', async () => {
    // The lines that wait behind a failed line fail with it. Only still later lines could overtake.
    const lines = linesOf(4 * LINES_IN_FLIGHT_MAX);
    save(lines);
    // Partition 0 gets the even groups. It has no leader for their first lines, so these lines time
    // out. It would store a later line that came without them.
    const accept = broker.orderedProduce.bind(broker);
    broker.orderedProduce = (node, request) => {
      broker.partition('t', 0).leader = /"n":[0246]\}/.test(request.toString('latin1')) ? -1 : 0;
      return accept(node, request);
    };
    const { code, err, uncertainLines } = await produce('--failed', failed, '--timeout', '1s');
    expect([code, err]).toEqual([1, expect.stringMatching(/^line 1, group g0: /m)]);
    // A request that the command has given up must not arrive later.
    server.forceShutdown();
    await serve();
    expect(broker.partition('t', 0).records).toEqual([]);
    // A line that was in flight at its timeout is uncertain: the file has it, even if it is stored.
    const [there, uncertain] = [new Set(stored()), new Set(uncertainLines)];
    const kept = lines.filter((line, index) => !there.has(line) || uncertain.has(index + 1));
    expect(readFileSync(failed, 'utf8')).toBe(textOf(kept));
    broker.orderedProduce = accept;
    broker.partition('t', 0).leader = 0;
    save(kept.filter((line) => !there.has(line)));
    expect(await produce()).toMatchObject({ code: 0 });
    expectStored(lines);
  });

  it('gets the lines that might be stored, and the command names them', async () => {
    save(linesOf(3));
    // The broker stores the lines, but can't confirm that. It refuses the retries.
    afterRequest(() => {
      broker.topics.delete('t');
      throw new RefusalError('NOT_COMMITTED', 'no majority', { outcome: 'unknown' });
    });
    const result = await produce('--failed', failed);
    expect(result).toMatchObject({ code: 1, failed: 3, uncertainLines: [1, 2, 3] });
    expect(result.err).toContain('Line numbers in the input: 1 to 3.');
    expect(readFileSync(failed, 'utf8')).toBe(textOf(linesOf(3)));
  });

  it('gets all lines of a refused group, while the other groups go on', async () => {
    const lines = linesOf(20_000, 2).with(0, '{"g":"g0","n":"refuse me"}');
    save(lines);
    const accept = broker.orderedProduce.bind(broker);
    broker.orderedProduce = (node, request) => {
      if (request.includes('refuse me')) throw new RefusalError('MESSAGE_TOO_LARGE', 'too large');
      return accept(node, request);
    };
    expect(await produce('--failed', failed)).toMatchObject({
      code: 1,
      acknowledged: 10_000,
      failed: 10_000,
    });
    expect(readFileSync(failed, 'utf8')).toBe(textOf(lines.filter((line) => line.includes('g0'))));
  });

  it.each([symlinkSync, linkSync])('never overwrites the input through %o', async (link) => {
    save(linesOf(3));
    link(file, failed);
    expect(await produce('--failed', failed)).toMatchObject({ code: 2 });
    expect(readFileSync(file, 'utf8')).toBe(textOf(linesOf(3)));
  });

  it('is empty from the start, while a pipe goes on reading its earlier content', async () => {
    const text = textOf(linesOf(3));
    writeFileSync(failed, text);
    const reader = openSync(failed, 'r');
    onTestFinished(() => closeSync(reader));
    let meanwhile: string[] = [];
    const input = pipe();
    input.write(text);
    afterRequest(() => {
      meanwhile = [readFileSync(failed, 'utf8'), readFileSync(reader, 'utf8')];
      input.end();
    });
    expect(await produce('--file', '-', '--failed', failed)).toMatchObject({ code: 0 });
    expect([meanwhile, readFileSync(failed, 'utf8')]).toEqual([['', text], '']);
  });

  it.each([
    ['has a bad line', '{"g":}\n'],
    ['ends early', textOf(linesOf(1))],
  ])('keeps its earlier content if a pipe %s', async (_, piped) => {
    const text = textOf(linesOf(3));
    writeFileSync(failed, text);
    pipe().end(piped);
    const { err } = await produce('--file', '-', '--failed', failed);
    expect(readFileSync(/earlier content of .* is in (.*)\.$/m.exec(err)?.[1] ?? '', 'utf8')).toBe(text);
  });

  it('says which options the NDJSON of a CSV file needs', async () => {
    writeFileSync(file, 'G;n\nMüller;1\n', 'latin1');
    broker.topics.delete('t');
    const { err } = await produce('--failed', failed, '--encoding', 'windows-1252');
    expect(err).toContain('import that file with --group-field G, without --encoding.');
    expect(readFileSync(failed, 'utf8')).toBe('{"G":"Müller","n":"1"}\n');
  });

  it('stays as it is if the input does not exist', async () => {
    writeFileSync(failed, 'kept');
    expect(await produce('--failed', failed)).toMatchObject({ code: 1 });
    expect(readFileSync(failed, 'utf8')).toBe('kept');
  });
});

describe('--resume', () => {
  const resume = (...more: string[]) => produce('--resume', 'first', ...more);

  it('stores what is missing after an interruption, also with more groups than lanes', async () => {
    const lines = linesOf(50_000, 24_000);
    save(lines);
    afterRequest(() => interrupt());
    const { code, acknowledged, err } = await resume();
    expect([code, err]).toEqual([1, expect.stringContaining('run the same command again')]);
    expect(await resume()).toMatchObject({ code: 0, skipped: acknowledged, uncompared: 0 });
    expectStored(lines);
  });

  it('stores only appended lines, from a file or a pipe, between those of other imports', async () => {
    const lines = linesOf(30);
    const others = linesOf(20_000, 2);
    save(lines.slice(0, 10));
    await resume();
    save(others);
    await produce('--resume', 'second');
    save(lines.slice(0, 20));
    expect(await resume()).toMatchObject({ code: 0, skipped: 10, uncompared: 0, acknowledged: 10 });
    pipe().end(textOf(lines));
    expect(await resume('--file', '-')).toMatchObject({ code: 0, skipped: 20, acknowledged: 10 });
    expectStored([...lines.slice(0, 10), ...others, ...lines.slice(10)]);
  });

  it.each([
    ['a changed line', linesOf(30).with(1, '{"g":"g1"}'), /line 16: .* group g1 differ from the 3 lines/],
    ['swapped lines', linesOf(30).with(0, '{"g":"g0","n":7}').with(7, '{"g":"g0","n":0}'), /line 15: /],
    ['fewer lines', ['{"g":"new"}', '{"g":"g1"}'], /has 1 line of group g1, but "first" has stored 3/],
  ])('refuses a file with %s, and stores nothing of it', async (_, lines, error) => {
    save(linesOf(20));
    await resume();
    save(lines);
    expect(await resume()).toMatchObject({ code: 1, sent: 0, err: expect.stringMatching(error) });
    expectStored(linesOf(20));
  });

  it('refuses a file without any stored group, as with another --group-field', async () => {
    save(linesOf(20));
    await resume();
    const err = expect.stringContaining('Give the same --group-field');
    expect(await resume('--group-field', 'n')).toMatchObject({ code: 1, sent: 0, err });
  });

  it('fails if one group is gone and another is new, as with another --encoding', async () => {
    writeFileSync(file, '{"g":"a"}\n{"g":"\xe8"}\n', 'latin1');
    await resume('--encoding', 'windows-1252');
    const err = expect.stringMatching(/group è, which this input lacks/);
    expect(await resume('--encoding', 'windows-1250')).toMatchObject({ code: 1, sent: 0, err });
  });

  it('does not advise the same command if an option is missing', async () => {
    writeFileSync(file, '{"g":"\xe8"}\n', 'latin1');
    expect((await resume()).err).toContain('correct the input or the options');
  });

  it('accepts a change in a line that is not stored', async () => {
    save(linesOf(4, 2));
    const accept = broker.orderedProduce.bind(broker);
    broker.orderedProduce = (node, request) => {
      if (request.includes('"n":0')) throw new RefusalError('MESSAGE_TOO_LARGE', 'too large');
      return accept(node, request);
    };
    expect(await resume()).toMatchObject({ code: 1, acknowledged: 2, failed: 2 });
    const corrected = linesOf(4, 2).with(0, '{"g":"g0"}');
    save(corrected);
    expect(await resume()).toMatchObject({ code: 0, acknowledged: 2, skipped: 2 });
    expectStored(corrected);
  });

  it.each(['file', 'pipe'])('skips no line of a %s that it cannot compare, unless told so', async (kind) => {
    save(linesOf(5));
    await resume();
    broker.fetch = () => {
      throw new RefusalError('PERMISSION_DENIED', 'no');
    };
    const other = ['{"g":"g0","n":"never stored"}', '{"g":"g0","n":"later"}'];
    save(other);
    pipe().end(textOf(other));
    const err = expect.stringMatching(/can't be compared .* no right to read.*--allow uncompared/s);
    expect(await resume('--file', kind === 'pipe' ? '-' : file)).toMatchObject({ code: 1, sent: 0, err });
    save(linesOf(5));
    expect(await resume('--allow', 'uncompared')).toMatchObject({ code: 0, skipped: 5, uncompared: 5 });
    expectStored(linesOf(5));
  });

  it('warns if it stores new groups, and has no right to look for those of earlier runs', async () => {
    save(linesOf(5));
    await resume();
    broker.fetch = () => {
      throw new RefusalError('PERMISSION_DENIED', 'no');
    };
    const warning = expect.stringMatching(/no right to read .* --group-field/);
    expect(await resume('--group-field', 'n')).toMatchObject({ code: 0, sent: 5, warnings: [warning] });
  });

  it.each([
    ['g,n\na,250\n', 'b,13', 'b,1300'],
    ['n,g\n250,acc-7\n', '13,acc-1', '13,acc-12'],
    ['n,g\n250,acc-1\n', '13,acc-1', '13,acc-12'],
  ])('goes on if a row that was cut off stays above the complete row: %j', async (start, cut, whole) => {
    writeFileSync(file, start + cut);
    await resume();
    writeFileSync(file, `${start}${cut}\n${whole}\n`);
    expect(await resume()).toMatchObject({ code: 0, skipped: 2, acknowledged: 1, err: '' });
  });

  it('does not wait for the whole timeout for a partition that it does not need', async () => {
    save(linesOf(3, 1));
    const fetch = broker.fetch.bind(broker);
    broker.fetch = (request, from) => {
      if (request.partition === 1) throw new RefusalError('NOT_LEADER', 'no leader');
      return fetch(request, from);
    };
    expect(await resume('--timeout', '10m')).toMatchObject({ code: 0, acknowledged: 3 });
  });

  it('lets the newer of two runs take over', async () => {
    const lines = linesOf(20);
    const input = pipe();
    input.write(textOf(lines.slice(0, 10)));
    const older = resume('--file', '-');
    while (stored().length < 10) await new Promise<void>(afterRequest);
    save(lines);
    expect(await resume()).toMatchObject({ code: 0, acknowledged: 10 });
    input.write(textOf(lines.slice(10)));
    expect(await older).toMatchObject({ code: 1, err: expect.stringContaining('has taken over') });
    expectStored(lines);
  });

  it('names the group that has forgotten the import, and stores nothing', async () => {
    save(linesOf(20));
    const open = broker.openWriter.bind(broker);
    broker.openWriter = (request) => {
      if (request.groups.includes('g5')) throw new RefusalError('WRITER_UNKNOWN', 'displaced');
      return open(request);
    };
    const err = expect.stringContaining('WRITER_UNKNOWN: group g5: ');
    expect(await resume()).toMatchObject({ code: 1, sent: 0, err });
  });

  it.each([[['--failed', 'other']], [['--resume', '']], [['--resume', '--dry-run']]])(
    'is wrong usage with %j',
    async (more) => {
      save(linesOf(1));
      expect(await (more[0] === '--resume' ? produce : resume)(...more)).toMatchObject({ code: 2 });
    },
  );
});
