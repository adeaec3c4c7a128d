/** Typed topics with three schema libraries, against the test broker. */
import { setImmediate as turn } from 'node:timers/promises';
import { OrderedProducer, type StandardSchema, type TypedTopic } from '@seriatim/client';
import { TestBroker } from '@seriatim/testing';
import { type } from 'arktype';
import * as v from 'valibot';
import { describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';

async function setUp<Input, Output>(schema: StandardSchema<Input, Output>) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const orders = broker.cluster.topic('orders', { schema });
  await orders.create();
  await orders.createSubscription('billing');
  const handleAll = async (): Promise<Output[]> => {
    const values: Output[] = [];
    const worker = orders.consumer({ subscription: 'billing' });
    for (const name of ['connected', 'failed', 'parked'] as const) worker.events.on(name, () => {});
    void worker.run(({ value }) => values.push(value));
    await broker.drain();
    await worker.close();
    return values;
  };
  const untyped = new OrderedProducer({ cluster: broker.cluster });
  return { broker, orders, producer: orders.producer(), untyped, handleAll };
}

async function readAll<Output>(topic: Pick<TypedTopic<never, Output>, 'read'>): Promise<Output[]> {
  const values: Output[] = [];
  for await (const { value } of topic.read({ untilEnd: true })) values.push(value);
  return values;
}

type Order = { items: { cents: number }[] };
const libraries: [string, StandardSchema<Order>][] = [
  ['zod', z.object({ items: z.array(z.object({ cents: z.number() })) })],
  ['valibot', v.object({ items: v.array(v.object({ cents: v.number() })) })],
  ['arktype', type({ items: type({ cents: 'number' }).array() })],
];

describe.each(libraries)('with %s', (_name, schema) => {
  const good = { items: [{ cents: 5 }] };
  const bad = { items: [{ cents: '5' }] } as never;

  it('a value reaches consumers and readers', async () => {
    const { orders, producer, handleAll } = await setUp(schema);
    expect(await producer.send({ group: 'a', value: good })).toMatchObject({ sequence: 1 });
    expect([await handleAll(), await readAll(orders)]).toEqual([[good], [good]]);
  });

  it('a call with a wrong value sends nothing, and the group goes on', async () => {
    const { broker, producer } = await setUp(schema);
    await expect(producer.send([good, bad].map((value) => ({ group: 'a', value })))).rejects.toMatchObject({
      code: 'INVALID_MESSAGE',
      outcome: 'not-applied',
      message: expect.stringMatching(/^message 1: the value does not fit the schema: items\.0\.cents: /),
      details: { index: 1 },
    });
    expect(await broker.messages('orders')).toEqual([]);
    expect(await producer.send([{ group: 'a', value: good }])).toMatchObject([{ sequence: 1 }]);
  });

  it('a wrong stored value parks its group with the issues, and stops a reader', async () => {
    const { broker, orders, producer, untyped, handleAll } = await setUp(schema);
    await untyped.send('orders', { group: 'a', value: JSON.stringify(bad) });
    await producer.send(['a', 'b'].map((group) => ({ group, value: good })));
    expect(await handleAll()).toEqual([good]);
    expect(await broker.parked()).toMatchObject([
      {
        group: 'a',
        waiting: 2,
        failures: 1,
        reason: expect.stringMatching(/schema: items\.0\.cents: .*number/),
      },
    ]);
    await expect(readAll(orders)).rejects.toMatchObject({ details: { group: 'a', sequence: 1 } });
  });
});

it('producers send the input of the schema, and handlers get its output', async () => {
  const { producer, handleAll } = await setUp(z.object({ at: z.string().transform((at) => new Date(at)) }));
  await producer.send({ group: 'a', value: { at: '2026-01-01T00:00:00Z' } });
  const values = await handleAll();
  expect(values).toEqual([{ at: new Date('2026-01-01T00:00:00Z') }]);
});

it.each([
  ['a Date, which arrives as a string', z.date(), new Date(), 'received string (values travel as JSON'],
  ['a small bigint, which arrives as a number', z.bigint(), 1n, 'received number (values travel as JSON'],
  ['a Map', z.any(), { inner: new Map([['a', 1]]) }, 'JSON has no Map'],
  ['bytes', z.any(), { inner: Buffer.from('a') }, 'JSON has no Buffer'],
  ['Infinity', z.any(), [Number.POSITIVE_INFINITY], 'JSON has no Infinity'],
  ['undefined', z.undefined(), undefined, 'JSON has no undefined'],
])('refuses a value that would not fit at the consumer: %s', async (_name, schema, value, text) => {
  const { producer } = await setUp<unknown, unknown>(schema);
  await expect(producer.send({ group: 'a', value })).rejects.toThrow(text);
});

it('parks values that are not JSON, all with the same reason', async () => {
  const { broker, untyped, handleAll } = await setUp(z.string());
  await untyped.send('orders', [
    { group: 'a', value: 'paid' },
    { group: 'b', value: Buffer.from([0x22, 0xff, 0x22]) },
  ]);
  expect(await handleAll()).toEqual([]);
  const reasons = (await broker.parked()).map(({ reason }) => reason);
  expect(reasons).toEqual(new Array(2).fill('the value does not fit the schema: it is not JSON'));
});

it('keeps the order of calls if the schema is slower for earlier ones, also at close', async () => {
  const slow = z.number().refine(async (turns) => {
    for (let left = turns; left > 0; left--) await turn();
    return turns !== 20;
  });
  const { orders, producer } = await setUp(slow);
  const sent = Promise.allSettled([30, 10, 20, 0].map((value) => producer.send({ group: 'a', value })));
  await expect(producer.close()).rejects.toMatchObject({ code: 'INVALID_MESSAGE', details: { lost: 2 } });
  expect(await sent).toMatchObject([
    { value: { sequence: 1 } },
    { value: { sequence: 2 } },
    { reason: { code: 'INVALID_MESSAGE' } },
    { reason: { code: 'EARLIER_FAILED' } },
  ]);
  expect(await readAll(orders)).toEqual([30, 10]);
});

it.each([
  ['refuses', z.number().positive(), 'INVALID_MESSAGE'],
  ['throws for', z.number().refine((value) => value > 0 || JSON.parse('{')), 'SyntaxError'],
])('lets no send overtake a value that the schema %s', async (_name, schema, first) => {
  const { orders, producer } = await setUp(schema);
  const codes: string[] = [];
  const send = (value: number) =>
    producer.send({ group: 'a', value }).catch(({ code, name }) => codes.push(code ?? name));
  await Promise.all([1, 0, 2].map(send));
  await send(3);
  expect([codes, await readAll(orders)]).toEqual([
    [first, 'EARLIER_FAILED'],
    [1, 3],
  ]);
});

it('limits the wait for a schema that hangs, and other groups go on', async () => {
  const hanging = z.number().refine((value) => value > 0 || new Promise(() => {}));
  const { broker, orders, producer } = await setUp(hanging);
  const cancelled = new AbortController();
  const codeOf = (sent: Promise<unknown>) =>
    sent.then(
      () => 'stored',
      ({ code }) => code,
    );
  const calls = [
    producer.send({ group: 'a', value: 0 }, { timeout: 1_000 }),
    producer.send({ group: 'a', value: 1 }, { signal: cancelled.signal }),
    producer.send({ group: 'a', value: 2 }),
  ].map(codeOf);
  cancelled.abort();
  expect(await calls[1]).toBe('CANCELLED');
  await producer.send({ group: 'b', value: 3 });
  expect(await readAll(orders)).toEqual([3]);
  await broker.advance('1s');
  expect(await Promise.all(calls)).toEqual(['DEADLINE', 'CANCELLED', 'EARLIER_FAILED']);
  expect(await producer.send({ group: 'a', value: 4 })).toMatchObject({ sequence: 1 });
});

it('accepts a send directly after a cancelled one', async () => {
  const { orders, producer } = await setUp(z.number());
  const cancelled = producer.send({ group: 'a', value: 1 }, { signal: AbortSignal.abort() });
  await cancelled.catch(() => producer.send({ group: 'a', value: 2 }));
  expect(await readAll(orders)).toEqual([2]);
});

it('fails at once the sends that wait behind a cancelled one, in all of their groups', async () => {
  const hanging = z.number().refine((value) => value > 0 || new Promise(() => {}));
  const { orders, producer } = await setUp(hanging);
  const cancel = new AbortController();
  const calls = Promise.allSettled([
    producer.send({ group: 'a', value: 1 }),
    producer.send({ group: 'a', value: 0 }, { signal: cancel.signal }),
    producer.send(['a', 'b'].map((group) => ({ group, value: 0 }))),
    producer.send({ group: 'b', value: 2 }),
  ]);
  cancel.abort();
  const codes = (await calls).map((result) => (result.status === 'rejected' ? result.reason.code : 'ok'));
  expect(codes).toEqual(['ok', 'CANCELLED', 'EARLIER_FAILED', 'EARLIER_FAILED']);
  await producer.send({ group: 'a', value: 3 });
  expect(await readAll(orders)).toEqual([1, 3]);
});

it.each(['CANCELLED', 'OVERLOADED'])(
  'does not overtake a send that ends with %s during retries',
  async (code) => {
    const hanging = z.number().refine((value) => value > 0 || new Promise(() => {}));
    const { broker, producer } = await setUp(hanging);
    await producer.send({ group: 'a', value: 1 });
    broker.failNext('OVERLOADED', { times: Number.POSITIVE_INFINITY });
    const cancel = new AbortController();
    const calls = Promise.allSettled([
      producer.send({ group: 'a', value: 2 }, { signal: cancel.signal, timeout: 2_000 }),
      producer.send({ group: 'a', value: 0 }),
    ]);
    if (code === 'CANCELLED') broker.cluster.clock.schedule(1_000, () => cancel.abort());
    await broker.advance('1m');
    expect(await calls).toMatchObject([{ reason: { code } }, { reason: { code: 'EARLIER_FAILED' } }]);
  },
);

it('fails waiting sends in their order, so that their retries keep it', async () => {
  const { orders, producer } = await setUp(z.number());
  const cancel = new AbortController();
  const send = (groups: string[], value: number, signal?: AbortSignal) => {
    const messages = groups.map((group) => ({ group, value }));
    return producer.send(messages, { signal }).catch(() => producer.send(messages));
  };
  const calls = [send(['a', 'b'], 1, cancel.signal), send(['b'], 2), send(['a', 'b'], 3)];
  cancel.abort();
  await Promise.all(calls);
  const values: number[] = [];
  for await (const { value } of orders.read({ group: 'b', untilEnd: true })) values.push(value);
  expect(values).toEqual([1, 2, 3]);
});

it.each(['PERMISSION_DENIED', 'SEQUENCE_CONFLICT'] as const)(
  'does not overtake a send that is refused with %s',
  async (code) => {
    const hanging = z.number().refine((value) => value > 0 || new Promise(() => {}));
    const { broker, producer } = await setUp(hanging);
    if (code === 'PERMISSION_DENIED') broker.failNext(code);
    const calls = Promise.allSettled([
      producer.send({ group: 'a', value: 1 }, code === 'SEQUENCE_CONFLICT' ? { expectedSequence: 7 } : {}),
      producer.send({ group: 'a', value: 0 }),
    ]);
    await broker.advance('1m');
    expect(await calls).toMatchObject([{ reason: { code } }, { reason: { code: 'EARLIER_FAILED' } }]);
  },
);

it('fails a send to a halted group, also if the group is resumed at once', async () => {
  const { broker, orders, producer } = await setUp(z.number());
  broker.failNext('PERMISSION_DENIED');
  await producer.send({ group: 'a', value: 1 }).catch(() => {});
  const second = producer.send({ group: 'a', value: 2 }).catch(({ code }) => code);
  producer.resumeGroup('a');
  await producer.send({ group: 'a', value: 1 });
  expect([await second, await readAll(orders)]).toEqual(['EARLIER_FAILED', [1]]);
});

it('fails a lingering message of an untyped producer when its group is resumed', async () => {
  const { broker, orders, untyped } = await setUp(z.number());
  broker.failNext('PERMISSION_DENIED');
  await untyped.send('orders', { group: 'a', value: '1' }).catch(() => {});
  const second = untyped.send('orders', { group: 'a', value: '2' }).catch(({ code }) => code);
  untyped.resumeGroup('orders', 'a');
  await untyped.send('orders', { group: 'a', value: '1' });
  expect([await second, await readAll(orders)]).toEqual(['EARLIER_FAILED', [1]]);
});

it('waits for linger, and takes no send after close', async () => {
  const { broker, orders } = await setUp(z.number());
  const producer = orders.producer({ linger: 5_000 });
  const began = broker.now;
  const waited = producer.send({ group: 'a', value: 1 }).then(() => broker.now - began);
  await broker.advance('6s');
  expect(await waited).toBeGreaterThanOrEqual(5_000);
  const calls = [
    producer.send({ group: 'a', value: 2 }),
    producer.close(),
    producer.send({ group: 'a', value: 3 }),
  ];
  expect((await Promise.allSettled(calls))[2]).toMatchObject({ reason: { code: 'CLOSED' } });
  expect(await readAll(orders)).toEqual([1, 2]);
});

it('tries a message again if the schema throws', async () => {
  let calls = 0;
  const shaky = z.number().refine(() => {
    if (++calls <= 2) throw new Error('no database');
    return true;
  });
  const { untyped, handleAll } = await setUp(shaky);
  await untyped.send('orders', { group: 'a', value: '7' });
  expect(await handleAll()).toEqual([7]);
});

it('lets a handler settle its message, and passes headers and options on', async () => {
  const { broker, orders, producer } = await setUp(z.number());
  const message = { group: 'a', value: 7, headers: [{ name: 'why', value: 'too late' }] };
  await producer.send(message, { expectedSequence: 0 });
  await expect(producer.send(message, { expectedSequence: 0 })).rejects.toMatchObject({
    code: 'SEQUENCE_CONFLICT',
  });
  void orders
    .consumer({ subscription: 'billing' })
    .run(({ reject, headers }) => reject(`${headers[0]?.value}`));
  await broker.drain();
  expect(await broker.parked()).toMatchObject([{ reason: 'too late' }]);
});

it('ends a task before a value that does not fit, and rejects only that value', async () => {
  const { broker, orders, untyped } = await setUp(z.number());
  for (const value of ['1', '2', '3', '4', '"five"', '6'])
    await untyped.send('orders', { group: 'a', value });
  const tasks: number[][] = [];
  const worker = orders.consumer({ subscription: 'billing' });
  for (const name of ['failed', 'parked'] as const) worker.events.on(name, () => {});
  void worker.run((messages) => tasks.push(messages.map(({ value }) => value)), { messagesPerTask: 3 });
  await broker.drain();
  expect(tasks).toEqual([[1, 2, 3], [4]]);
  expect(await broker.parked()).toMatchObject([{ headSequence: 5 }]);
});

it('refuses something that is not a schema', async () => {
  const { broker } = await setUp(z.number());
  expect(() => broker.cluster.topic('orders', { schema: {} as never })).toThrow(
    'does not implement Standard Schema',
  );
});
