/**
 * Mistakes in sessions, epochs and retries, put in on purpose: the simulation of producers must
 * notice each of them. Four more need a moment that rounds seldom meet (a duplicate answered before
 * its original is committed, a fence that holds only once it is applied, a position told before
 * that, a group without a route taken for new); the tests of partition-leader.ts, writer-opener.ts
 * and open-writer.ts catch them.
 */
import type { Mutant } from '../mutants/mutants.ts';

export const producerMutants: readonly Mutant[] = [
  {
    name: 'a retry is stored again instead of being answered with its receipt',
    edits: [
      {
        file: 'broker/src/partition/leader/append/run-checker.ts',
        find: 'if (same) return VERDICT_DUPLICATE;',
        replace: 'if (same) return VERDICT_TAKE;',
      },
    ],
  },
  {
    name: 'writers are missing in the image',
    edits: [
      {
        file: 'broker/src/partition/state/group-records.ts',
        find: 'copy.#writers = this.#writers.copy();',
        replace: '',
      },
    ],
  },
  {
    name: 'older epochs are not fenced',
    edits: [
      {
        file: 'broker/src/partition/leader/append/run-checker.ts',
        find: 'if (batch.producerEpoch < fence) return this.#fenced(batch, fence);',
        replace: '',
      },
      {
        file: 'broker/src/partition/state/apply-append.ts',
        find: 'if (fence > 0 && (header.epoch[run] as number) < fence) {',
        replace: 'if (fence < 0) {',
      },
    ],
  },
  {
    name: 'fences are missing in the image',
    edits: [
      {
        file: 'broker/src/partition/state/partition-state.ts',
        find: 'Object.assign(this, numbers, tables);',
        replace: 'Object.assign(this, numbers, tables); this.fences = new WriterFences();',
      },
    ],
  },
  {
    name: 'an opening fences whoever is the newest when it arrives',
    edits: [
      {
        file: 'broker/src/meta/commands/writers.ts',
        find: 'if (known?.instance === instance || epoch !== previousEpoch) {',
        replace: 'if (known?.instance === instance) {',
      },
    ],
  },
  {
    name: 'a repeated opening takes another epoch',
    edits: [
      {
        file: 'broker/src/meta/commands/writers.ts',
        find: 'if (known?.instance === instance || epoch !== previousEpoch) {',
        replace: 'if (epoch !== previousEpoch) {',
      },
      {
        file: 'broker/src/meta/commands/writers.ts',
        find: 'const opened = known?.instance === instance;',
        replace: 'const opened = false;',
      },
      {
        file: 'client/src/producer/identity-source.ts',
        find: 'this.#newestEpoch = epoch;',
        replace:
          'if (this.#newestEpoch > 0 || epoch > 1) throw new Error("opened by itself"); this.#newestEpoch = epoch;',
      },
    ],
  },
  {
    name: 'two writers that expect the same sequence are both stored',
    edits: [
      {
        file: 'broker/src/partition/leader/append/run-checker.ts',
        find: 'if (expected === 0 || expected === next) return VERDICT_TAKE;',
        replace: 'if (expected <= next) return VERDICT_TAKE;',
      },
    ],
  },
  {
    name: 'an expected sequence is asked before the run is known as a duplicate',
    edits: [
      {
        file: 'broker/src/partition/leader/append/run-checker.ts',
        find: 'if (verdict !== VERDICT_TAKE) return verdict;',
        replace:
          'if (verdict !== VERDICT_TAKE) return verdict === VERDICT_REFUSE ? verdict : this.#checkExpectation(batch, run);',
      },
    ],
  },
  {
    name: 'the client sends an unknown run under a new number',
    edits: [
      {
        file: 'client/src/producer/settlement.ts',
        find: 'run.bytes ??= copyOf(request.bytes, run);\n      lane.topic.queue(lane.partition).failed(refusal);',
        replace:
          'returnRun(run); lane.renewed = false; lane.identity = run.identity; lane.spoiledIdentity = null;\n      lane.topic.queue(lane.partition).failed(refusal);',
      },
    ],
  },
  {
    name: 'the client puts what waits into a run that is sent again',
    edits: [
      {
        file: 'client/src/producer/request-builder.ts',
        find: 'const run = lane.run ?? this.#newRun(lane);',
        replace:
          'if (lane.run !== null && lane.first !== null && lane.run.bytes !== null) { const old = lane.run; lane.nextSequence = old.firstSequence; lane.putFirst(old.first); lane.run = null; }\n    const run = lane.run ?? this.#newRun(lane);',
      },
    ],
  },
  {
    name: 'the client takes a new identity after an attempt with unknown outcome',
    edits: [
      {
        file: 'client/src/producer/lane-failure.ts',
        find: "return run.unknown || run.lane.renewed ? 'fail' : 'renew';",
        replace: "return 'renew';",
      },
      {
        file: 'broker/src/partition/leader/append/run-checker.ts',
        find: 'if (same) return VERDICT_DUPLICATE;',
        replace: '',
      },
    ],
  },
  {
    name: 'a refused proposal is told to be stored',
    edits: [
      {
        file: 'broker/src/partition/leader/append/appender.ts',
        find: 'overwritten: OUTCOME_VOID',
        replace: 'overwritten: OUTCOME_CONFIRMED',
      },
    ],
  },
  {
    name: 'a group takes messages while its seal is in flight',
    edits: [
      {
        file: 'broker/src/partition/leader/append/entry-planner.ts',
        find: 'count(this.#checker.closing, closing, 1);',
        replace: '',
      },
      {
        file: 'broker/src/partition/leader/append/entry-planner.ts',
        find: 'count(this.#checker.closingNames, closingNames, 1);',
        replace: '',
      },
    ],
  },
];
