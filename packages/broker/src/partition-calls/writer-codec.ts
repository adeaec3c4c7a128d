/**
 * Bodies of REQUEST_OPEN_WRITER between nodes. Request: u8 version, v shard, v producer id, v
 * epoch, v groups, each (v route epoch, v bytes, name). Answer: u8 version, v groups, each (u8
 * known, v last producer sequence, v last group sequence).
 */
import { ByteReader, ByteWriter, DecodeError } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import type { WriterOpening, WriterPosition } from '../contracts/cluster.ts';

const VERSION = 1;

/** The request's bytes. */
export function encodeWriterOpening(opening: WriterOpening): Uint8Array {
  const writer = new ByteWriter(64 + opening.groups.length * 32);
  writer.u8(VERSION);
  writer.varint(opening.shard);
  writer.varint(opening.producerId);
  writer.varint(opening.epoch);
  writer.varint(opening.groups.length);
  for (const { name, routeEpoch } of opening.groups) {
    writer.varint(routeEpoch).delimited(name);
  }
  return writer.view();
}

/**
 * Decodes the request. The names are views of `bytes`. Throws a DecodeError for malformed bytes.
 */
export function decodeWriterOpening(bytes: Uint8Array): WriterOpening {
  const reader = open(bytes);
  const shard = reader.varint() as ShardId;
  const producerId = reader.varint();
  const epoch = reader.varint();
  const count = reader.count();
  const groups: { name: Uint8Array; routeEpoch: number }[] = [];
  for (let at = 0; at < count; at++) {
    const routeEpoch = reader.varint();
    groups.push({ routeEpoch, name: reader.delimited() });
  }
  return { shard, producerId, epoch, groups };
}

/** The answer's bytes. */
export function encodeWriterPositions(positions: readonly WriterPosition[]): Uint8Array {
  const writer = new ByteWriter(16 + positions.length * 12);
  writer.u8(VERSION);
  writer.varint(positions.length);
  for (const position of positions) {
    writer.u8(position.known ? 1 : 0);
    writer.varint(position.lastProducerSequence);
    writer.varint(position.lastGroupSequence);
  }
  return writer.view();
}

/** The answer to {@link encodeWriterOpening}. */
export function decodeWriterPositions(bytes: Uint8Array): WriterPosition[] {
  const reader = open(bytes);
  const count = reader.count();
  const positions: WriterPosition[] = [];
  for (let at = 0; at < count; at++) {
    const known = reader.u8() === 1;
    positions.push({ known, lastProducerSequence: reader.varint(), lastGroupSequence: reader.varint() });
  }
  return positions;
}

function open(bytes: Uint8Array): ByteReader {
  const reader = new ByteReader(bytes);
  const version = reader.u8();
  if (version !== VERSION) throw new DecodeError(`version ${version} is not known here`);
  return reader;
}
