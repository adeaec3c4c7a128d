/** A typed value stays what it was, or the client warns. */
import { Postpone, type StandardSchema } from '@seriatim/client';
import { TestBroker } from '@seriatim/testing';
import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { fitting, readValue, writeValue } from '../../../packages/client/src/typed/json-value.ts';
import { ValueWarnings } from '../../../packages/client/src/typed/value-warnings.ts';
import { afterStep, asynchronous, watchWarnings } from '../../support/typed-state.ts';

const ID = '1234567890123456789';
const SEEDED = { seed: 1, numRuns: 300 };
const n = z.number();

let warnings: () => string[];
beforeEach(() => {
  warnings = watchWarnings();
});
afterEach(() => vi.restoreAllMocks());

async function roundedFields(json: string, schema: StandardSchema = z.any()): Promise<string[]> {
  vi.clearAllMocks();
  fitting(await readValue(schema, json, new ValueWarnings('it')), 'it');
  return warnings().map((text) => /field "(.*?)"/.exec(text)?.[1] ?? '');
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

describe('reading', () => {
  it('warns exactly if a number gets another value', () =>
    fc.assert(
      fc.asyncProperty(numberText, fc.string(), async (number, text) => {
        const isExact = Number.isFinite(Number(number)) && scaled(`${Number(number)}`) === scaled(number);
        const json = `{"text":${JSON.stringify(`${text} ${ID},${text}`)},"list":[${number}, ${number}]}`;
        expect(await roundedFields(json)).toEqual(isExact ? [] : ['list.*']);
        expect(await roundedFields(number)).toEqual(isExact ? [] : ['']);
      }),
      {
        ...SEEDED,
        examples: ['9007199254740993', '99999999999999.99', '1.0E21', '0e999', '1e-999'].map(
          (one): [string, string] => [one, '\\'],
        ),
      },
    ));

  it.each<[string, StandardSchema, string[]]>([
    ['strips it', z.array(z.object({ n })), []],
    ['makes a BigInt of it', z.array(z.object({ id: z.coerce.bigint() })), ['*.id']],
    ['renames it', z.array(z.object({ id: n }).transform(({ id }) => ({ key: `${id}` }))), ['*.id']],
    ['is asynchronous', asynchronous(z.any()), ['*.id']],
  ])('warns only of a number that reaches the program, if the schema %s', async (_what, schema, fields) => {
    expect(await roundedFields(`[{"n":1,"id":${ID}}]`, schema)).toEqual(fields);
  });

  it('takes any depth, length and number of fields', async () => {
    expect(await roundedFields(`${'['.repeat(20_000)}${ID}${']'.repeat(20_000)}`)).toHaveLength(1);
    expect(await roundedFields(`{"ann@example.com":1.${'0'.repeat(500_000)}1}`)).toEqual(['*']);
    expect(await roundedFields(`{${Array.from({ length: 99 }, (_, at) => `"k${at}":${ID}`)}}`)).toHaveLength(
      8,
    );
  });
});

describe('writing', () => {
  it('gives the bytes of JSON.stringify, which read back without a warning', () =>
    fc.assert(
      fc.asyncProperty(
        fc.jsonValue({ maxDepth: 2, stringUnit: fc.constantFrom(...'1.e:,"\\\né😀\ud800') }),
        async (value) => {
          const json = fitting(writeValue(value, new ValueWarnings('it')), 'it');
          expect(json).toBe(JSON.stringify(value));
          expect(await roundedFields(json)).toEqual([]);
        },
      ),
      SEEDED,
    ));

  class Point {
    readonly x = 1;
  }
  class Money extends Point {
    readonly #cents = 5;
    get cents(): number {
      return this.#cents;
    }
  }

  it.each([
    ['undefined in an array', [undefined, undefined]],
    ['a function in an array', [() => {}]],
    ['a symbol', Symbol('a')],
    ['a typed array', new Float32Array(2)],
    ['an instance of a class', new (class extends Money {})()],
    ['an integer beyond 2^53', 2 ** 60],
  ])('warns once of %s', (what, value) => {
    const both = [{ value }, { value }];
    expect(writeValue(both, new ValueWarnings('it'))).toEqual({ value: JSON.stringify(both) });
    expect(warnings()).toEqual([expect.stringContaining(`of it is ${what}`)]);
  });

  it('does not warn of ordinary values', () => {
    writeValue(
      [new Point(), new Date(0), { none: undefined }, Object(5), 1e21, 2 ** 53 - 1],
      new ValueWarnings('it'),
    );
    expect(warnings()).toEqual([]);
  });
});

describe('a state', () => {
  it('keeps the digits of each untouched or unknown number', () => {
    const schema = z.object({ n, known: z.any(), list: z.array(z.object({ id: z.any() })) });
    return fc.assert(
      fc.asyncProperty(numberText, numberText, async (a, b) => {
        const rest = `"known":[${a},{"b":${b}}],"list":[{"id":${a},"x":${b}},{"id":${b}}],"x":${a}}`;
        const json = await afterStep(schema, `{"n":1,${rest}`, (state) =>
          state.set({ ...structuredClone(state.read() as object), n: 2 }),
        );
        expect(json).toBe(`{"n":2,${rest}`);
      }),
      SEEDED,
    );
  });

  it('warns if a changed copy of an element loses digits', async () => {
    await afterStep(z.any(), `[{"n":1,"account":${ID}}]`, (state) =>
      state.set((state.read() as object[]).map((one) => ({ ...one, n: 2 }))),
    );
    expect(warnings()).toEqual([expect.stringMatching(/^SERIATIM_STATE_FIELD_LOST .*"account"/)]);
  });
});

it('each way to read or write a value warns, once for a cluster', async () => {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const topic = (name = 't') => cluster.topic(name, { schema: z.any() });
  const exact = (field: string) => `{"${field}":${ID}}`;
  const unsafe = Number(ID);
  for (const name of ['t', 'out']) await topic(name).create({ partitions: 1 });
  await topic().createSubscription('s', { steps: true, emitsTo: ['out'] });
  await topic('out').createSubscription('s');

  const untyped = cluster.consumer({ topic: 't', subscription: 's', steps: true });
  void untyped.run(({ group }, step) => {
    step.set(exact(group));
    step.reply(exact('answer'));
  });
  for (const group of ['one', 'own', 'listed']) await topic().call('s', { group, value: { sent: unsafe } });
  await untyped.close();
  await topic().state('s', 'one');
  await cluster.producer().send('t', { group: 'own', value: exact('stepped') });
  void topic()
    .consumer({ subscription: 's', steps: true })
    .run(({ group }, step) => {
      step.emit(topic('out'), { group, value: { emitted: unsafe } });
      step.setTimer('a', { after: '1h', value: { timer: unsafe } });
      step.reply({ replied: unsafe });
    });
  await broker.drain();
  for await (const _ of topic().states('s'));
  await cluster.producer().send('out', { group: 'g', value: exact('read') });
  for (const message of await broker.messages('out')) await topic('out').parse(message);
  await cluster.producer().send('out', { group: 'g', value: exact('consumed') });
  void topic('out')
    .consumer({ subscription: 's' })
    .run(() => {});
  await broker.drain();

  const pattern = /^SERIATIM_NUMBER_ROUNDED the field "(\w+)" of a (\w+) of topic (\w+) .*/;
  expect(warnings().map((text) => text.replace(pattern, '$1 $2 $3'))).toEqual([
    'sent message t',
    'answer reply t',
    'one state t',
    'own state t',
    'stepped message t',
    'emitted message out',
    'timer message t',
    'replied reply t',
    'listed state t',
    'read message out',
    'consumed message out',
  ]);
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
