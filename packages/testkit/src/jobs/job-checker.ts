/** The rules for suspects and for cancelled messages, held against what handlers saw. */

/** How many suspects a worker may run at once, after 1, 2, … deaths in a row. */
const SUSPECTS_TOGETHER = [64, 16, 4, 1, 1] as const;
const DEATHS_UNTIL_POISON = 6;
/** A worker that a fault has cut off learns of a cancel within this time. No fault lasts as long. */
const TOLD_AMID_FAULTS_MILLISECONDS = 10_000;

/** One call of a handler for one message. Times are virtual milliseconds. */
export interface JobRun {
  readonly worker: number;
  readonly group: string;
  readonly sequence: number;
  readonly partition: number;
  readonly tokenEpoch: number;
  /** No handler fails, so this is 1 more than the deaths that the broker has counted. */
  readonly attempt: number;
  readonly startedAt: number;
  /** When it returned, its signal aborted, or its worker died. Infinity: it still runs. */
  stoppedAt: number;
  /** When it returned, with or without its lease. Infinity: it has not. */
  returnedAt: number;
}

/** A call of `subscriptions.cancel`. */
export interface Cancel {
  readonly group: string;
  readonly upTo: number;
  readonly returnedAt: number;
  readonly cancelled: number;
  /** The token epoch of each partition when it returned. */
  readonly tokenEpochs: readonly number[];
  /** No fault had an effect while it ran. */
  readonly wasCalm: boolean;
}

/** The deaths in a row that one message has caused before the poison policy applied. */
export interface Deaths {
  readonly all: number;
  /** Those that came with a change of leader, so that no leader need have seen them. */
  readonly hidden: number;
  /** The most that may count for earlier messages of its group, which were not yet acknowledged. */
  readonly ofEarlierMessagesMax: number;
}

export function checkDeaths({ all, hidden, ofEarlierMessagesMax }: Deaths): string[] {
  if (all < DEATHS_UNTIL_POISON) return [`sixth death: the poison policy applied after ${all} deaths`];
  if (all - hidden - ofEarlierMessagesMax <= DEATHS_UNTIL_POISON) return [];
  return [`sixth death: the message killed ${all} times, ${hidden} of them unseen`];
}

/** The suspects that a worker runs at once fit its room. `runs` are in the order of their starts. */
export function checkRoom(runs: readonly JobRun[]): string[] {
  const suspects = runs.filter(({ attempt }) => attempt > 1);
  for (const [at, run] of suspects.entries()) {
    const together = suspects
      .slice(0, at)
      .filter(({ worker, stoppedAt }) => worker === run.worker && stoppedAt > run.startedAt)
      .concat(run);
    const used = together.reduce((sum, { attempt }) => sum + 1 / (SUSPECTS_TOGETHER[attempt - 2] ?? 1), 0);
    if (used > 1)
      return [
        `room: ${nameOf(run)} makes the attempts ${together.map(({ attempt }) => attempt)} run at once`,
      ];
  }
  return [];
}

/** No message counts more deaths than workers have died without a word. */
export function checkBlame(runs: readonly JobRun[], unannouncedDeaths: number): string[] {
  return runs
    .filter(({ attempt }) => attempt > 1 + unannouncedDeaths)
    .map((run) => `blame: ${nameOf(run)} is attempt ${run.attempt} after ${unannouncedDeaths} deaths`);
}

/**
 * When a cancel returns, the handler's signal has aborted, and the message never starts again. Only
 * a worker that is cut off from the leader can learn of it later, and start what it has meanwhile.
 */
export function checkCancel(cancel: Cancel, runs: readonly JobRun[]): string[] {
  const { returnedAt, tokenEpochs, wasCalm } = cancel;
  const toldAt = returnedAt + (wasCalm ? 0 : TOLD_AMID_FAULTS_MILLISECONDS);
  return runs.flatMap((run) => {
    if (!covers(cancel, run)) return [];
    const what = `${nameOf(run)}, cancelled at ${Math.round(returnedAt)} ms,`;
    const isOfLaterLeader = run.tokenEpoch > (tokenEpochs[run.partition] ?? 0);
    if (run.startedAt > toldAt || (run.startedAt > returnedAt && isOfLaterLeader))
      return [`never again: ${what} has started again`];
    return run.stoppedAt > toldAt ? [`abort: ${what} ran until ${Math.round(run.stoppedAt)} ms`] : [];
  });
}

/**
 * Each message of a group has one stored step, in order, or is cancelled, and never both. `stored`
 * are the runs whose steps are in the group's state, and `cancels` are those of this group.
 */
export function checkSteps(
  group: string,
  messages: number,
  stored: readonly JobRun[],
  cancels: readonly Cancel[],
): string[] {
  const violations: string[] = [];
  for (const [at, run] of stored.entries()) {
    if (run.sequence <= (stored[at - 1]?.sequence ?? 0))
      violations.push(`order: the step of ${nameOf(run)} is stored behind a later one, or twice`);
    if (cancels.some((cancel) => covers(cancel, run) && run.returnedAt > cancel.returnedAt))
      violations.push(`no step: the step of ${nameOf(run)} is stored, and ended after its cancel`);
  }
  const counted = cancels.reduce((sum, { cancelled }) => sum + cancelled, 0);
  const withoutStep = messages - stored.length;
  // A repeated call does not count what its lost attempt has cancelled.
  const isExact = cancels.every(({ wasCalm }) => wasCalm);
  if (isExact ? counted !== withoutStep : counted > withoutStep)
    violations.push(`count: ${counted} messages of ${group} are cancelled, and ${withoutStep} have no step`);
  return violations;
}

/** A handler has returned for each of these messages. */
export function checkDone(group: string, sequences: readonly number[], runs: readonly JobRun[]): string[] {
  const done = runs.filter((run) => run.group === group && Number.isFinite(run.returnedAt));
  return sequences
    .filter((sequence) => !done.some((run) => run.sequence === sequence))
    .map((sequence) => `done: ${group} #${sequence} was left out`);
}

export function covers({ group, upTo }: Cancel, run: JobRun): boolean {
  return run.group === group && run.sequence <= upTo;
}

function nameOf({ group, sequence, worker, startedAt }: JobRun): string {
  return `${group} #${sequence} (worker ${worker}, from ${Math.round(startedAt)} ms)`;
}
