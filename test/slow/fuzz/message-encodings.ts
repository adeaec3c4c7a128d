/** Valid protobuf encodings of a Message, written without the product's codecs. */
import { Buffer } from 'node:buffer';
import fc from 'fast-check';

/** What every reader must find in a message. Bytes are in Base64. */
export interface Content {
  group: string;
  key: string;
  value: string;
  producerTimestamp: number;
  headers: { name: string; value: string }[];
}

export interface Encoding {
  readonly bytes: Buffer;
  readonly content: Content;
  /** The field `producer_timestamp_ms` with its tag; empty if there is none. */
  readonly timestampField: Buffer;
  /** True if it keeps the rules in `message.proto`, so that a node must accept it. */
  readonly isStrict: boolean;
}

interface Field {
  readonly bytes: Buffer;
  readonly sets?: Partial<Content>;
}

/** `bytesMin` above the shortest form makes an overlong varint. */
function varint(value: bigint | number, bytesMin = 1): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest > 127n || bytes.length + 1 < bytesMin; rest >>= 7n) bytes.push(Number(rest & 127n) | 128);
  return Buffer.of(...bytes, Number(rest));
}

const tag = (number: number, wireType: number, bytesMin = 1): Buffer =>
  varint(number * 8 + wireType, bytesMin);

/** A field of wire type 2. `bytesMin` applies to its tag and its length. */
export function delimited(number: number, content: string | Uint8Array, bytesMin = 1): Buffer {
  const bytes = Buffer.from(content);
  return Buffer.concat([tag(number, 2, bytesMin), varint(bytes.length, bytesMin), bytes]);
}

export const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

const shuffled = <T>(items: T[]): fc.Arbitrary<T[]> =>
  fc.shuffledSubarray(items, { minLength: items.length });
const atMostOne = <T>(item: fc.Arbitrary<T>): fc.Arbitrary<T[]> =>
  fc.option(item, { freq: 4 }).map((one) => (one === null ? [] : [one]));

const anyBytes: fc.Arbitrary<Uint8Array> = fc.oneof(
  fc.uint8Array(),
  fc.uint8Array({ minLength: 120, maxLength: 300 }),
);
const anyName = fc.oneof(
  fc.string({ unit: 'binary', minLength: 1, maxLength: 20 }),
  fc.constantFrom('g', '\0', '\ufeffg', '\ufffd', '\u{10ffff}', '__proto__', 'é'.repeat(128)),
);
const headerName = fc.oneof(
  anyName,
  fc.constantFrom('seriatim-timer', 'seriatim-timer-due', 'seriatim-dead-letter-topic', 'aws.types'),
);
const anyInt64 = fc.oneof(
  fc.constantFrom(0n, -1n, 2n ** 49n, 2n ** 53n - 1n, 2n ** 53n, -(2n ** 53n), 2n ** 63n - 1n, -(2n ** 63n)),
  fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n),
  fc.bigInt(0n, 2n ** 42n),
);
const varintBytes = fc.oneof(fc.constant(1), fc.integer({ min: 1, max: 10 }));

const bytesField = (
  number: number,
  name: 'key' | 'value',
  bytesMin = 1,
  content = anyBytes,
): fc.Arbitrary<Field> =>
  content.map((bytes) => ({ bytes: delimited(number, bytes, bytesMin), sets: { [name]: base64(bytes) } }));
const groupField = (group: string): Field => ({ bytes: delimited(3, group), sets: { group } });
const timestampField = fc.tuple(anyInt64, varintBytes).map(
  ([value, bytesMin]): Field => ({
    bytes: Buffer.concat([tag(4, 0), varint(value, bytesMin)]),
    sets: { producerTimestamp: Number(value) },
  }),
);

const headerField = (more: fc.Arbitrary<Buffer[]>): fc.Arbitrary<Field> =>
  fc.tuple(headerName, atMostOne(anyBytes), more).chain(([name, values, others]) =>
    shuffled([delimited(1, name), ...values.map((value) => delimited(2, value)), ...others]).map((parts) => ({
      bytes: delimited(5, Buffer.concat(parts)),
      sets: { headers: [{ name, value: base64(Buffer.concat(values)) }] },
    })),
  );

/** An unknown field of each wire type. Types 3 and 4 enclose the others, and a false group. */
const unknownField = fc
  .tuple(fc.integer({ min: 6, max: 2 ** 29 - 1 }), anyInt64, varintBytes, anyBytes)
  .chain(([number, value, bytesMin, bytes]) => {
    const plain = [
      Buffer.concat([tag(number, 0), varint(value, bytesMin)]),
      Buffer.concat([tag(number, 1), Buffer.alloc(8, 0xff)]),
      delimited(number, bytes),
      Buffer.concat([tag(number, 5), Buffer.alloc(4, 0x1a)]),
    ];
    const enclose = (inner: Buffer[]): Buffer => Buffer.concat([tag(number, 3), ...inner, tag(number, 4)]);
    return fc.constantFrom(...plain, enclose([...plain, enclose([]), delimited(3, 'false')]));
  });

/** Fields that protobuf allows, and a node does not. */
const laxFields: fc.Arbitrary<Field[]> = fc.oneof(
  unknownField.map((bytes) => [{ bytes }]),
  headerField(unknownField.map((bytes) => [bytes])).map((field) => [field]),
  bytesField(2, 'value', 5).map((field) => [field]),
  fc.tuple(bytesField(1, 'key'), bytesField(1, 'key')),
  fc.tuple(timestampField, timestampField),
  fc.tuple(anyName.map(groupField), anyName.map(groupField)),
);

/** Encodings with or without a group. About a quarter of them are not strict. */
export const encodingsOf = (values: typeof anyBytes): fc.Arbitrary<Encoding> =>
  fc
    .tuple(
      fc.oneof(
        { weight: 3, arbitrary: anyName.map((name) => [groupField(name)]) },
        { weight: 1, arbitrary: fc.constantFrom<Field[]>([], [groupField('')]) },
      ),
      atMostOne(bytesField(1, 'key')),
      atMostOne(bytesField(2, 'value', 1, values)),
      atMostOne(timestampField),
      fc.array(headerField(fc.constant([])), { maxLength: 4 }),
      fc.oneof({ weight: 3, arbitrary: fc.constant<Field[]>([]) }, { weight: 1, arbitrary: laxFields }),
    )
    .chain((kinds) =>
      shuffled(kinds.flat()).map((fields) => ({
        bytes: Buffer.concat(fields.map(({ bytes }) => bytes)),
        content: contentOf(fields),
        timestampField: Buffer.concat(kinds[3].map(({ bytes }) => bytes)),
        isStrict: kinds[5].length === 0,
      })),
    );

export const encodings: fc.Arbitrary<Encoding> = encodingsOf(anyBytes);

/** As in protobuf, the last value of a field counts, and headers add up. */
function contentOf(fields: readonly Field[]): Content {
  let content: Content = { group: '', key: '', value: '', producerTimestamp: 0, headers: [] };
  for (const { sets } of fields)
    content = { ...content, ...sets, headers: [...content.headers, ...(sets?.headers ?? [])] };
  return content;
}
