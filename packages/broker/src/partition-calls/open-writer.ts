import { ownBytes } from '@seriatim/multiraft';
import type { WriterOpening, WriterPosition } from '../contracts/cluster.ts';
import { CALL_KINDS } from '../peer/call.ts';
import { binary, type Field, flag, list, record, varint } from '../peer/codec.ts';
import { type LeaderCall, replicaOf } from './leader-call.ts';

const name: Field<Uint8Array> = {
  write: (writer, bytes) => writer.delimited(bytes),
  read: (reader) => reader.delimited(),
};
const openingCodec = binary<WriterOpening>(
  record({
    shard: varint,
    producerId: varint,
    epoch: varint,
    groups: list(record({ routeEpoch: varint, name })),
  }),
);

/** Calls {@link Partition.openWriter} at the partition's leader. */
export const OPEN_WRITER: LeaderCall<WriterOpening, readonly WriterPosition[]> = {
  kind: CALL_KINDS.openWriter,
  // Decode from a copy: the names are views, and must not keep the whole receive buffer alive.
  request: { ...openingCodec, decode: (bytes, from) => openingCodec.decode(ownBytes(bytes), from) },
  answer: binary(list(record({ known: flag, lastProducerSequence: varint, lastGroupSequence: varint }))),
  handle: (ports, opening, deadline) => replicaOf(ports, opening.shard).openWriter(opening, deadline),
};
