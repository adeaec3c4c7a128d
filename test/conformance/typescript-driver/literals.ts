/** The values and risks of ../values, as a program in TypeScript declares and holds them. */
import { z } from 'zod';
import type { RiskName } from '../values/risks.ts';
import type { ValueName } from '../values/values.ts';

/** The schema, the value that it must give, and what a program sends if that differs. */
type Literal = readonly [schema: z.ZodType, value: unknown, sent?: unknown];

const Item = z.object({ sku: z.string(), count: z.int32() });
const Payment = z.discriminatedUnion('type', [
  z.object({ type: z.literal('card'), last4: z.string() }),
  z.object({ type: z.literal('transfer'), iban: z.string() }),
]);
const Texts = z.array(z.string());
const Counts = z.record(z.string(), z.int32());
export const Int64 = z.union([z.bigint(), z.int(), z.string().regex(/^-?\d+$/)]).transform(BigInt);
const Instant = z.union([z.date(), z.iso.datetime({ offset: true })]).transform((at) => new Date(at));
export const Decimal = z.union([z.string(), z.number().transform(String)]);
/** A `number` has no trailing zeros. */
const Price = z.union([z.string(), z.number().transform((price) => price.toFixed(2))]);
/** A `Date` has neither an offset nor microseconds. */
export const Time = z.iso.datetime({ offset: true }).transform((time) => time.replace('+00:00', 'Z'));
const Renamed = z.object({ 'order-id': z.string() }).transform((order) => ({ orderId: order['order-id'] }));

class Secret {
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  get text(): string {
    return this.#text;
  }
}

export const LITERALS: Readonly<Record<ValueName | RiskName, Literal>> = {
  'text-empty': [z.string(), ''],
  'text-unicode': [z.string(), 'Zoë 東京 😀'],
  'text-escapes': [z.string(), 'a"b\\c\n\t<&>'],
  'text-of-digits': [z.string(), '007'],
  'text-like-a-time': [z.string(), '2026-03-01T12:00:00+02:00'],
  'text-secret': [z.string(), 'hunter2'],
  false: [z.boolean(), false],
  zero: [z.int32(), 0],
  'int32-lowest': [z.int32(), -2147483648],
  'int64-safe': [z.int(), Number.MAX_SAFE_INTEGER],
  'int64-id': [Int64, 1234567890123456789n],
  'int64-negative': [Int64, -9007199254740993n],
  'int64-highest': [Int64, 9223372036854775807n],
  'float-sum': [z.number(), 0.1 + 0.2],
  'float-whole': [z.number(), 3],
  'float-small': [z.number(), 1e-7],
  'float-large': [z.number(), 1e21],
  'float-tenth': [z.number(), 0.1],
  'float-huge': [z.number(), 2e23],
  'decimal-price': [Decimal, '19.99'],
  'decimal-zeros': [Price, '-100.50'],
  'decimal-long': [Decimal, '1234567890.123456789012'],
  'time-utc': [z.coerce.date(), new Date(Date.UTC(2026, 2, 1, 10))],
  'time-millis': [Instant, new Date(Date.UTC(2026, 2, 1, 10, 0, 0, 123))],
  'time-micros': [Time, '2026-03-01T10:00:00.123456Z'],
  'time-nanos': [Time, '2026-03-01T10:00:00.123456789Z'],
  'time-offset': [Time, '2026-03-01T12:00:00+05:30'],
  'time-null': [Instant.nullable().default(null), null],
  date: [z.iso.date(), '2024-02-29'],
  'date-null': [z.iso.date().nullable().default(null), null],
  uuid: [z.uuid(), '123e4567-e89b-42d3-a456-426614174000'],
  enum: [z.enum(['OPEN', 'PAID']), 'PAID'],
  'optional-absent': [z.string().nullable().default(null), null, undefined],
  'optional-zero': [z.int32().nullish(), 0],
  list: [z.array(z.int32()), [3, 1, 2, 1]],
  'list-empty': [Texts, []],
  'list-unset': [Texts.nullish().transform((list) => list ?? []), [], undefined],
  'list-with-null': [z.array(z.int32().nullable()), [1, null, 3]],
  'list-of-records': [
    z.array(Item),
    [
      { sku: 'a', count: 1 },
      { sku: 'b', count: 2 },
    ],
  ],
  set: [
    Texts.transform((list) => new Set(list)),
    new Set(['pear', 'apple', 'fig']),
    ['apple', 'fig', 'pear'],
  ],
  map: [Counts, { '': 0, 'a.b': 1, ü: 2 }],
  'map-empty': [Counts, {}],
  'map-unset': [Counts.nullish().transform((map) => map ?? {}), {}, undefined],
  'map-by-number': [z.record(z.string(), z.string()), { 1: 'one', 20: 'twenty' }],
  record: [Item, { sku: 'a', count: 1 }],
  'record-renamed': [Renamed, { orderId: 'o-17' }, { 'order-id': 'o-17' }],
  'union-first': [Payment, { type: 'card', last4: '4242' }],
  'union-second': [Payment, { type: 'transfer', iban: 'DE02' }],
  untyped: [z.unknown(), { a: [1, 2.5, 'x', true, null], b: {} }],

  // Where the type can't hold the value, the text here equals nothing that it reads.
  'int64-as-float': [z.number(), '1234567890123456789'],
  'int64-as-untyped': [z.unknown().transform(String), '1234567890123456789'],
  'decimal-as-float': [z.number(), '1234567890.123456789012'],
  'micros-as-instant': [Instant, '2026-03-01T10:00:00.123456Z'],
  'nanos-as-instant': [z.coerce.date(), '2026-03-01T10:00:00.123456789Z'],
  'offset-as-instant': [Instant, new Date(Date.UTC(2026, 2, 1, 6, 30))],
  'null-as-instant': [z.coerce.date(), null],
  'float-like-an-id': [z.number(), 1.2345678901234568e18],
  'float-nan': [z.number().or(z.nan()), Number.NaN],
  'text-broken': [z.string(), '\ud83d'],
  secret: [z.unknown(), 'hunter2', new Secret('hunter2')],
};
