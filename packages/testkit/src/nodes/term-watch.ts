import type { TermPorts } from '@seriatim/broker/internal';

type State = TermPorts['state'];

/** What one term has set up, and not removed yet. */
interface Traces {
  timers: number;
  listeners: number;
  isOver: boolean;
}

/**
 * Checks that a partition's leader leaves nothing behind when it steps down: no timer, no listener
 * on the state, and no further proposal. It counts at the ports, and learns of the step-down from
 * Raft, so it does not rely on the leader's own books.
 */
export class TermWatch {
  /** The step-downs that were checked. */
  stepDowns = 0;
  readonly #onFault: (fault: string) => void;
  /** The newest term of each replica, and how to listen without being counted. */
  readonly #replicas = new WeakMap<State, { traces: Traces; readonly listen: State['listen'] }>();

  constructor(onFault: (fault: string) => void) {
    this.#onFault = onFault;
  }

  /** See PartitionOptions.watchTerm. */
  watch({ clock, number, shard, state }: TermPorts): TermPorts {
    const traces: Traces = { timers: 0, listeners: 0, isOver: false };
    const fault = (what: string): void =>
      this.#onFault(`old term: term ${number} ${what} after its step-down`);
    const stop = this.#countListeners(
      state,
      traces,
    )({
      leadership: ({ leads, term }) => {
        if (leads && term === number) return;
        stop();
        traces.isOver = true;
        this.stepDowns++;
        if (traces.timers > 0) fault(`has ${traces.timers} timers`);
        if (traces.listeners > 0) fault(`has ${traces.listeners} listeners`);
      },
    });
    const after: TermPorts['clock']['after'] = (milliseconds, run) => {
      if (traces.isOver) fault('sets a timer');
      const release = counted(traces, 'timers');
      const cancel = clock.after(milliseconds, () => {
        release();
        run();
      });
      return () => {
        release();
        cancel();
      };
    };
    const propose: TermPorts['shard']['propose'] = (data, settle) => {
      if (traces.isOver) fault('proposes');
      return shard.propose(data, settle);
    };
    return {
      number,
      state,
      clock: { after, soon: (run) => clock.soon(run) },
      shard: { propose, read: (done) => shard.read(done), leadsForSure: () => shard.leadsForSure() },
    };
  }

  /**
   * Counts each new listener of the state for the newest term, also if a part adds it past the
   * term. Returns the function that adds a listener without that.
   */
  #countListeners(state: State, traces: Traces): State['listen'] {
    const known = this.#replicas.get(state);
    if (known !== undefined) {
      known.traces = traces;
      return known.listen;
    }
    const replica = { traces, listen: state.listen.bind(state) };
    this.#replicas.set(state, replica);
    state.listen = (listener) => {
      if (replica.traces.isOver) this.#onFault('old term: a listener is added after the step-down');
      const release = counted(replica.traces, 'listeners');
      const remove = replica.listen(listener);
      return () => {
        release();
        remove();
      };
    };
    return replica.listen;
  }
}

/** Counts one thing, until the first call of the returned function. */
function counted(traces: Traces, kind: 'timers' | 'listeners'): () => void {
  let isCounted = true;
  traces[kind]++;
  return () => {
    if (isCounted) traces[kind]--;
    isCounted = false;
  };
}
