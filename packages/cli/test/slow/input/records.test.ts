import { Buffer } from 'node:buffer';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { describe, expect, it, onTestFinished } from 'vitest';
import { GUESSES, type Guess, type Notify, RECORD_BYTES_MAX } from '../../../src/input/parser.ts';
import { Input, InputError, type InputOptions, recordsOf } from '../../../src/input/records.ts';
import { UsageError } from '../../../src/options/usage.ts';

type Options = Partial<InputOptions>;
/** Line, group and value. */
type Seen = readonly [number, string, string];

const raw = (text: string): Buffer => Buffer.from(text, 'latin1');

async function read(chunks: Iterable<Buffer>, options: Options = {}, notify?: Notify) {
  const records: Seen[] = [];
  async function* source(): AsyncGenerator<Buffer> {
    yield* chunks;
  }
  try {
    for await (const batch of recordsOf(source(), { groupField: 'id', ...options }, notify)) {
      for (const { line, group, value } of batch) records.push([line, group, value.toString()]);
    }
  } catch (error) {
    if (!(error instanceof InputError)) throw error;
    return { records, error };
  }
  return { records, error: null };
}

/** The input as one chunk, as two chunks cut at each byte, and as single bytes. */
function cuts(input: string | Buffer): Buffer[][] {
  const bytes = Buffer.from(input);
  const pairs = [...bytes.keys()].map((at) => [bytes.subarray(0, at), bytes.subarray(at)]);
  return [[bytes], ...pairs, [...bytes].map((byte) => Buffer.of(byte))];
}

async function expectRecords(input: string | Buffer, records: readonly Seen[], options?: Options) {
  for (const chunks of cuts(input)) expect(await read(chunks, options)).toEqual({ records, error: null });
}

async function expectRefusal(input: string | Buffer, good: number, line: number, text: string) {
  for (const chunks of cuts(input)) {
    const { records, error } = await read(chunks);
    expect(error?.message).toContain(text);
    expect(error?.message).not.toMatch(/[\p{C}\ufffd]/u);
    expect([records.length, error?.line]).toEqual([good, line]);
  }
}

/** Expects these groups, and one note for each of `notes`, which has that text. */
async function expectGroups(input: string | Buffer, groups: string[], notes: string[], options?: Options) {
  for (const chunks of cuts(input)) {
    const said: string[] = [];
    const { records, error } = await read(chunks, options, (text) => said.push(text));
    expect([records.map(([, group]) => group), error]).toEqual([groups, null]);
    expect(said).toEqual(notes.map((text) => expect.stringContaining(text)));
  }
}

const A = '{"id":"ä","n":1}';
const B = '{"id":"b","n":2}';
const TWO = `${A}\n${B}\n`;

describe('JSON', () => {
  it.each<[string, string | Buffer, number, number, Options?]>([
    ['lines', TWO, 1, 2],
    ['lines without a last line end', TWO.trim(), 1, 2],
    ['CR LF and lines of spaces', `\r\n${A}\r\n \t\r\n\u00a0\r\n${B}\r\n  `, 2, 5],
    ['CR', `${A}\r\r${B}\r`, 1, 3],
    ['CR CR LF', `[${A},\r\r\n\r\r\n${B}]\r\r\n`, 1, 3],
    ['joined files with byte order marks', `\ufeff${A}\n\ufeff${B}\n`, 1, 2],
    ['UTF-16', Buffer.from(`\ufeff${TWO}`, 'utf16le'), 1, 2],
    ['Windows-1252', raw(TWO), 1, 2, { encoding: 'windows-1252' }],
    ['gzip with two members', Buffer.concat([gzipSync(`${A}\n`), gzipSync(B)]), 1, 2],
    ['gzip with padding', Buffer.concat([gzipSync(TWO), Buffer.alloc(9)]), 1, 2],
    ['an array on one line', `[${A}, ${B}]`, 1, 1],
    ['an array on each line', `[${A}]\n[]\n[${B}]\n`, 1, 3],
    ['a pretty array', JSON.stringify(JSON.parse(`[${A},${B}]`), null, 2).replaceAll('\n', '\r\n'), 2, 6],
    ['pretty objects', '{\n "id": "ä",\n "n": 1\n}\n{\n "id": "b",\n "n": 2\n}', 1, 5],
    ['objects without a line end between them', `${A} ${B}`, 1, 1],
  ])('reads %s', (_, input, first, second, options) =>
    expectRecords(
      input,
      [
        [first, 'ä', A],
        [second, 'b', B],
      ],
      options,
    ),
  );

  it.each(['', ' \n\n', '\ufeff', '[]', '[\n]\n', 'id,n\n'])('finds no record in %j', (input) =>
    expectRecords(input, []),
  );

  it('keeps a line byte for byte, and the texts and digits of other records', async () => {
    const line = ' { "id" : "a", "t": "} \\" \\\\", "x": 1.10 }\t';
    await expectRecords(`${line}\r\n`, [[1, 'a', line]]);
    await expectRecords('{"id":\r "a"}\r\n', [[1, 'a', '{"id":\r "a"}']]);
    await expectRecords('{"id":\r "a"}\r', [[1, 'a', '{"id":"a"}']]);
    await expectRecords(`[${line}]`, [[1, 'a', '{"id":"a","t":"} \\" \\\\","x":1.10}']]);
  });

  it.each(['17', '-4', '9007199254740993', '1.0', '1e3', '-0', '1.00000000000000000001', '1e999'])(
    'takes the number %s as it is written',
    (number) => {
      const line = `{"t":"\\"id\\":5","id": ${number}}`;
      return expectRecords(line, [[1, number, line]]);
    },
  );

  it.each([
    ['c.id', '{"c":{"id":12345678901234567890}}', '12345678901234567890'],
    ['c.id', '{"c":{"id":"nested"},"c.id":"literal"}', 'literal'],
    ['a.b.c.0', '{"a.b":{"c":["x"]}}', 'x'],
    ['0', '["a",1]', 'a'],
    ['1', '[{"n":1},"a"]', 'a'],
    ['0.id', '[{"id":"a"}]', 'a'],
  ])('finds the field %s in %s', (groupField, line, group) =>
    expectRecords(`${line}\n`, [[1, group, line]], { groupField }),
  );

  it('reads an array of arrays', () =>
    expectRecords(
      '[["a",1],\n["b",2]]',
      [
        [1, 'a', '["a",1]'],
        [2, 'b', '["b",2]'],
      ],
      { groupField: '0' },
    ));

  it.each<[string | Buffer, number, number, string]>([
    [
      raw(`${B}\r\n{"id":"M\xfcller"}\n`),
      1,
      2,
      "line 2 is not UTF-8. Name the file's encoding with --encoding",
    ],
    [raw(`[${B},\n{\n"id":"\xfc"}]`), 1, 3, 'line 3 is not UTF-8'],
    [raw(`[${B},\n{"id":"a","t":"\xfc"}]`), 1, 2, 'line 2 is not UTF-8'],
    [raw(`${B}\n{"\xecd":"a"}\n`), 1, 2, 'line 2 is not UTF-8'],
    [raw(`${B}\n\xa0\n`), 1, 2, 'line 2 is not UTF-8'],
    [raw(`${B}\n{"id":"a","t":"\xfc"}\n`), 1, 2, 'line 2 is not UTF-8'],
    [Buffer.from(`${B}\n`, 'utf16le'), 0, 1, 'such as --encoding utf-16le'],
    [`{"id":"key"}\t${A}\n`, 0, 1, 'line 1 has a key, a tab and a JSON value'],
    [`${A}\n{"id":"key"}\tnull\n`, 1, 2, 'line 2 has a key, a tab and a JSON value'],
    [`id\t${A}\nb\t${B}\n`, 0, 1, 'line 1 has a key, a tab and a JSON value'],
    [String.raw`{"id":"a","t":"5\\" disk"}`, 0, 1, "PostgreSQL's COPY doubles"],
    [`${A}\n{"id":\n${TWO}`, 1, 2, 'line 2 is not JSON'],
    [`${A}\n{"id":"a\n${TWO}`, 1, 2, 'line 2 is not JSON'],
    [`${A}\n{"id":"a"`, 1, 2, 'line 2 is not JSON'],
    [`${A}\n${B} é\n`, 1, 2, 'line 2 is not JSON'],
    [`${A}\n{"id":\u001b[2J}\n`, 1, 2, 'line 2 is not JSON'],
    [`${A}\nnull\n`, 1, 2, 'where an object should begin'],
    ['// note\n[\n {\n  "id": "a"\n }\n]', 0, 1, 'line 1 is not JSON, but later lines are'],
    [`# note\n${TWO}`, 0, 1, 'line 1 is not JSON, but later lines are'],
    [`[${A},\n${B}`, 2, 2, 'the array from line 1 is not closed'],
    ['{"n":1,"c":{"id":2},"id\u200b":3}', 0, 1, 'has no field id; it has: n, c.id, "id\\u{200b}"'],
    [`{"data":[${A}]}`, 0, 1, 'If the records are in the list data'],
    ['{"id":""}', 0, 1, 'field id is empty'],
    ['{"id":null}', 0, 1, 'field id is null'],
    ['{"id":{"a":1}}', 0, 1, 'field id holds other fields: id.a'],
    ['{"id":"\\ud800"}', 0, 1, 'half of a Unicode character'],
    ['{"id":1.2345678901234568e+18}', 0, 1, 'rounded'],
    [raw('PK\x03\x04\x14\0'), 0, 1, 'a zip archive, or a workbook'],
    [raw('\x28\xb5\x2f\xfd\0'), 0, 1, 'zstd'],
    [raw('\x7fELF\x02\0'), 0, 1, 'it has a NUL character'],
  ])('refuses with the line and the cause (%#)', expectRefusal);

  it('refuses gzip that goes on after its padding', async () => {
    for (const chunks of cuts(Buffer.concat([gzipSync(TWO), Buffer.alloc(2), gzipSync(TWO)]))) {
      expect((await read(chunks)).error?.message).toContain('more data follows');
    }
  });

  it('refuses gzip that is cut off, and takes no half line from it', async () => {
    const packed = gzipSync('id,n\na,1\nb,22222\n', { level: 0 });
    for (let length = 2; length < packed.length; length++) {
      const { records, error } = await read([packed.subarray(0, length)]);
      expect(error?.message).toContain('the gzip data is cut off');
      expect(records.map(([, , value]) => value).join()).not.toMatch(/"2{0,4}"/);
    }
  });
});

describe('CSV', () => {
  it.each<[string, string | Buffer, number, number, Options?]>([
    ['commas', 'id,n\nä,1\nb,2', 2, 3],
    ['semicolons and CR LF', '\ufeffid;n\r\nä;1\r\nb;2\r\n', 2, 3],
    ['tabs in UTF-16', Buffer.from('\ufeffid\tn\r\nä\t1\r\nb\t2\r\n', 'utf16le'), 2, 3],
    ['pipes and CR', 'id|n\rä|1\rb|2\r', 2, 3],
    ['quotes around all cells', '"id";"n"\n"ä";"1"\n"b";"2"\n', 2, 3],
    ['a declared separator', 'sep=:\r\nid:n\r\nä:1\r\nb:2\r\n', 3, 4],
    ['a given separator', 'id~n\nä~1\nb~2\n', 2, 3, { separator: '~' }],
    ['titles', '[Draft] Orders, 2024;\n"Best" ones\n\nid;n\nä;1\nb;2\n', 5, 6],
    ['a title that is the name of the column', 'ID,\n\nid,n\nä,1\nb,2\n', 4, 5],
    ['a title that looks like JSON', '[2024]\nid,n\nä,1\nb,2\n', 3, 4, { format: 'csv' }],
    ['a title with commas', 'Orders, May, 2024\nid,n\nä,1\nb,2\n', 3, 4],
    ['empty rows', 'id,n\n\nä,1\n,\n  \n,,,\nb,2\n,\n', 3, 7],
    ['another letter case', ' id ,n\nä,1\nb,2\n', 2, 3, { groupField: 'ID' }],
    ['spaces after the separators', ' \nid, n\nä, 1\n \t\nb, "2"\n', 3, 5],
    ['empty columns', ',id,n,\n,ä,1,\n,b,2,,\n', 2, 3],
    ['a padded title', 'Sorted by:,id,\r\n,,\r\nid,n,\r\nä,1,\r\nb,2,\r\n', 4, 5, { headerLine: 3 }],
    ['a title as wide as the header', 'id;4711\n\nid;n\nä;1\nb;2\n', 4, 5, { headerLine: 3 }],
    ['joined files with quotes', '\ufeff"id","n"\r\n"ä","1"\r\n\ufeff"id","n"\r\n"b","2"\r\n', 2, 4],
    ['joined files that declare a separator', 'sep=;\nid;n\nä;1\n\ufeffsep=;\nid;n\nb;2\n', 3, 6],
    ['mixed line ends', 'id,n\nä,1\r\r\nb,2\r', 2, 3],
    ['CR CR LF', 'Orders\r\r\nid,n\r\r\nä,1\r\r\n\r\r\nb,2\r\r\n', 3, 5],
    ['a title above joined tables', 'Orders,\nid,n\nä,1\nid,n\nb,2\n', 3, 5],
    ['rows above the given header', 'x,1\ny,2\nid,n\nä,1\nb,2\n', 4, 5, { headerLine: 3 }],
    ['joined files', 'id,n\nä,1\n\ufeffid,n\nb,2\n', 2, 4],
  ])('reads %s', (_, input, first, second, options) =>
    expectRecords(
      input,
      [
        [first, 'ä', '{"id":"ä","n":"1"}'],
        [second, 'b', '{"id":"b","n":"2"}'],
      ],
      options,
    ),
  );

  it('counts the lines inside quotes', () =>
    expectRecords('id,"x\ny"\r\na,"1\r\n\r\n""2"","\r\nb,"""3"""\r\nc,5" disk\r\n', [
      [3, 'a', '{"id":"a","x\\ny":"1\\r\\n\\r\\n\\"2\\","}'],
      [6, 'b', '{"id":"b","x\\ny":"\\"3\\""}'],
      [7, 'c', '{"id":"c","x\\ny":"5\\" disk"}'],
    ]));

  it.each([
    ['id\n007\n', '007', '{"id":"007"}'],
    ['n;id\n1,5;a,b\n', 'a,b', '{"n":"1,5","id":"a,b"}'],
    ['ID,id\nx,a\n', 'a', '{"ID":"x","id":"a"}'],
    ['id,n\na ,1\n', 'a', '{"id":"a","n":"1"}'],
    ['id,n\nTotal,1\n', 'Total', '{"id":"Total","n":"1"}'],
    ['id,n,m\na,1\n', 'a', '{"id":"a","n":"1","m":""}'],
    ['id\tn\na\t"Best" one\n', 'a', '{"id":"a","n":"\\"Best\\" one"}'],
    [',id,n,n,n_4\n0,a,1,2,3\n', 'a', '{"column_1":"0","id":"a","n":"1","n_4_":"2","n_4":"3"}'],
    ['id,n\na,C:\\new\n', 'a', '{"id":"a","n":"C:\\\\new"}'],
    ['id,n\na,x|id|y\n', 'a', '{"id":"a","n":"x|id|y"}'],
    ['id\tn\na\tx,id,y\n', 'a', '{"id":"a","n":"x,id,y"}'],
    ['id,n\na,"x;id;y"\n', 'a', '{"id":"a","n":"x;id;y"}'],
    [',id,n\n0,a,id\n', 'a', '{"column_1":"0","id":"a","n":"id"}'],
    ['id\tn\na\t"x\ny"\n', 'a', '{"id":"a","n":"x\\ny"}'],
    ['\ufeff"id"\n"a"\n\ufeff"id"\n', 'a', '{"id":"a"}'],
    ['id,__proto__,1\na,x,y\n', 'a', '{"id":"a","__proto__":"x","1":"y"}'],
  ])('keeps every cell of %j', (input, group, value) => expectRecords(input, [[2, group, value]]));

  it.each<[string | Buffer, number, number, string]>([
    ['Orders\nname;n\na;1,5\n', 0, 2, 'line 2 has no column id; it has: name, n.'],
    ['Id,n,ID\na,1,b\n', 0, 1, 'has the column id twice, as columns 1 and 3'],
    ['name,kind,n\na,id,1\nb,key,2\n', 0, 1, 'it has: name, kind, n. Line 2 has that name'],
    ['id,n,m\na,1,2\nn,id,m\n3,b,4\n', 1, 3, 'line 3 is a second header'],
    ['id,n,m\na,1,2\nN,ID,M\n3,b,4\n', 1, 3, 'line 3 is a second header'],
    [',id,n\n0,a,1\n,n,id\n0,7,a\n', 1, 3, 'line 3 is a second header'],
    ['id,n,m\na,1,2\nn,id\n3,a\n', 1, 3, 'line 3 is a second header'],
    ['a,1\nb,2\nid,n\nz,3\n', 0, 1, 'give --header-line 3'],
    ['a, 1\nb, 2\n\nid, n\nz, 3\n', 0, 1, 'give --header-line 4'],
    ['customer,n,m\na,1,2\nb,3,\nid,n,m\nc,5,6\n', 0, 1, 'give --header-line 4'],
    ['id;4711\nid;Amount\na;1\n', 0, 1, 'Give --header-line 1 or --header-line 2'],
    ['id,n\r\r\na,1\r\r\n,2\r\r\n', 1, 3, 'its column id is empty'],
    ['\n"id,n\na,1\n', 0, 2, 'a quote that is never closed'],
    ['"id,n\na,1\n', 0, 1, 'give --quoting none'],
    ['id;n;x\na;1.000,50;u\nTotal;2;v\nTotal;1.002,5;\n', 2, 4, 'a row of totals'],
    ['id;n\na;1\nErgebnis;1\n', 1, 3, 'a row of totals'],
    ['id;4711\n\nid;n\na;12,50\n', 0, 1, 'Give --header-line 1 or --header-line 3'],
    ['id,n\n1,x,id,y\n', 0, 1, 'could both be the header'],
    ['id\tn\na\t"Best\nb\tok\nc\t27"\n', 0, 2, '--quoting none'],
    ['id;n;x\r\na;1;2\r\n;;\r\nExported on 1 May;;\r\n', 1, 4, 'looks like a note'],
    ['id,n\n--,-\na,1\n', 0, 2, 'a rule of dashes'],
    ['id,n,x\na,foo\rbar,1\n', 0, 2, 'a carriage return'],
    ['id,n\na,1\n,2\n', 1, 3, 'its column id is empty'],
    ['id,n\na,1\nb,2,5\n', 1, 3, 'has 3 cells, but the header in line 1 has 2: id, n'],
    ['id,n\na,1\nExported today\n', 1, 3, 'only one cell'],
    ['id,n\na,1\n\nb,"2\nc,3\n', 1, 4, 'a quote that is never closed'],
    ['id,n\na,"1\nb,"2"\n', 0, 2, 'text after the closing quote'],
    ['id,n\na,1\n "a",2\n', 1, 3, 'a space before the quote'],
    ['id;n\na;1\n1,23457E+15;2\n', 1, 3, 'rounded'],
    [raw('id,n\na,1\nb,\xfc\n'), 1, 3, 'line 3 is not UTF-8'],
    [raw('id,n\na,1\nM\xfcller,2\n'), 1, 3, 'line 3 is not UTF-8'],
  ])('refuses with the line and the cause (%#)', expectRefusal);

  it.each(['id,n\na,1\nid,n,m\nb,2,3\n', 'id\na\nx;id;y\n'])(
    'does not skip the rows above a wider row with the name of the column: %j',
    async (input) => {
      const { error } = await read([Buffer.from(input)]);
      expect(error?.message).toContain('line 1 and line 3 could both be the header');
    },
  );

  it('does not skip a table above an empty row', async () => {
    const { records, error } = await read([Buffer.from('id;n\na;1\n;;\nid;n;m\nb;1;2\n')]);
    expect([records, error?.message]).toEqual([[], expect.stringContaining('--header-line 4')]);
  });

  it.each([
    ['Orders of May;;\nid;n;m\na;1;2\nOrders of June;;\nid;n;m\na;3;4\n', 4],
    ['Month;May;\nid;n;m\na;1;2\nMonth;June;\n;;\nid;n;m\na;3;4\n', 4],
    ['id;n;m\na;1;2\nJune;;\nid;n;m\na;3;4\n', 3],
  ])('refuses the title of a second table: %j', async (input, line) => {
    expect((await read([Buffer.from(input)])).records).toEqual([]);
    for (const chunks of cuts(input)) {
      expect((await read(chunks)).error?.message).toContain(`line ${line} looks like a title`);
    }
  });

  it.each([
    ['id,role\r\r\nann,admin\r\r\nbob,id\r\r\n', ['ann', 'bob']],
    ['id,note\r\r\nAnn Lee,x\r\r\nBob Ray,\r\r\n', ['Ann Lee', 'Bob Ray']],
    ['Account;4711\nMonth;May\n\nid;n;m\na;1;2\n', ['a']],
    ['id,n,m\na,1,\nid,n,m\nb,n,m\n', ['a', 'b']],
    ['\ufeffid,n\na,\n\ufeffid,n\nb,2\n', ['a', 'b']],
  ])('has no doubt about %j', async (input, groups) => {
    for (const chunks of cuts(input)) {
      const { records, error } = await read(chunks);
      expect([records.map(([, group]) => group), error]).toEqual([groups, null]);
    }
  });

  it("reads the text format of PostgreSQL's COPY", () =>
    expectRecords(
      'id\tn\tm\nSHOP\\\\bob\t"1\\n2\\t\\\\n\t\\N\na\t\\\\N\t\n',
      [
        [2, 'SHOP\\bob', JSON.stringify({ id: 'SHOP\\bob', n: '"1\n2\t\\n', m: null })],
        [3, 'a', JSON.stringify({ id: 'a', n: '\\N', m: '' })],
      ],
      { quoting: 'backslash' },
    ));

  it.each<[string, string, Options]>([
    ['id\tn\na\t\\N\n', 'give --quoting backslash', {}],
    ['id,n\na,\\N\n', 'give --quoting backslash', {}],
    ['id\tn\na\tx\\ny\n', 'give --quoting backslash', { quoting: 'none' }],
    ['id\tn\n\\N\t1\n', 'line 2 has no group', { quoting: 'backslash' }],
    ['id,n,m\na,x\\,y\n', "can't read", { quoting: 'backslash' }],
  ])('refuses the backslash in %j', async (input, text, options) => {
    const { records, error } = await read([Buffer.from(input)], options);
    expect([records, error?.message]).toEqual([[], expect.stringContaining(text)]);
  });

  it('reads lines with a key, a tab and a value below a header', () =>
    expectRecords(`id\tvalue\nk\t${B}\n`, [[2, 'k', JSON.stringify({ id: 'k', value: B })]]));

  it('reads quotes as the user says', async () => {
    const input = 'id\tn\na\t"x\nb\t2"\n';
    await expectRecords(input, [[2, 'a', '{"id":"a","n":"x\\nb\\t2"}']], { quoting: 'double' });
    const rows: Seen[] = [
      [2, 'a', '{"id":"a","n":"\\"x"}'],
      [3, 'b', '{"id":"b","n":"2\\""}'],
    ];
    await expectRecords(input, rows, { quoting: 'none' });
  });

  it.each(['id;4711\nid;n;m\na;1;2\n', 'Sorted by:,id,\r\n,,\r\nid,n,m\r\na,1,2\r\n'])(
    'skips a title that begins with the name of the column: %j',
    async (input) => {
      const { records } = await read([Buffer.from(input)]);
      expect(records.map(([, , value]) => value)).toEqual(['{"id":"a","n":"1","m":"2"}']);
    },
  );
});

describe('input that is cut off', () => {
  const table = 'id,amount,note\na,250.00,"x ""y""\nz"\nä,1300.00,€\n';

  it.each<[string, Buffer, Options?]>([
    ['CSV', Buffer.from(table)],
    ['TSV with CR LF', Buffer.from(table.replaceAll(',', '\t').replaceAll('\n', '\r\n'))],
    ['one column', Buffer.from('id\nacc-1\nacc-22\n')],
    ['UTF-16', Buffer.from(`\ufeff${table}`, 'utf16le')],
    ['Korean', raw('id,n\na,1\nb,\x8c\x63\xb0\xa1\n'), { encoding: 'euc-kr' }],
    ['JSON lines', Buffer.from(`${A}\n{"id":"b","n":1300}\n`)],
    ['a JSON array', Buffer.from(`[${A},\n{"id":"b","n":1300}]`)],
    ['arrays as records', Buffer.from('["a",1]\n["b",1300]\n'), { groupField: '0' }],
  ])('never gives a changed record without naming its line: %s', async (_, bytes, options) => {
    const whole = (await read([bytes], options)).records;
    expect(whole).toHaveLength(2);
    for (let length = 0; length < bytes.length; length++) {
      const part = bytes.subarray(0, length);
      for (const chunks of [[part], [...part].map((byte) => Buffer.of(byte)), [gzipSync(part)]]) {
        const notes: string[] = [];
        const { records } = await read(chunks, options, (text) => notes.push(text));
        const unnamed = records.filter(([line]) => !notes.join().includes(`warning: line ${line} `));
        expect(unnamed).toEqual(whole.slice(0, unnamed.length));
      }
    }
  });

  it.each([
    ['id,n\na,1\nb,13', ['a', 'b'], ['line 3 has no line end. If the input is cut off, its last cell 13 ']],
    ['id,amo', [], ['line 1 has no line end']],
    ['id,n,m\na,1\n', ['a'], []],
    ['id,n\r\na,1\r', ['a'], []],
    ['id, n\na, 1\n ', ['a'], []],
    ['id,n\na,1\n,', ['a'], []],
    [TWO.trim(), ['ä', 'b'], []],
  ])('is read, with a warning only for a row without a line end: %j', (input, groups, notes) =>
    expectGroups(input, groups, notes),
  );

  it.each([`${A}\n{"id":"b","n":13`, 'id,n\na,"13', 'id,n,m\na,1,x\nb,13', raw('id,n\na,\xe2\x82')])(
    'is named as the likely cause of a refusal (%#)',
    async (input) => {
      expect((await read([Buffer.from(input)])).error?.message).toContain('Is the file complete?');
    },
  );
});

describe('a guess', () => {
  it.each([
    ['id,n\nShell,100\nTotal,70\n', ['Shell', 'Total'], []],
    ['id,n,m\nShell,1,NL\nBP,5,GB\nTotal,7,FR\n', ['Shell', 'BP', 'Total'], []],
  ])('does not refuse the valid file %j', (input, groups, notes) => expectGroups(input, groups, notes));

  it.each<[Guess, string | Buffer, string[], Options?]>([
    ['totals', 'id,n\na,100\nb,200\nTotal,300\n', ['a', 'b', 'Total']],
    ['totals', 'id,n,m\na,100,EUR\nb,200,EUR\nTotal,300,EUR\n', ['a', 'b', 'Total']],
    ['totals', 'id,n,m\na,100,1\nb,200,4\nTotal,300,all\n', ['a', 'b', 'Total']],
    ['totals', 'id,n,m\na,1,x\nSomme,1,y\n', ['a', 'Somme']],
    ['notes', 'id,n\na,1\nb\n', ['a', 'b']],
    ['notes', 'id,n\na,1\n\nAnn Lee,\n', ['a', 'Ann Lee']],
    ['notes', 'id,n\n--,-\n', ['--']],
    ['notes', 'id,n\na,\nid,n\nb,2\n', ['a', 'b']],
    ['headers', 'id,n\nn,id\n', ['n']],
    ['rounded', 'id,n\n1E+15,1\n', ['1E+15']],
    ['rounded', '{"id":1.5e+15}\n', ['1.5e+15']],
    ['quotes', 'id,n\n "a",1\n', ['"a"']],
    ['line-ends', 'id,n\na,1\rb,2\n', ['a', 'b']],
    ['backslashes', 'id\tn\nC:\\new\t1\n', ['C:\\new']],
    ['headers', 'id,role\nid,admin\nbob,guest\nID,guest\n', ['id', 'bob', 'ID']],
    ['headers', 'n,id\n1,ann\n2,id\n', ['ann', 'id']],
    ['headers', 'id,2023,2024\nid,5,6\n', ['id']],
    ['headers', 'id;Main\nid;2024\nacc-1;5\n', ['id', 'acc-1']],
    ['headers', 'id\nann\nid\n', ['ann', 'id']],
    ['totals', 'id,n\nShell,100\nTotal,100\nBP,50\n', ['Shell', 'Total', 'BP']],
    ['totals', 'id,n,m\nShell,1,7\nBP,5,8\nTotal,6,9\n', ['Shell', 'BP', 'Total']],
    ['totals', 'id,n,m\na,0.33,x\nb,0.33,y\nSum,0.7,\n', ['a', 'b', 'Sum']],
  ])('is overridden by the option that its refusal names: %s (%#)', async (guess, input, groups, options) => {
    const allow = GUESSES.filter((other) => other !== guess);
    const { error } = await read([Buffer.from(input)], { ...options, allow });
    expect(error?.message).toContain(`give --allow ${guess}.`);
    await expectGroups(input, groups, [], { ...options, allow: [guess] });
  });

  it.each<[string, string, Options]>([
    ['id,n\na,1\nid,none\n', '--header-line 1', { headerLine: 1 }],
    ['id,2023\nnorth,5\nid,2024\n', '--header-line 1', { headerLine: 1 }],
    ['id;4711\nid;2024\nacc-1;5\nacc-2;6\n', '--header-line 2', { headerLine: 2 }],
    ['{draft}\nid,n\na,1\nb,2\n', '--format csv', { format: 'csv' }],
    ['[]\t\nx\nid,n\na,1\nb,2\n', '--format csv', { format: 'csv' }],
  ])('of the header or the format names its option: %j', async (input, flag, options) => {
    expect((await read([Buffer.from(input)])).error?.message).toContain(flag);
    expect((await read([Buffer.from(input)], options)).records).toHaveLength(2);
  });
});

describe('an encoding with several bytes for a character', () => {
  it.each([
    ['euc-kr', '\x8c\x63\xb9\xe6\x81\x41\xc6\x52\xa2\xe6', '똠방갂힣€'],
    ['CP949', '\x8c\x63', '똠'],
    ['big5-hkscs', '\x9d\xef\x87\x45\x88\x62\xa4\x40', '嘅\u{27267}\xca\u0304一'],
  ])('is read whole: %s (%#)', (encoding, bytes, group) =>
    expectGroups(raw(`id\n${bytes}\n`), [group], [], { encoding }),
  );

  it('keeps a character that a chunk cuts in a long line', async () => {
    const bytes = raw(`id,n\na,${'\x8c\x63'.repeat(50_000)}\n`);
    const { records } = await read([bytes.subarray(0, 70_000), bytes.subarray(70_000)], {
      encoding: 'euc-kr',
    });
    expect(records).toEqual([[2, 'a', JSON.stringify({ id: 'a', n: '똠'.repeat(50_000) })]]);
  });

  it.each([
    ['euc-kr', '\x8c\n', 'line 2 is not euc-kr'],
    ['euc-kr', '\x8c', 'line 2 is not euc-kr'],
    ['euc-kr', '\xc7\x41\n', 'line 2 is not euc-kr'],
    ['big5-hkscs', '\x81\x40\n', 'line 2 is not big5'],
  ])('refuses other bytes: %s (%#)', async (encoding, bytes, text) => {
    expect((await read([raw(`id\n${bytes}`)], { encoding })).error?.message).toContain(text);
  });
});

describe('a stream', () => {
  it.each([
    ['a text', '{"id":"', 'x', 'more than 4194304 bytes'],
    ['spaces', '', ' ', 'more than 4194304 bytes'],
    ['spaces in an array', `[${A}`, ' ', 'more than 4194304 bytes'],
    ['a row', 'id,n\na,', 'x', 'more than 4194304 bytes'],
    ['a quoted cell', 'id,n\na,"', 'b,1\n', 'more than 4194304 bytes'],
    ['brackets', '', '[', 'more than 1000 levels'],
    ['rows without a header', '', 'a,1\n', 'first 100 lines'],
  ])('is refused at its limit if it has no end: %s', async (_, start, filler, text) => {
    const chunk = Buffer.alloc(256 * 1024, filler);
    let bytes = 0;
    function* endless(): Generator<Buffer> {
      yield Buffer.from(start);
      for (; ; bytes += chunk.length) yield chunk;
    }
    expect((await read(endless())).error?.message).toContain(text);
    expect(bytes).toBeLessThanOrEqual(RECORD_BYTES_MAX);
  });

  it('can have a record of exactly the limits', async () => {
    const long = (bytes: number) => [Buffer.from(`${'{"id":"a","x":"'.padEnd(bytes - 2, 'x')}"}\n`)];
    expect((await read(long(RECORD_BYTES_MAX))).records).toHaveLength(1);
    expect((await read(long(RECORD_BYTES_MAX + 1))).error?.message).toContain('the limit');
    const deep = (depth: number) => [Buffer.from(`{"id":"a","x":${'['.repeat(depth)}${']'.repeat(depth)}}`)];
    expect((await read(deep(999))).records).toHaveLength(1);
    expect((await read(deep(1000))).error?.message).toContain('the limit');
  });

  it.each([
    ['JSON lines', `${A}\n`, `${B}\n`],
    ['an array', `[${A}`, `,${B}`],
    ['CSV', 'id,n\nä,1\n', 'b,"2"\n'],
  ])('gives each record of %s before more input comes', async (_, first, second) => {
    const input = new PassThrough();
    const batches = recordsOf(input, { groupField: 'id' });
    input.write(first);
    expect((await batches.next()).value).toMatchObject([{ group: 'ä' }]);
    input.write(second);
    expect((await batches.next()).value).toMatchObject([{ group: 'b' }]);
    await batches.return();
  });
});

describe('Input', () => {
  it('reads a file twice, and says how far it is', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'seriatim-input-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'table.json');
    writeFileSync(file, gzipSync('id\tn\na\t1\n'));
    const input = new Input({ file, groupField: 'id', separator: 'tab' });
    expect([input.isRepeatable, input.fraction()]).toEqual([true, 0]);
    const groups: string[] = [];
    for (const batches of [input.batches(), input.batches()]) {
      for await (const batch of batches) groups.push(...batch.map(({ group }) => group));
    }
    expect([groups, input.fraction()]).toEqual([['a', 'a'], 1]);
    expect(() => new Input({ file: folder, groupField: 'id' })).toThrow('is a folder');
    await expect(new Input({ file: `${file}x`, groupField: 'id' }).batches().next()).rejects.toThrow(
      'ENOENT',
    );
  });

  it('does not know the size of standard input', () => {
    const input = new Input({ file: '-', groupField: 'id' });
    expect([input.isRepeatable, input.fraction()]).toEqual([false, null]);
  });

  it.each<Options>([{ encoding: 'ansi' }, { separator: ';;' }, { separator: ';', format: 'json' }])(
    'refuses the options %j',
    (options) => {
      expect(() => new Input({ file: '-', groupField: 'id', ...options })).toThrow(UsageError);
    },
  );
});
