/**
 * Ordinary values that every client must write and read. A driver has each one as a literal of its
 * language's natural type. A message is an object with the value in its one declared field.
 */

/** The name of that field. */
export const FIELD = 'cargo';

export interface Value {
  /** The declared type of the field. */
  readonly type: string;
  /** The ways to write the value as JSON. An empty text stands for a message without the field. */
  readonly spellings: readonly string[];
}

const value = (type: string, ...spellings: string[]): Value => ({ type, spellings });

const ITEM = 'record Item { sku: text, count: int32 }';
const PAYMENT = 'union by `type`: Card { last4: text } or Transfer { iban: text }';

export const VALUES = {
  'text-empty': value('text', '""'),
  'text-unicode': value('text', '"Zoë 東京 😀"'),
  'text-escapes': value('text', String.raw`"a\"b\\c\n\t<&>"`),
  'text-of-digits': value('text', '"007"'),
  'text-like-a-time': value('text', '"2026-03-01T12:00:00+02:00"'),
  'text-secret': value('text', '"hunter2"'),
  false: value('boolean', 'false'),
  zero: value('int32', '0'),
  'int32-lowest': value('int32', '-2147483648'),
  'int64-safe': value('int64', '9007199254740991'),
  'int64-id': value('int64', '1234567890123456789', '"1234567890123456789"'),
  'int64-negative': value('int64', '-9007199254740993'),
  'int64-highest': value('int64', '9223372036854775807', '"9223372036854775807"'),
  'float-sum': value('float64', '0.30000000000000004'),
  'float-whole': value('float64', '3', '3.0'),
  'float-small': value('float64', '1e-7', '1e-07', '1.0E-7'),
  'float-large': value('float64', '1e+21', '1e21', '1.0E21'),
  // C's `%.17g` and Java 17 print more digits than a float needs.
  'float-tenth': value('float64', '0.1', '0.10000000000000001'),
  'float-huge': value('float64', '2e23', '1.9999999999999998E23'),
  'decimal-price': value('decimal', '"19.99"', '19.99'),
  'decimal-zeros': value('decimal', '"-100.50"', '-100.50'),
  'decimal-long': value('decimal', '"1234567890.123456789012"', '1234567890.123456789012'),
  'time-utc': value('instant', '"2026-03-01T10:00:00Z"', '"2026-03-01T10:00:00+00:00"'),
  'time-millis': value('instant', '"2026-03-01T10:00:00.123Z"'),
  'time-micros': value('time with offset', '"2026-03-01T10:00:00.123456Z"'),
  'time-nanos': value('time with nanoseconds, or text', '"2026-03-01T10:00:00.123456789Z"'),
  'time-offset': value('time with offset', '"2026-03-01T12:00:00+05:30"'),
  'time-null': value('optional instant', 'null', ''),
  date: value('date', '"2024-02-29"'),
  'date-null': value('optional date', 'null', ''),
  uuid: value('UUID', '"123e4567-e89b-42d3-a456-426614174000"'),
  enum: value('enum of OPEN and PAID', '"PAID"'),
  'optional-absent': value('optional text', '', 'null'),
  'optional-zero': value('optional int32', '0'),
  list: value('list of int32', '[3,1,2,1]'),
  'list-empty': value('list of text', '[]'),
  'list-unset': value('list of text, which the program never sets', '[]', 'null', ''),
  'list-with-null': value('list of optional int32', '[1,null,3]'),
  'list-of-records': value(`list of ${ITEM}`, '[{"sku":"a","count":1},{"sku":"b","count":2}]'),
  set: value('unordered set of text', '["apple","fig","pear"]'),
  map: value('map from text to int32', '{"":0,"a.b":1,"ü":2}'),
  'map-empty': value('map from text to int32', '{}'),
  'map-unset': value('map from text to int32, which the program never sets', '{}', 'null', ''),
  'map-by-number': value('map from int32 to text', '{"1":"one","20":"twenty"}'),
  record: value(ITEM, '{"sku":"a","count":1}'),
  'record-renamed': value('record with a text field that has another name in JSON', '{"order-id":"o-17"}'),
  'union-first': value(PAYMENT, '{"type":"card","last4":"4242"}'),
  'union-second': value(PAYMENT, '{"type":"transfer","iban":"DE02"}'),
  untyped: value('any JSON', '{"a":[1,2.5,"x",true,null],"b":{}}'),
} as const;

export type ValueName = keyof typeof VALUES;
