/**
 * Types and values that a language may be unable to keep. A client writes and reads each one
 * exactly, or fails with the field's name. Drivers have them among their literals.
 */
import type { ValueName } from './values.ts';

export interface Risk {
  /** The declared type of the field. */
  readonly type: string;
  /** The value whose type avoids the failure. */
  readonly remedy: ValueName;
  /** The ways to write it as JSON. Without them, the type only reads the messages of `remedy`. */
  readonly spellings?: readonly string[];
}

/** No error may quote it. */
export const SECRET = 'hunter2';

export const RISKS = {
  'int64-as-float': { type: 'float64', remedy: 'int64-id' },
  'int64-as-untyped': { type: 'any JSON; a text with the same digits is equal', remedy: 'int64-id' },
  'decimal-as-float': { type: 'float64', remedy: 'decimal-long' },
  'micros-as-instant': { type: 'instant', remedy: 'time-micros' },
  'nanos-as-instant': { type: 'instant', remedy: 'time-nanos' },
  'offset-as-instant': { type: 'instant; the same moment is equal', remedy: 'time-offset' },
  'null-as-instant': { type: "instant; only the type's own unset value is equal", remedy: 'time-null' },
  'float-like-an-id': {
    type: 'float64',
    remedy: 'int64-id',
    spellings: ['1234567890123456800', '1.2345678901234568e18', '1.23456789012345677E18'],
  },
  'float-nan': { type: 'float64', remedy: 'optional-absent', spellings: [] },
  'text-broken': {
    type: "text with the first half of an emoji, in the language's own encoding",
    remedy: 'text-unicode',
    spellings: [String.raw`"\ud83d"`],
  },
  secret: {
    type: 'a type that hides its text from JSON, or text if the language has none',
    remedy: 'text-secret',
    spellings: [`"${SECRET}"`],
  },
} as const satisfies Record<string, Risk>;

export type RiskName = keyof typeof RISKS;
