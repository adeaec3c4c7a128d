/**
 * Computes the CRC-32 of bytes. The second argument is a seed, or the checksum of the bytes before.
 */
export { crc32 } from 'node:zlib';
export { ByteReader, DecodeError, decodeOr } from './byte-reader.ts';
export { ByteWriter } from './byte-writer.ts';
export { crc32OfImmutable, crc32OfRange } from './checksum.ts';
export { PartsWriter } from './parts-writer.ts';
