import { LogReader } from '../../read/log-reader.ts';
import type { RecordSource } from '../../read/record-source.ts';
import type { DamagedCommands } from '../../sleep/damaged-commands.ts';
import type { LeaderContext, OtherPartition } from './leader-context.ts';
import type { Term } from './term.ts';
import { type TermSleepers, termSleepers } from './term-sleepers.ts';
import { Walk } from './walk.ts';

/** What the parts of a leader wait for outside it. Dead letters are bound to their dispatcher. */
export interface WaitedPorts
  extends Pick<
    LeaderContext,
    'askHandlerTimers' | 'catchUp' | 'forwardedPosition' | 'movesOf' | 'partitionOf'
  > {
  readonly source: Pick<RecordSource, 'command' | 'entries' | 'offsetAtTime' | 'read' | 'segments'>;
  readonly sleeping: TermSleepers;
  readonly damagedCommands: Pick<DamagedCommands, 'isDamaged' | 'known'>;
}

/** Binds the ports to the term, so that a part can't wait for them in any other way. */
export function boundPorts(
  ports: WaitedPorts & Pick<LeaderContext, 'clock' | 'state' | 'term'>,
): WaitedPorts & { readonly log: LogReader } {
  const { clock, damagedCommands, state, term } = ports;
  const source: WaitedPorts['source'] = {
    command: (index) => term.wait(ports.source.command(index)),
    entries: (...values) => term.wait(ports.source.entries(...values)),
    offsetAtTime: (time) => term.wait(ports.source.offsetAtTime(time)),
    read: (...values) => term.wait(ports.source.read(...values)),
    segments: () => ports.source.segments(),
  };
  return {
    source,
    log: new LogReader(state, source, clock, new Walk(ports)),
    sleeping: termSleepers(term, ports.sleeping),
    damagedCommands: {
      isDamaged: (index) => term.wait(damagedCommands.isDamaged(index)),
      known: () => damagedCommands.known(),
    },
    askHandlerTimers: (...values) => term.wait(ports.askHandlerTimers(...values)),
    catchUp: (deadline) => term.wait(ports.catchUp(deadline)),
    forwardedPosition: (...values) => term.wait(ports.forwardedPosition(...values)),
    movesOf: (partition) => boundPartition(term, ports.movesOf(partition)),
    partitionOf: (group) => term.wait(ports.partitionOf(group)),
  };
}

function boundPartition(term: Term, other: OtherPartition): OtherPartition {
  return {
    blockages: (...values) => term.wait(other.blockages(...values)),
    keepsMovedIds: (...values) => term.wait(other.keepsMovedIds(...values)),
    offsetAt: (...values) => term.wait(other.offsetAt(...values)),
    remainders: (...values) => term.wait(other.remainders(...values)),
    stays: (...values) => term.wait(other.stays(...values)),
    stayState: (...values) => term.wait(other.stayState(...values)),
    // An operator waits for its outcome, as for an entry in flight.
    discardStay: (...values) => other.discardStay(...values),
  };
}
