/** The merge as Go, Python and Java use it: on texts alone. */
import { Buffer } from 'node:buffer';
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../test/support/random.mjs';
import { mergeStates } from '../src/state-merges.ts';

// biome-ignore lint/suspicious/noExplicitAny: each case has another type of state
type State = any;
/** A client's type: what it writes for a text. */
type Type = (json: string) => string;

/** Knows all fields whose names don't begin with x. */
const older: Type = (json) =>
  JSON.stringify(JSON.parse(json, (key, value) => (key[0] === 'x' ? undefined : value)));

function call(stored: string, read: string, state: string, verdicts: boolean[] = []) {
  const merge = { stored: Buffer.from(stored), read: Buffer.from(read), state: Buffer.from(state), verdicts };
  const [result] = mergeStates({ merges: [merge] }).results;
  return { ...result, state: `${result?.state}` };
}

/** A client's loop. */
function step(stored: string, change: (state: State) => unknown, type: Type = older): string {
  const read = type(stored);
  const state = JSON.parse(read);
  change(state);
  const own = JSON.stringify(state);
  for (const verdicts: boolean[] = []; ; ) {
    const result = call(stored, read, own, verdicts);
    if (result.problem) throw new Error(result.problem);
    verdicts.push(type(result.state) === type(own));
    if (result.last && verdicts.at(-1)) return result.state;
  }
}

const after = (stored: unknown, change: (state: State) => unknown, type?: Type): State =>
  JSON.parse(step(JSON.stringify(stored), change, type));

/** The change must have the same effect as it has for a worker that knows all fields. */
function expectKept(stored: unknown, change: (state: State) => unknown): void {
  const expected = JSON.parse(JSON.stringify(stored));
  change(expected);
  expect(after(stored, change)).toEqual(expected);
}

describe('a list without ids', () => {
  const lines = [
    { sku: 'A', n: 1, x: 1 },
    { sku: 'B', n: 2, x: 2 },
    { sku: 'A', n: 7, x: 3 },
    { sku: 'C', n: 9, x: 4 },
  ];
  const fresh = { sku: 'D', n: 40 };

  it.each<[string, (list: State) => unknown]>([
    ['appends', (list) => list.push(fresh)],
    ['appends an equal line', (list) => list.push({ sku: 'C', n: 9 })],
    ['inserts', (list) => list.splice(1, 0, fresh)],
    ['removes', (list) => list.splice(1, 1)],
    ['changes a number', (list) => list[2].n++],
    ['changes a text', (list) => Object.assign(list[1], { sku: 'Z' })],
    ['makes two lines equal', (list) => Object.assign(list[0], { n: 7 })],
    ['changes each line', (list) => list.map((line: State) => line.n++)],
    ['swaps two numbers', (list) => [Object.assign(list[0], { n: 2 }), Object.assign(list[1], { n: 1 })]],
    ['changes and appends', (list) => [list[3].n++, list.push(fresh)]],
    ['changes and removes', (list) => [list.shift(), list[0].n++]],
    ['changes and inserts', (list) => [list[1].n++, list.splice(1, 0, fresh)]],
    ['shifts and appends', (list) => [list.shift(), list.push(fresh)]],
    [
      'removes, and appends a line with the same number',
      (list) => [list.splice(1, 1), list.push({ sku: 'D', n: 2 })],
    ],
    [
      'gives each line an id',
      (list) => list.map((line: State, at: number) => Object.assign(line, { id: at + 1 })),
    ],
    ['reorders', (list) => list.reverse()],
    ['reorders and appends', (list) => [list.reverse(), list.push(fresh)]],
  ])('keeps the field of each line if the step %s', (_what, change) => expectKept(lines, change));

  it.each<[string, unknown, (list: State) => unknown]>([
    ['reorders and changes', lines, (list) => [list.reverse(), list[0].n++]],
    ['moves a changed line to the end', lines, (list) => list.push({ ...list.splice(1, 1)[0], n: 50 })],
    ['puts another line in place of the last', lines, (list) => [list.pop(), list.push({ sku: 'D', n: 9 })]],
    [
      'might have counted up or shifted',
      [1, 2, 3, 4].map((n) => ({ n, paid: false, x: n })),
      (list) => list.map((line: State) => line.n++),
    ],
    [
      'removes and renumbers',
      [1, 2, 3].map((n) => ({ n, product: 11 * n, x: n })),
      (list) => [list.shift(), list.map((line: State) => line.n--)],
    ],
    ['removes one of two equal lines', [1, 2].map((x) => ({ n: 0, x })), (list) => list.pop()],
  ])('fails with the path if the step %s', (_what, stored, change) => {
    expect(() => after(stored, change)).toThrow(/the stored field \[\d\]\.x would be lost/);
  });

  it('keeps the field of a line whose numbers all change', () => {
    expectKept(
      [1, 3].map((n) => ({ n, total: 5 * n, x: n })),
      ([line]) => Object.assign(line, { n: 2, total: 10 }),
    );
  });

  it('keeps the field of a record whose id was 0', () => {
    expectKept({ a: { id: 0, x: 1 }, b: [{ id: 0, n: 1, x: 2 }] }, ({ a, b }) => [a.id++, b[0].id++]);
  });

  it('never fails if the type knows all fields of its lines', () => {
    expectKept({ x: 1, lines: [{ n: 1 }, { n: 2 }] }, ({ lines }) => [lines.reverse(), lines[0].n++]);
  });
});

describe('a record that moves', () => {
  it.each<[string, unknown, (state: State) => unknown]>([
    ['by its id', { a: [{ id: 1, n: 1, x: 7 }], b: [] }, ({ a, b }) => b.push({ ...a.pop(), n: 2 })],
    [
      'by the ID of Go',
      { a: { ID: 1, x: 7 }, b: { ID: 2, x: 8 } },
      (state) => Object.assign(state, { a: state.b, b: state.a }),
    ],
    ['unchanged', { a: [{ n: 1, x: 7 }], b: [] }, ({ a, b }) => b.push(a.pop())],
    ['to a field', { a: { n: 1, x: 7 }, b: null }, (state) => Object.assign(state, { a: null, b: state.a })],
    [
      'into a new object',
      { a: [{ n: 1, x: 7 }] },
      (state) => Object.assign(state, { b: { c: state.a.pop() } }),
    ],
  ])('keeps its field: %s', (_how, stored, change) => expectKept(stored, change));

  it.each<[string, unknown, (state: State) => unknown]>([
    ['changed', { a: [{ sku: 'A', n: 1, x: 7 }], b: [] }, ({ a, b }) => b.push({ ...a.pop(), n: 2 })],
    [
      'with a successor',
      { a: { n: 1, x: 7 }, b: [] },
      (state) => [state.b.push(state.a), Object.assign(state, { a: { n: 2 } })],
    ],
    [
      'onto another record',
      { a: { card: 'A', x: 7 }, b: { card: 'B' } },
      (state) => Object.assign(state, { a: null, b: state.a }),
    ],
    [
      'with a new status',
      { a: ['new', 'paid'].map((status) => ({ sku: 'A', status, x: 7 })), b: [] },
      ({ a, b }) => b.push({ ...a.pop(), status: 'done' }),
    ],
    [
      'in a swap',
      { a: { card: 'A', x: 7 }, b: { card: 'B' } },
      (state) => Object.assign(state, { a: state.b, b: state.a }),
    ],
    [
      'changed, beside a twin',
      { a: [1, 2].map((n) => ({ sku: 'A', n, paid: 0, x: n })), b: [] },
      ({ a, b }) => b.push({ ...a.pop(), paid: 1 }),
    ],
    [
      'changed, to another key',
      { a: { ann: { sku: 'A', n: 1, x: 7 } } },
      (state) => Object.assign(state, { a: { bob: { sku: 'A', n: 2 } } }),
    ],
    [
      'to another key',
      { a: { ann: { n: 1, x: 7 } } },
      (state) => Object.assign(state, { a: { bob: { n: 1 } } }),
    ],
  ])('fails without an id: %s', (_how, stored, change) => {
    expect(() => after(stored, change)).toThrow(/the stored field a\S*\.x would be lost/);
  });
});

describe('a type that converts', () => {
  const converting =
    (convert: (state: State) => unknown): Type =>
    (json) =>
      JSON.stringify(convert(JSON.parse(json)));

  it.each([0, 5])('loses only the old field that would undo the step, also if that is %i', (amount) => {
    const type = converting((state) => ({ cents: state.amount ?? state.cents }));
    const touched = after({ a: 1, amount, z: 2 }, () => {}, type);
    expect(after(touched, (state) => state.cents++, type)).toEqual({ a: 1, cents: amount + 1, z: 2 });
  });

  it('keeps a status for which it has a fallback', () => {
    const type = converting(({ n, status }) => ({
      n,
      status: status === 'open' ? status : 'UNKNOWN',
      limit: 0,
    }));
    expect(after({ n: 1, status: 'frozen' }, (state) => state.n++, type)).toEqual({
      n: 2,
      status: 'frozen',
      limit: 0,
    });
  });

  it('stores the next version as the step gives it', () => {
    const type = converting(({ version, cents }) => ({
      version: 2,
      cents: version === 1 ? cents * 100 : cents,
    }));
    expect(after({ version: 1, cents: 5, x: 7 }, () => {}, type)).toEqual({ version: 2, cents: 500, x: 7 });
  });

  it('keeps the fields of an object that it leaves out while that is empty', () => {
    const type = converting(({ inner }) => (inner?.n ? { inner: { n: inner.n } } : {}));
    const result = after({ inner: { x: 7 } }, (state) => Object.assign(state, { inner: { n: 1 } }), type);
    expect(result).toEqual({ inner: { n: 1, x: 7 } });
  });

  it('keeps a name that it spells anew, and the fields under it', () => {
    const type = converting((state) => ({ Owner: { n: (state.owner ?? state.Owner).n } }));
    expect(after({ owner: { n: 1, x: 7 } }, (state) => state.Owner.n++, type)).toEqual({
      owner: { n: 2, x: 7 },
    });
  });

  it('keeps a field whose name only resembles a new one', () => {
    const type = converting(({ userId = 0 }) => ({ userId }));
    expect(after({ userID: 5 }, (state) => state.userId++, type)).toEqual({ userId: 1, userID: 5 });
  });

  it.each([1, 2])('keeps the keys of a map of times as they are (%i)', (n) => {
    const type = converting((map) =>
      Object.fromEntries(Object.keys(map).map((key) => [key.replace('.000', ''), { n: map[key].n }])),
    );
    const [first, second] = ['2024-01-01T00:00:00', '2024-01-02T00:00:00'];
    const stored = { [`${first}.000Z`]: { n: 1, x: 7 }, [`${second}.000Z`]: { n: 5 } };
    const result = after(
      stored,
      (map) => [Object.assign(map[`${first}Z`], { n }), delete map[`${second}Z`]],
      type,
    );
    expect(result).toEqual({ [`${first}.000Z`]: { n, x: 7 } });
  });

  it('moves the fields of an object that it reads under an old name', () => {
    const type = converting((state) => ({ now: { n: (state.old ?? state.now).n } }));
    const touched = after({ old: { n: 1, x: 7 } }, () => {}, type);
    expect(after(touched, (state) => state.now.n++, type)).toEqual({ now: { n: 2, x: 7 } });
  });

  it('fails if it reads each text differently', () => {
    let time = 0;
    const type = converting(({ n }) => ({ n, readAt: time++ }));
    expect(() => after({ n: 1, x: 7 }, (state) => state.n++, type)).toThrow(
      'the stored field x would be lost',
    );
  });
});

it('keeps the exact text of what the step has not changed, in one call', () => {
  const stored =
    ' {"n":1, "big":18446744073709551615,"rate":"1.50","at":"2026-03-01T12:00:00+01:00","x":[1.0,{"\\"":":,]"}]}';
  const read = '{"n":1,"big":18446744073709551615,"rate":1.50,"at":"2026-03-01T11:00:00Z"}';
  expect(call(stored, read, read.replace('1', '2'))).toEqual({
    state: stored.replaceAll(' ', '').replace('1', '2'),
    last: true,
    problem: '',
  });
});

it.each([
  ['a state is not JSON', '{', '{}', '{}'],
  ['a state is not JSON', '{}', '', '{}'],
  ['the new state has 65538 bytes', '{}', '{}', `"${'a'.repeat(65_536)}"`],
])('says that %s', (problem, stored, read, state) => {
  expect(call(stored, read, state, [false]).problem).toContain(problem);
});

it('answers for any text that is cut off', () => {
  const stored = '{"a":[{"b":"c\\"","x":{"d":1}}],"x":"\\\\"}';
  const read = older(stored);
  for (let end = 1; end < read.length; end++) {
    for (const result of [
      call(stored.slice(0, end), read, read),
      call(stored, read.slice(0, end), read.slice(0, end)),
    ])
      expect(result.problem + result.state).not.toBe('');
  }
});

it('refuses a request beyond its limits', () => {
  const of = (bytes: number) => ({
    stored: Buffer.alloc(bytes),
    read: Buffer.alloc(0),
    state: Buffer.alloc(0),
    verdicts: [],
  });
  for (const merges of [Array(257).fill(of(1)), Array(9).fill(of(65_536))])
    expect(() => mergeStates({ merges })).toThrow('the limits are');
});

it('refuses copies of a record whose stored fields would make the state huge', () => {
  const stored = { a: [{ n: 1, x: 'x'.repeat(30_000) }], b: [] };
  expect(() => after(stored, ({ a, b }) => b.push(...Array(2_000).fill(a.pop())))).toThrow(
    'over 65536 bytes',
  );
});

it('merges states of any depth', () => {
  const deep = (leaf: string) => `${'['.repeat(20_000)}${leaf}${']'.repeat(20_000)}`;
  const [stored, read, state] = [`{"a":${deep('1')},"x":7}`, `{"a":${deep('1')}}`, `{"a":${deep('2')}}`];
  expect(call(stored, read, state).state).toBe(`{"a":${deep('2')},"x":7}`);
});

describe.each([1, 2, 3, 4])('with seed %i, an older worker', (seed) => {
  const random = seededRandom(seed);
  const below = (limit: number): number => Math.floor(random() * limit);
  let serial = 0;
  const some = <Item>(make: () => Item): Item[] => Array.from({ length: 1 + below(5) }, make);
  const line = (): State => ({ sku: `sku-${serial++}`, n: below(4), tax: { rate: below(2) } });
  const item = (): State => ({ id: serial++, n: below(2) });
  const newer = (record: State): State => ({ ...record, ...(below(4) > 0 && { x: serial++ }) });
  const account = (): State =>
    newer({
      cents: 0,
      owner: newer({ name: 'Ann', address: newer({ zip: 1 }) }),
      cards: Object.fromEntries(some(() => [`card-${serial++}`, newer({ limit: 0, name: `${serial++}` })])),
      lines: some(() => newer({ ...line(), tax: newer({ rate: 1 }) })),
      open: some(() => newer(item())),
      done: [],
    });

  type Change = (state: State) => unknown;
  const at = (list: State[], place: number): State => list[place % list.length] ?? {};
  /** Each draws its numbers first, because it runs twice. */
  const ORDINARY: (() => Change)[] = [
    () => (state) => state.cents++,
    () => (state) => state.owner.address.zip++,
    (place = below(9)) =>
      (state) =>
        at(Object.values(state.cards), place).limit++,
    (place = below(9)) =>
      (state) =>
        delete state.cards[at(Object.keys(state.cards), place)],
    (name = `${serial++}`) =>
      (state) =>
        Object.assign(state.cards, { [`new-${name}`]: { limit: 0, name } }),
    (fresh = JSON.stringify(line())) =>
      (state) =>
        state.lines.push(JSON.parse(fresh)),
    (place = below(9)) =>
      (state) =>
        at(state.lines, place).n++,
    () => (state) => state.lines.map((one: State) => one.n++),
    (place = below(9)) =>
      (state) =>
        at(state.open, place).n++,
    (fresh = item()) =>
      (state) =>
        state.open.unshift({ ...fresh }),
    () => (state) => state.open.reverse(),
    () => (state) => state.done.push(...state.open.splice(0, 1)),
  ];
  const MOVING: (() => Change)[] = [
    // A line that is appended in place of the last one would count as a change of that one.
    (place = below(3)) =>
      (state) =>
        place < state.lines.length - 1 && state.lines.splice(place, 1),
    (fresh = JSON.stringify(line()), place = below(3)) =>
      (state) =>
        state.lines.splice(place, 0, JSON.parse(fresh)),
    () => (state) => state.lines.reverse(),
    () => (state) => state.lines.push(...state.lines.splice(0, 1)),
  ];
  const oneOf = (changes: (() => Change)[]): Change => at(changes, below(changes.length))();
  const together =
    (changes: Change[]): Change =>
    (state) =>
      changes.map((change) => change(state));

  it('keeps each field, and never fails, while its lines stay in order', () => {
    for (let round = 0; round < 300; round++) expectKept(account(), together(some(() => oneOf(ORDINARY))));
  });

  it('keeps each field with its line, or fails with a path, if it also moves lines', () => {
    let failures = 0;
    for (let round = 0; round < 300; round++) {
      try {
        expectKept(account(), together([oneOf(MOVING), ...some(() => oneOf(ORDINARY))]));
      } catch (error) {
        if (!/^the stored field lines\[\d\]\S+ would be lost/.test((error as Error).message)) throw error;
        failures++;
      }
    }
    expect(failures).toBeLessThan(75);
  });
});
