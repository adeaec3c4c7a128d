import { deepStrictEqual } from 'node:assert';

/** What `decode` returns if its decoder ignores the input, or refuses it without an error. */
export const REFUSED = Symbol('refused');

export type ErrorClass = new (...values: never[]) => Error;

/** A decoder under test. The same input must always give the same result. */
export interface Target<Value = unknown> {
  readonly name: string;
  /** Small valid inputs. */
  readonly samples: readonly Uint8Array[];
  /** The documented error. Any other error is a finding. */
  readonly refusal?: ErrorClass;
  /** The engine limits the work of this function and the size of its result. */
  decode(bytes: Buffer): Value | typeof REFUSED | Promise<Value | typeof REFUSED>;
  /** Throws if it was wrong to accept `bytes` as `value`. */
  check?(value: Value, bytes: Buffer): void;
  /** Corrects a checksum in every second input, so that mutations reach the code behind it. */
  fixChecksum?(bytes: Buffer): void;
}

/** Infers the type that `decode` and `check` share. */
export const target = <Value>(fields: Target<Value>): Target => fields;

/** A value without brands, so that a sample can use plain numbers. */
type Unbranded<Value> = Value extends number
  ? number
  : Value extends Uint8Array | Error
    ? Value
    : { readonly [Key in keyof Value]: Unbranded<Value[Key]> };

/** A target whose accepted values must stay the same when they are encoded and decoded again. */
export function roundTrip<Value>(
  name: string,
  refusal: ErrorClass,
  decode: (bytes: Buffer) => Value,
  encode: (value: Value) => Uint8Array | readonly Uint8Array[],
  values: NoInfer<readonly Unbranded<Value>[]>,
): Target {
  const bytesOf = (value: Value): Buffer => {
    const encoded = encode(value);
    return Buffer.concat(encoded instanceof Uint8Array ? [encoded] : encoded);
  };
  return target<Value>({
    name,
    samples: values.map((value) => bytesOf(value as Value)),
    refusal,
    decode,
    check: (value) => deepStrictEqual(decode(bytesOf(value)), value),
  });
}
