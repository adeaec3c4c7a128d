/**
 * Mistakes in dispatch, cursors, tokens and resuming, put in on purpose: the simulation of
 * consumers must notice each of them. More are in model-mutants.ts.
 */
import type { Mutant } from '../mutants/mutants.ts';

export const consumerMutants: readonly Mutant[] = [
  {
    name: 'the floor passes messages that are not settled',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/collections/offset-window.ts',
        find: 'for (let at = offset; at < end; at++) this.#ring[at & mask] = ~key;',
        replace: 'void key; void mask;',
      },
    ],
  },
  {
    name: 'a group that its holder leaves is not marked as behind',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/group-queues.ts',
        find: 'positions.markBehind(group);\n    this.#releaseReadAhead(group);\n    pool.releaseAll(group.inFlight);',
        replace: 'this.#releaseReadAhead(group);\n    pool.releaseAll(group.inFlight);',
      },
    ],
  },
  {
    name: 'the token epoch does not rise with the term',
    edits: [
      {
        file: 'broker/src/partition/state/subscription-state.ts',
        find: 'return this.#epochBase + this.#lastTerm;',
        replace: 'return this.#epochBase + 1;',
      },
    ],
  },
  {
    name: 'two leases get the same counter',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/partition-subscriptions.ts',
        find: 'nextCounter: () => ++this.#counter,',
        replace: 'nextCounter: () => Math.ceil(++this.#counter / 2),',
      },
    ],
  },
  {
    name: 'a failed message is settled',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/settlements.ts',
        find: 'this.#fail(group, settlement.reason, delay, settlement.kind === SETTLEMENT_KIND_REJECT);',
        replace:
          'this.#options.positions.settleTo(group, settlement.sequence); this.#fail(group, settlement.reason, delay, settlement.kind === SETTLEMENT_KIND_REJECT);',
      },
    ],
  },
  {
    name: 'a settlement is answered before it is committed',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/uncommitted-progress.ts',
        find: 'this.#takeAnswers(flight);\n',
        replace:
          'this.#takeAnswers(flight);\n    for (const { consumer, number, count } of flight) consumer.answered(number, count);\n',
      },
    ],
  },
  {
    name: 'a holder that resumes is given again what it has',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/lease-recovery.ts',
        find: 'lease.resumedTo = named.lastSequence;',
        replace: 'lease.resumedTo = 0;',
      },
    ],
  },
  {
    name: 'what did not reach a holder before its stream broke is not given to it again',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/lease-recovery.ts',
        find: 'this.#deliverAgain(group, named.lastSequence);',
        replace: 'if (named.tokenEpoch !== tokenEpoch) this.#deliverAgain(group, named.lastSequence);',
      },
    ],
  },
  {
    name: 'a run that was read in part is counted from its first message',
    edits: [
      { file: 'broker/src/partition/read/run-cursor.ts', find: 'run.sequence += skipped;', replace: '' },
    ],
  },
  {
    name: 'a consumer counts as gone when it only names its leases',
    edits: [
      {
        file: 'client/src/consumer/consumer-streams.ts',
        find: 'for (const lease of named) lease.named = node.stream;',
        replace: 'for (const lease of named) lease.ackTo = lease.last;',
      },
    ],
  },
  {
    name: 'the client does not send again what had no answer',
    edits: [
      {
        file: 'client/src/consumer/lease-registry.ts',
        find: 'lease.ackSent = lease.ackedTo;\n    const groups',
        replace: 'lease.ackedTo = lease.ackTo;\n    const groups',
      },
    ],
  },
  {
    name: 'a suspect is never blamed',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/settlements.ts',
        find: "if (suspect === 'begun') {",
        replace: 'if (key < 0) {',
      },
    ],
  },
  {
    name: 'suspects are forgotten when the leader changes, so that nobody is ever blamed',
    edits: [
      {
        file: 'broker/src/partition/state/subscription-state.ts',
        find: 'rows.setFlags(row, flags);',
        replace: 'rows.setFlags(row, flags & ~64);',
      },
    ],
  },
  {
    name: 'the client does not announce a suspect again to the next leader',
    edits: [
      {
        file: 'client/src/consumer/lease.ts',
        find: 'if (this.trial !== null) stream.begin(this);',
        replace: '',
      },
    ],
  },
  {
    // Below what is read as the time of day of an older version, and so as none.
    name: 'a delay ends at a time of day of the leader that wrote it',
    edits: [
      {
        file: 'broker/src/partition/leader/dispatch/settlements.ts',
        find: 'rows.setFailures(row, failures, delay);',
        replace: 'rows.setFailures(row, failures, delay > 0 ? (clock.wallTime() % 2 ** 32) + delay : 0);',
      },
      {
        file: 'broker/src/partition/leader/dispatch/lease-recovery.ts',
        find: 'const end = (rows.delayedAt.get(key) ?? now) + rows.delay(row);',
        replace: 'const end = clock.now() + rows.delay(row) - (clock.wallTime() % 2 ** 32);',
      },
    ],
  },
];
