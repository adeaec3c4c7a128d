import { ByteReader } from '@seriatim/bytes';
import type { Offset } from '../../contracts/cluster.ts';
import type { RecordRange } from '../../contracts/partition.ts';

type Cuts = ReadonlyMap<number, unknown>;

const NO_RUNS = {
  runLengths: [],
  runSequences: [],
  runRouteEpochs: [],
  runTimestampsMs: [],
  runOffsets: [],
  body: [],
};

/**
 * Splits a range of a whole partition where deleted records are missing. Readers count the offsets
 * from the start of a response, so a response must have no gap. If the range ends with a gap, the
 * last part is empty, and tells the reader where to continue. A part also begins at each run whose
 * offset is in `cuts`.
 */
export function withoutGaps(range: RecordRange, cuts?: Cuts): readonly RecordRange[] {
  const { nextOffset, runLengths, runOffsets } = range;
  const empty = { ...NO_RUNS, baseOffset: nextOffset, nextOffset };
  if (runLengths.length === 0) return [empty];
  const parts = splitAtGaps(range, cuts);
  const end = (runOffsets.at(-1) as number) + (runLengths.at(-1) as number);
  return end < nextOffset ? [...parts, empty] : parts;
}

function splitAtGaps(range: RecordRange, cuts?: Cuts): readonly RecordRange[] {
  const { runLengths, runOffsets } = range;
  const endOf = (run: number): number => (runOffsets[run] as number) + (runLengths[run] as number);
  const starts = [0];
  for (let run = 1; run < runOffsets.length; run++) {
    const offset = runOffsets[run] as number;
    if (offset !== endOf(run - 1) || cuts?.has(offset)) starts.push(run);
  }
  if (starts.length === 1) return [range];
  const body = new ByteReader(Buffer.concat(range.body));
  return starts.map((from, at) => {
    const to = starts[at + 1] ?? runOffsets.length;
    const [baseOffset, nextOffset] = [runOffsets[from], endOf(to - 1)] as [Offset, Offset];
    const start = body.position;
    for (let left = nextOffset - baseOffset; left > 0; left--) {
      body.advance(1);
      body.advance(body.varint());
    }
    return {
      baseOffset,
      nextOffset,
      runLengths: runLengths.slice(from, to),
      runSequences: range.runSequences.slice(from, to),
      runRouteEpochs: range.runRouteEpochs.slice(from, to),
      runTimestampsMs: range.runTimestampsMs.slice(from, to),
      runOffsets: runOffsets.slice(from, to),
      body: [body.bytes.subarray(start, body.position)],
    };
  });
}
