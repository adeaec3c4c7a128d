/** Reads what partitions hold. */

import type { OpenPartition } from '@seriatim/broker/internal';
import { ByteReader } from '@seriatim/bytes';
import { decodeMessage } from '@seriatim/protocol';

/** Tag of field 15 with wire type 2. */
const MESSAGE_TAG = 0x7a;

/** A message as stored. */
export interface StoredMessage extends Pick<ReturnType<typeof decodeMessage>, 'group' | 'headers'> {
  readonly partition: number;
  readonly offset: number;
  readonly routeEpoch: number;
  readonly sequence: number;
  readonly value: string;
}

/** Reads at least one message of a replica, from this offset on. */
export async function readMessages(replica: OpenPartition, from: number): Promise<StoredMessage[]> {
  const range = await replica.read(from as never, 1024 * 1024, null);
  if (range.runLengths.length === 0) throw new Error(`offset ${from} can't be read`);
  const body = new ByteReader(Buffer.concat(range.body));
  return range.runLengths.flatMap((length, run) =>
    Array.from({ length }, (_, inRun) => {
      if (body.u8() !== MESSAGE_TAG) throw new Error(`no message before byte ${body.position}`);
      const bytes = Buffer.from(body.delimited());
      const { group, value, headers } = decodeMessage(bytes, 0, bytes.length);
      const offset = (range.runOffsets[run] ?? 0) + inRun;
      const sequence = (range.runSequences[run] ?? 0) + inRun;
      const routeEpoch = range.runRouteEpochs[run] ?? 0;
      return {
        partition: replica.partition,
        offset,
        group,
        routeEpoch,
        sequence,
        value: `${value}`,
        headers,
      };
    }),
  );
}
