/** A typed value stays what it was, or it fails with the field's path. */
import { Postpone, type StandardSchema } from '@seriatim/client';
import { TestBroker } from '@seriatim/testing';
import { type } from 'arktype';
import fc from 'fast-check';
import * as v from 'valibot';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import {
  describeIssues,
  fieldOf,
  fitting,
  parseValue,
  readValue,
  validateValue,
  writeValue,
} from '../../../packages/client/src/typed/json-value.ts';
import { afterStep, asynchronous } from '../../support/typed-state.ts';

const ID = '1234567890123456789';
/** JavaScript prints the nearest double with these digits, but its value ends in 768. */
const PRINTED = '1234567890123456800';
const DECIMAL = '0.12345678901234567890123';
const FINE = '"2026-03-01T10:00:00.123456Z"';
const TIME = '"2026-03-01T10:00:00.123Z"';
const EPOCH = '"1970-01-01T00:00:00Z"';
const SEEDED = { seed: 1, numRuns: 300 };

const n = z.number();
const date = z.coerce.date();
const Int64 = z.union([z.bigint(), z.int(), z.string().regex(/^-?\d+$/)]).transform(BigInt);
const Instant = z.union([z.date(), z.iso.datetime({ offset: true })]).transform((at) => new Date(at));
const renamed = (field: z.ZodType) => z.object({ a: field }).transform(({ a }) => ({ b: a }));

const read = async (schema: StandardSchema, json: string): Promise<unknown> =>
  fitting(await readValue(schema, json), 'it');

class Decimal {
  readonly #digits: string;
  constructor(digits: unknown) {
    this.#digits = `${digits}`;
  }
  toString(): string {
    return this.#digits;
  }
}

const digits = fc.integer({ min: 1, max: 22 }).chain((count) => fc.bigInt(0n, 10n ** BigInt(count)));
const numberText = fc
  .tuple(
    fc.constantFrom('', '-'),
    digits,
    fc.oneof(
      fc.constantFrom('', '.0', '.500'),
      digits.map((one) => `.${one}`),
    ),
    fc.oneof(
      fc.constantFrom('', 'E+7'),
      fc.integer({ min: -350, max: 350 }).map((one) => `e${one}`),
    ),
  )
  .map((parts) => parts.join(''));

/** The exact value, times 10^999. */
function scaled(number: string): bigint {
  const [mantissa = '', exponent = 0] = number.split(/e/i);
  const [whole, fraction = ''] = mantissa.split('.');
  return BigInt(whole + fraction) * 10n ** BigInt(999 + Number(exponent) - fraction.length);
}

describe.each([
  ['synchronous', (schema: StandardSchema) => schema],
  ['asynchronous', asynchronous],
])('a %s schema', (_kind, wrap) => {
  it.each<[string, StandardSchema, string, unknown]>([
    ['an id as a string', z.object({ a: z.string() }), `{"a":-${ID}}`, { a: `-${ID}` }],
    ['an id as a bigint', z.coerce.bigint(), ID, BigInt(ID)],
    [
      'an id that a double prints',
      z.tuple([Int64, z.coerce.bigint(), z.string()]),
      `[${PRINTED},${PRINTED},${PRINTED}]`,
      [BigInt(PRINTED), BigInt(PRINTED), PRINTED],
    ],
    ['a round id', z.coerce.bigint(), '1234567890123450000', 1234567890123450000n],
    ['each form of a 64-bit integer', z.array(Int64), `[5,"${ID}",${ID}]`, [5n, BigInt(ID), BigInt(ID)]],
    [
      'an id without a type',
      z.looseObject({}),
      `{"a":[${ID},1000000000000000000]}`,
      { a: [BigInt(ID), 1e18] },
    ],
    [
      'decimals',
      z.array(z.union([z.string(), n])),
      `[${DECIMAL},1e999,0.10000000000000001,1.50]`,
      [DECIMAL, '1e999', '0.10000000000000001', 1.5],
    ],
    ['large doubles', z.array(n), `[1000000000000000000,1e18,${PRINTED}]`, [1e18, 1e18, Number(PRINTED)]],
    [
      'doubles from C and Java',
      z.array(n),
      '[0.10000000000000001,4.9E-324,1.15292150460684698E18]',
      [0.1, 5e-324, 2 ** 60],
    ],
    ['a double from C without a type', z.any(), '[0.10000000000000001]', [0.1]],
    [
      'an id next to such a double',
      z.object({ a: z.string(), b: z.coerce.number() }),
      `{"a":${ID},"b":0.10000000000000001}`,
      { a: ID, b: 0.1 },
    ],
    [
      'a renamed id',
      renamed(z.string().transform((id) => `no-${id}`)),
      `{"a":${ID},"x":${DECIMAL}}`,
      { b: `no-${ID}` },
    ],
    ['sorted ids', z.array(Int64).transform((ids) => ids.reverse()), `[${ID},1]`, [1n, BigInt(ID)]],
    [
      'a decimal in a class',
      z.string().transform((text) => new Decimal(text)),
      DECIMAL,
      expect.toSatisfy((one) => `${one}` === DECIMAL),
    ],
    ['an id in a union', z.union([z.object({ a: z.string() }), z.null()]), `{"a":${ID}}`, { a: ID }],
    ['an id after the schema threw', z.preprocess((id: string) => id.trim(), z.string()), ID, ID],
    ['digits in strings', z.any(), `{"a ${ID}":"\\" ${ID},"}`, { [`a ${ID}`]: `" ${ID},` }],
    [
      'past dropped fields',
      z.array(z.object({ n })),
      `[{"n":1,"a":${ID},"b":[1e999],"c":${FINE}}]`,
      [{ n: 1 }],
    ],
    [
      'past a dropped field, with a generated default',
      z.object({ key: z.string().default(() => crypto.randomUUID()) }),
      `{"a":${ID}}`,
      { key: expect.any(String) },
    ],
    [
      'with valibot',
      v.object({ a: v.string(), b: v.bigint(), c: v.number() }),
      `{"a":${DECIMAL},"b":${ID},"c":${PRINTED},"x":${ID}}`,
      { a: DECIMAL, b: BigInt(ID), c: Number(PRINTED) },
    ],
    [
      'with arktype',
      type({ a: 'string', b: 'bigint', c: 'string.trim' }),
      `{"a":${ID},"b":${ID},"c":${DECIMAL},"x":${ID}}`,
      { a: ID, b: BigInt(ID), c: DECIMAL, x: BigInt(ID) },
    ],
    ['a time with zeros', date, '"2026-03-01T10:00:00.123000Z"', new Date(JSON.parse(TIME))],
    [
      'a fine time as a text',
      z.object({ a: z.string(), b: date }),
      `{"a":${FINE},"b":${TIME},"x":${FINE}}`,
      { a: JSON.parse(FINE), b: new Date(JSON.parse(TIME)) },
    ],
    ['null next to 1970', z.array(date.nullable()), `[null,${EPOCH}]`, [null, new Date(0)]],
    ['a default of 1970', z.object({ a: date.default(new Date(0)) }), '{"x":null}', { a: new Date(0) }],
  ])('reads %s', async (_what, schema, json, expected) => {
    expect(await read(wrap(schema), json)).toEqual(expected);
  });

  const number = "a JavaScript number can't hold its digits; declare";
  const time = "a Date can't hold its digits";
  const none = 'the schema turns null into a Date of 1970';
  it.each<[string, StandardSchema, string, string]>([
    ['an id as a number', z.array(z.object({ a: n })), `[{"a":1},{"a":${ID},"x":${ID}}]`, `1.a: ${number}`],
    ['the first unsafe integer', n, '9007199254740993', number],
    ['a coerced id', z.object({ a: z.coerce.number() }), `{"x":${ID},"a":${ID}}`, `a: ${number}`],
    [
      'an id that a transform rounds',
      z.object({ a: z.coerce.number().transform(BigInt), b: z.string() }),
      `{"a":${ID},"b":"${ID}"}`,
      `a: ${number}`,
    ],
    ['a bigint from a double', n.transform(BigInt), PRINTED, number],
    [
      'a renamed, rounded id',
      renamed(z.coerce.number().transform((id) => id / 100)),
      `{"a":${ID}}`,
      `a: ${number}`,
    ],
    [
      'a rounded id in a class',
      renamed(z.coerce.number().transform((id) => new Decimal(id))),
      `{"a":${ID}}`,
      `a: ${number}`,
    ],
    ['a fallback for an id', renamed(n.catch(0)), `{"a":${ID}}`, `a: ${number}`],
    ['another branch for an id', z.union([z.object({ a: n }), z.object({})]), `{"a":${ID}}`, `a: ${number}`],
    ['an id in a union', z.union([z.object({ a: n }), z.null()]), `{"a":${ID}}`, `a: ${number}`],
    ['an amount with cents', z.array(n), '[900000000000000.13]', `0: ${number}`],
    ['a number that becomes infinite', z.any(), '{"a":-1e999}', `a: ${number}`],
    ['a number that becomes 0', z.object({ a: n }), '{"a":1e-999}', `a: ${number}`],
    [
      'a decimal without a type',
      z.looseObject({ a: z.string() }),
      `{"a":${DECIMAL},"x":${DECIMAL}}`,
      `x: ${number}`,
    ],
    ['an unknown id in a strict object', z.strictObject({}), `{"a":${ID}}`, 'Unrecognized key'],
    [
      'another field for its own reason',
      z.object({ a: z.string(), b: n }),
      `{"a":${ID}}`,
      'b: Invalid input',
    ],
    [
      'an id with valibot',
      v.object({ a: v.pipe(v.string(), v.transform(Number)) }),
      `{"a":${ID}}`,
      `a: ${number}`,
    ],
    ['an id with arktype', type({ a: 'number' }), `{"a":${ID}}`, `a: ${number}`],
    [
      'a decimal that arktype passes on',
      type({ a: 'string.trim' }),
      `{"a":"","x":${DECIMAL}}`,
      `x: ${number}`,
    ],
    ['a fine time', z.object({ a: Instant }), `{"a":${FINE}}`, `a: ${time}`],
    ['a renamed fine time', renamed(date), `{"a":${FINE}}`, `a: ${time}`],
    ['a fine time with arktype', type({ a: 'string.date.parse' }), `{"a":${FINE}}`, `a: ${time}`],
    [
      'null as a date',
      z.object({ a: z.array(date), b: z.null() }),
      `{"a":[${EPOCH},null],"b":null}`,
      `a.1: ${none}`,
    ],
    ['null as a date, next to a nullable one', z.tuple([date.nullable(), date]), '[null,null]', `1: ${none}`],
    ['a renamed null', renamed(date), '{"a":null}', `a: ${none}`],
    ['null as a date, next to an id', z.object({ a: Int64, b: date }), `{"a":${ID},"b":null}`, `b: ${none}`],
    ['a missing date', z.object({ a: date }), '{}', 'a: Invalid input'],
  ])('refuses %s', async (_what, schema, json, text) => {
    const { issues = [] } = await readValue(wrap(schema), json);
    expect(issues).toHaveLength(1);
    expect(describeIssues(issues)).toContain(`schema: ${text}`);
  });

  it('passes its error on', async () => {
    const error = new Error('the database is down');
    const schema = { '~standard': { version: 1, validate: vi.fn().mockThrow(error) } } as const;
    await expect(read(wrap(schema), ID)).rejects.toBe(error);
  });
});

describe('reading', () => {
  it('gives the exact value of each number, or names its field', () =>
    fc.assert(
      fc.asyncProperty(numberText, fc.string(), async (number, text) => {
        const json = `{"text":${JSON.stringify(`${text} ${ID},${text}`)},"list":[${number}]}`;
        const isKept = Number.isFinite(Number(number)) && scaled(`${Number(number)}`) === scaled(number);
        const decimal = z.union([z.string(), n]);
        for (const element of [decimal, z.any(), n, z.coerce.number()]) {
          const schema = z.object({ text: z.literal(`${text} ${ID},${text}`), list: z.tuple([element]) });
          const result = await readValue(schema, json);
          if (result.issues !== undefined) {
            expect({ isKept, element }).toEqual({
              isKept: false,
              element: expect.not.toSatisfy((one) => one === decimal),
            });
            expect(result.issues.map(({ path }) => path)).toEqual([['list', 0]]);
            continue;
          }
          const [got] = result.value.list;
          const prints =
            element !== decimal && typeof got === 'number' && /e|\.\d{5}/i.test(number)
              ? [16, 17, 18].map((count) => got.toPrecision(count))
              : [];
          expect([`${got}`, ...prints].map(scaled)).toContain(scaled(number));
        }
      }),
      SEEDED,
    ));

  it('runs the schema once for an ordinary value or a bigint, and without a promise', () => {
    const validate = vi.fn(z.object({ a: z.any(), at: date })['~standard'].validate);
    for (const a of ['null', '0.30000000000000004', ID]) {
      const result = readValue({ '~standard': { version: 1, validate } }, `{"a":${a},"at":${TIME}}`);
      expect(result).toHaveProperty('value');
    }
    expect(validate).toHaveBeenCalledTimes(3);
  });

  it('validates one field of a text', () => {
    const parsed = fitting(parseValue(`{"input":{"a":${ID}},"other":1e999}`), 'it');
    expect(validateValue(z.any(), fieldOf(parsed, 'input'))).toEqual({ value: { a: BigInt(ID) } });
    expect(validateValue(z.any(), fieldOf(parsed, 'missing'))).toEqual({ value: undefined });
  });

  it('takes any depth, length, key and number of fields', async () => {
    const nested = (json: string): string => `${'['.repeat(20_000)}${json}${']'.repeat(20_000)}`;
    await expect(read(z.any(), nested(ID))).rejects.toThrow('nest it less');
    expect(await read(z.any(), nested('null'))).toHaveLength(1);
    await expect(read(z.any(), `{"a":1.${'0'.repeat(500_000)}1}`)).rejects.toThrow('a: a JavaScript');
    expect(await read(z.array(z.string()), `["${'\\n'.repeat(500_000)}",${ID}]`)).toHaveLength(2);
    expect(await read(z.array(z.string()), `[${Array(5_000).fill(ID)}]`)).toEqual(Array(5_000).fill(ID));
    expect(Object.entries((await read(z.any(), `{"__proto__":${ID}}`)) as object)).toEqual([
      ['__proto__', BigInt(ID)],
    ]);
  });
});

describe('writing', () => {
  class Point {
    readonly x = 1;
    moved(): number {
      return this.#next();
    }
    #next(): number {
      return this.x + 1;
    }
  }
  class Line extends Point {
    get length(): number {
      return this.x;
    }
  }
  class Account {
    readonly name = 'ann';
    readonly #cents = 5;
    balance(): number {
      return this.#cents;
    }
  }

  it('gives the bytes of JSON.stringify', () =>
    fc.assert(
      fc.property(
        fc.jsonValue({ maxDepth: 2, stringUnit: fc.constantFrom(...'1.e:,"\\\né😀\ud800') }),
        (value) => {
          const { issues, ...written } = writeValue(value);
          if (issues === undefined) expect(written).toEqual({ value: JSON.stringify(value) });
          else expect(JSON.stringify(value)).toMatch(/\d{16}/);
        },
      ),
      SEEDED,
    ));

  it('keeps the bytes of ordinary values', () => {
    const value = [
      new Point(),
      new Date(0),
      { b: undefined, f() {}, a: 'é\ud800' },
      Object(5),
      -0,
      1e18,
      1.700000000123e18,
      1e21,
      2 ** 53 - 1,
    ];
    expect(writeValue(value)).toEqual({
      value:
        '[{"x":1},"1970-01-01T00:00:00.000Z",{"a":"é\\ud800"},5,0,1000000000000000000,1700000000123000000,1e+21,9007199254740991]',
    });
  });

  it('writes a bigint as its digits', () => {
    expect(writeValue({ a: [-BigInt(ID), 0n], b: ID })).toEqual({ value: `{"a":[-${ID},0],"b":"${ID}"}` });
    expect(writeValue(BigInt(ID))).toEqual({ value: ID });
  });

  it.each([
    ['undefined in an array', undefined],
    ['function in an array', () => {}],
    ['symbol', Symbol('a')],
    ['Float32Array', new Float32Array(2)],
    ['Map', new Map()],
    ['NaN', Number.NaN],
    ['invalid Date', new Date(Number.NaN)],
    ['getters', new (class extends Line {})()],
    ['private fields', new Account()],
    ['beyond 2^53', Number(ID)],
  ])('refuses with the path and a remedy: %s', (what, part) => {
    const { issues = [] } = writeValue({ first: { a: 1 }, outer: { toJSON: () => ({ list: [1, part] }) } });
    expect(describeIssues(issues)).toMatch(/schema: outer\.list\.1: .*; (use|give) /);
    expect(issues[0]?.message).toContain(what);
  });
});

it('a state keeps the digits of each untouched or unknown number', () => {
  const decimal = z.union([z.string(), n]);
  const schema = z.object({ n, known: z.array(decimal), list: z.array(z.object({ id: decimal })) });
  return fc.assert(
    fc.asyncProperty(numberText, numberText, async (a, b) => {
      const rest = `"known":[${a},${b}],"list":[{"id":${a},"x":${b}},{"id":${b}}],"x":${a}}`;
      const json = await afterStep(schema, `{"n":1,${rest}`, (state) =>
        state.set({ ...structuredClone(state.read() as object), n: 2 }),
      );
      expect(json).toBe(`{"n":2,${rest}`);
    }),
    SEEDED,
  );
});

it('a step passes an id and a time on to a message, a timer, a state and a reply', async () => {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const schema = z.object({ id: Int64, at: Instant });
  const [topic, out] = [broker.cluster.topic('t', { schema }), broker.cluster.topic('out', { schema })];
  for (const one of [topic, out]) await one.create({ partitions: 1 });
  await topic.createSubscription('s', { steps: true, emitsTo: ['out'] });
  void topic
    .consumer({ subscription: 's', state: schema, reply: schema })
    .run(({ group, value, timer }, step) => {
      if (timer) return step.emit(out, { group, value: step.state ?? { id: 0, at: new Date() } });
      step.set(value);
      step.emit(out, { group, value });
      step.setTimer('a', { after: '1s', value });
      step.reply(value);
    });
  const value = { id: BigInt(ID), at: new Date(JSON.parse(TIME)) };
  expect(await topic.call('s', { group: 'g', value }, { schema })).toEqual(value);
  await broker.advance('2s');
  const json = `{"id":${ID},"at":${TIME}}`;
  expect((await broker.messages('out')).map((message) => `${message.value}`)).toEqual([json, json]);
  expect(await topic.state('s', 'g', schema)).toEqual(value);

  const rounding = z.object({ id: n });
  const refusal = { code: 'INVALID_MESSAGE', message: expect.stringContaining('id: a JavaScript number') };
  await expect(topic.state('s', 'g', rounding)).rejects.toMatchObject(refusal);
  await expect(topic.states('s', { schema: rounding }).next()).rejects.toMatchObject(refusal);
  await expect(topic.call('s', { group: 'g', value }, { schema: rounding })).rejects.toMatchObject(refusal);
  await expect(broker.cluster.topic('out', { schema: rounding }).read().next()).rejects.toMatchObject(
    refusal,
  );
  await expect(topic.producer().send({ group: 'g', value: { id: null, at: null } as never })).rejects.toThrow(
    /id: .*at: /,
  );
});

it('a typed step can postpone its whole task, and share the value of a timer', async () => {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const topic = broker.cluster.topic('t', { schema: asynchronous(n) });
  await topic.create({ partitions: 1 });
  for (const name of ['own', 'other']) await topic.createSubscription(name, { steps: true });
  await topic.producer().send([1, 2].map((value) => ({ group: 'g', value })));
  const sizes: number[] = [];
  const seen: unknown[] = [];
  void topic.consumer({ subscription: 'other', steps: true }).run(({ value }) => seen.push(value));
  void topic.consumer({ subscription: 'own', steps: true }).run(
    (task, step) => {
      if (sizes.push(task.length) === 1) throw new Postpone('30s', 'not yet');
      if (!task[0].timer) step.setTimer('a', { after: '1s', value: 3, shared: true });
    },
    { messagesPerTask: 10 },
  );
  await broker.advance('20s');
  expect(sizes).toEqual([2]);
  await broker.advance('20s');
  expect({ sizes, seen }).toEqual({ sizes: [2, 2, 1], seen: [1, 2, 3] });
});
