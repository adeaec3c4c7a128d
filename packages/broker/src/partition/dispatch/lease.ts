import type { Clock } from '@seriatim/multiraft';
import type { ResumedLease } from '../../contracts/consume.ts';
import type { ActiveGroup } from './active-group.ts';
import type { ConsumerAttachment } from './consumer-attachment.ts';

/** A consumer's temporary exclusive right to a group. It holds all state that ends with it. */
export class Lease {
  readonly group: ActiveGroup;
  /** Who may settle. */
  readonly holder: ConsumerAttachment;
  /** Counter of its token. */
  readonly counter: number;
  /** Milliseconds since 1970 at which it began. */
  readonly since: number;
  /** Monotonic milliseconds at which it ends by itself. */
  deadline = 0;
  /** Monotonic milliseconds at which it began, or its holder last acknowledged a message. */
  progressAt: number;
  /** Neighbours among the leases of the usual length; null at the ends. */
  before: Lease | null = null;
  after: Lease | null = null;
  /**
   * `given`: the group is a suspect, and the holder has only its head. `begun`: the holder is also
   * known to handle it.
   */
  suspect: 'no' | 'given' | 'begun' = 'no';
  /** An operator paused the group: the holder settles what it has and is given no more. */
  paused = false;
  /**
   * Last sequence that the consumer had when it resumed. Messages up to it are in flight as soon as
   * they are found.
   */
  resumedTo = 0;
  /** What the holder named when it resumed; null: it did not. */
  resumed: ResumedLease | null = null;

  constructor(group: ActiveGroup, holder: ConsumerAttachment, counter: number, clock: Clock) {
    this.group = group;
    this.holder = holder;
    this.counter = counter;
    this.since = clock.wallTime();
    this.progressAt = clock.now();
  }

  /** The holder's stream broke: its session may resume the lease. */
  get waiting(): boolean {
    return this.holder.left;
  }
}
