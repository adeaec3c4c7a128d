/** A list of byte strings in one buffer, each after its length: pages of images, and files. */
import { ByteReader, ByteWriter } from '@seriatim/bytes';

/** Most bytes that the length of a part takes. */
const LENGTH_BYTES_MAX = 5;

export function joinParts(parts: readonly Uint8Array[]): Uint8Array {
  const writer = new ByteWriter(parts.reduce((sum, { length }) => sum + length + LENGTH_BYTES_MAX, 16));
  for (const part of parts) writer.delimited(part);
  return writer.view();
}

/** Throws a DecodeError for bytes that end early. */
export function splitParts(bytes: Uint8Array): Uint8Array[] {
  const parts: Uint8Array[] = [];
  for (const reader = new ByteReader(bytes); !reader.done; ) parts.push(reader.delimited());
  return parts;
}
