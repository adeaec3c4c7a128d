import type { SeriatimError } from '../contracts/error.ts';
import type { ClientClock } from '../contracts/ports.ts';
import { copyOf, type Part, type PartVerdict, type Run, type RunRefusal, segmentsOf } from './lane.ts';
import { abandonLane, failBehind, returnSends } from './lane-failure.ts';
import type { ProducerLanes } from './producer-lanes.ts';
import type { BuiltRequest } from './request-builder.ts';
import { report, type Segment } from './segment-queue.ts';
import { asLoneRun, isolate, openParts, shrink } from './shared-run.ts';

/** Refusals of a shared run that one of its sends, or the sharing itself, may have caused. */
const CONTENT_CODES: ReadonlySet<string> = new Set([
  'BATCH_TOO_LARGE',
  'INVALID_MESSAGE',
  'INVALID_REQUEST',
  'MESSAGE_TOO_LARGE',
]);

/** Gives each send of a shared run the result that it would have had alone. */
export class PartSettlement {
  readonly #lanes: ProducerLanes;
  readonly #clock: ClientClock;

  constructor(lanes: ProducerLanes, clock: ClientClock) {
    this.#lanes = lanes;
    this.#clock = clock;
  }

  /** `verdicts` has the receipt of each open part. */
  store(run: Run, verdicts: readonly (PartVerdict | null)[], partition: number): void {
    for (const [at, part] of openParts(run).entries()) part.verdict = verdicts[at] ?? null;
    // The sequence is taken, so no delayed attempt can store a refused part.
    run.unknown = false;
    run.lane.keepsIdentitySince = null;
    run.lane.partition = partition;
    this.#finish(run);
  }

  /** Lets a shared run go on without the parts that have got a verdict. */
  shrink(request: BuiltRequest, run: Run, verdicts: readonly (PartVerdict | null)[]): void {
    shrink(run, run.bytes ?? request.bytes.subarray(run.start, run.end), verdicts);
    if (run.count === 0) this.#finish(run);
    else {
      if (run.givenUp !== null) this.#lanes.beforeFailure();
      abandonLane(run.lane, null);
    }
  }

  /** Tells the callers only now, because a receipt also says that the earlier sends are stored. */
  #finish(run: Run): void {
    const { lane, parts } = run;
    lane.run = null;
    lane.renewed = false;
    if (run.unknown) lane.keepsIdentitySince = this.#clock.now();
    let earlier: SeriatimError | null = null;
    for (const part of parts ?? []) {
      const { segment, verdict } = part;
      if (earlier !== null) failBehind(segment, earlier);
      else if (verdict?.type === 'receipt') report(segment, verdict.response, verdict.row);
      else if (verdict?.type === 'refused') {
        const error = this.#lanes.fail(asLoneRun(run, part, lane.nextSequence), verdict.refusal);
        if (!segment.call.independent) earlier = error;
      } else {
        this.#returnAlone({ ...run, first: segment });
        return;
      }
    }
  }

  /** Ends a run that was refused for good. The sends of a shared run fail alone, if they can. */
  fail(request: BuiltRequest, run: Run, refusal: RunRefusal): void {
    const { parts, unknown } = run;
    if (parts !== null && !unknown) this.#separate(run, parts, refusal);
    else if (parts !== null && CONTENT_CODES.has(refusal.code)) {
      run.bytes ??= copyOf(request.bytes, run);
      this.shrink(request, run, isolate(run, run.bytes, refusal));
    } else this.#lanes.fail(run, refusal);
  }

  /** Gives each send of a shared run a run of its own. The run is certainly not stored. */
  #separate(run: Run, parts: readonly Part[], refusal: RunRefusal): void {
    const { lane, firstSequence } = run;
    lane.run = null;
    lane.nextSequence = firstSequence;
    if (CONTENT_CODES.has(refusal.code)) this.#returnAlone(run);
    else {
      this.#returnAlone({ ...run, first: run.first.behind as Segment, givenUp: null });
      this.#lanes.fail(asLoneRun(run, parts[0] as Part, firstSequence), refusal);
    }
  }

  /** Returns the last sends of a shared run to their queue. They are certainly not stored. */
  #returnAlone(rest: Run): void {
    const segments = segmentsOf(rest);
    for (const segment of segments) segment.alone = true;
    const givenUp = segments.some(({ answered }) => answered) ? rest.givenUp : null;
    if (givenUp !== null) this.#lanes.beforeFailure();
    returnSends({ ...rest, givenUp });
  }
}
