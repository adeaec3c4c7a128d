import type { PartitionState, Term } from '@seriatim/broker/internal';
import { callStack, type Frame } from './call-stack.ts';
import { LATE_READERS } from './late-readers.ts';

const LEADER = 'broker/partition/leader/';

/** A read of a partition's state by a leader whose term has ended. */
export interface LateRead {
  /** The file and the function, as in {@link LATE_READERS}. */
  readonly reader: string;
  /** The entry of that list that allows it. */
  readonly allowedBy: string | undefined;
  /** What was read, and the stack. */
  readonly details: string;
}

/**
 * Returns a view of the state that reports each read after the term's end listeners have run. It
 * also covers the tables in the state's fields, but not the objects that their methods return.
 */
export function watchState(
  state: PartitionState,
  term: Pick<Term, 'end' | 'ended'>,
  report: (read: LateRead) => void,
): PartitionState {
  let isOver = false;
  const end = term.end.bind(term);
  term.end = (...args) => {
    // A listener can call `end` again, before the later listeners have run.
    const isFirst = !term.ended;
    end(...args);
    isOver ||= isFirst;
  };
  const tables = new WeakMap<object, object>();
  const view = <Target extends object>(target: Target): Target =>
    new Proxy(target, {
      get: (_, field) => {
        if (isOver) report(lateRead(String(field)));
        const value: unknown = target[field as keyof Target];
        // Private fields exist only on the target itself.
        if (typeof value === 'function') return value.bind(target);
        if ((target as object) !== state || typeof value !== 'object' || value === null) return value;
        if (!tables.has(value)) tables.set(value, view(value));
        return tables.get(value);
      },
    });
  return view(state);
}

function lateRead(field: string): LateRead {
  const frames = callStack();
  // The outermost function that runs is the task that has gone on.
  const isTask = ({ file, isWaiting }: Frame): boolean =>
    !isWaiting && file.startsWith(LEADER) && !file.startsWith(`${LEADER}term/`);
  const frame = frames.findLast(isTask) ?? frames[0];
  const file = frame?.file.replace(LEADER, '') ?? 'unknown code';
  const reader = `${file} ${frame?.name ?? ''}`.trim();
  const stack = frames.map(({ file, line, name }) => `\n    at ${file}:${line} ${name}`).join('');
  return {
    reader,
    allowedBy: LATE_READERS.find((entry) => entry === reader),
    details: `${reader} reads "${field}" after its term${stack}`,
  };
}
