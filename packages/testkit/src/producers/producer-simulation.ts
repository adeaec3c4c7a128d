/**
 * The client library with its retries against the broker's own code above its ports, in virtual
 * time: every message stored once, in order, with the receipt that its producer was given, whatever
 * answers were cut off and whoever led or was restarted in between.
 */
import { Random } from '../simulation/random.ts';
import { Scheduler } from '../simulation/scheduler.ts';
import { Rounds } from './rounds.ts';
import { type BrokersResult, SimulatedBrokers } from './simulated-brokers.ts';
import { readCommitted, type StoredMessage } from './stored-messages.ts';

/** Virtual time that passes between the last round and the check. */
const AFTERWARDS_MILLISECONDS = 60_000;
/** Virtual time that one round may take: longer means that something is stuck. */
const ROUND_MILLISECONDS_MAX: number = 24 * 60 * 60 * 1000;

/** What to simulate. */
export interface ProducerSimulationOptions {
  readonly seed: number;
  readonly rounds: number;
}

/** What happened. */
export interface ProducerSimulationResult extends BrokersResult {
  readonly acknowledged: number;
  /** Receipts of messages that an earlier attempt had stored. */
  readonly duplicates: number;
  readonly answersCut: number;
  readonly lateRequests: number;
  readonly takeovers: number;
  readonly conflicts: number;
}

/** Runs one seed. */
export async function simulateProducers(
  options: ProducerSimulationOptions,
): Promise<ProducerSimulationResult> {
  const scheduler = new Scheduler();
  const random = new Random(`producers/${options.seed}`);
  const brokers = new SimulatedBrokers(scheduler, random);
  await brokers.start();
  const rounds = new Rounds(scheduler, random, brokers);
  const violations: string[] = [];
  try {
    for (let round = 0; round < options.rounds; round += 1)
      await scheduler.finish(rounds.round(), ROUND_MILLISECONDS_MAX);
    await scheduler.finish(rounds.end(), ROUND_MILLISECONDS_MAX);
    await scheduler.run(scheduler.now + AFTERWARDS_MILLISECONDS);
    violations.push(...(await check(brokers, rounds)));
  } catch (error) {
    violations.push(error instanceof Error ? (error.stack ?? error.message) : String(error));
  }
  const { acknowledged } = rounds.history.verdict();
  return {
    acknowledged,
    duplicates: rounds.duplicates,
    answersCut: rounds.cutOff.answers,
    lateRequests: rounds.cutOff.late,
    takeovers: rounds.takeovers.length,
    conflicts: rounds.conflicts,
    ...brokers.result([...violations, ...rounds.faults]),
  };
}

async function check(brokers: SimulatedBrokers, rounds: Rounds): Promise<string[]> {
  const found: string[] = [];
  const stored = await readCommitted(brokers, found);
  for (const message of stored) rounds.history.read({ ...message, id: message.value });
  const verdict = rounds.history.verdict();
  for (const kind of ['lost', 'duplicated', 'outOfOrder', 'gaps', 'phantom', 'changed'] as const) {
    for (const { group, id, detail } of verdict[kind]) found.push(`${kind}: ${group}/${id}: ${detail}`);
  }
  return [...found, ...checkTakeovers(stored, rounds)];
}

/**
 * What a newer instance was told stays true: in the end as many messages of older instances are
 * there, and none behind.
 */
function checkTakeovers(stored: readonly StoredMessage[], rounds: Rounds): string[] {
  const found: string[] = [];
  for (const { instance, group, told } of rounds.takeovers) {
    const instances = stored
      .filter((message) => message.group === group && message.value.startsWith('named-'))
      .sort((a, b) => a.sequence - b.sequence)
      .map(({ value }) => Number(value.slice('named-'.length, value.indexOf(':'))));
    const older = instances.filter((one) => one < instance).length;
    const first = instances.findIndex((one) => one >= instance);
    if (older === told && (first < 0 || first >= told)) continue;
    found.push(
      `takeover ${instance} of ${group} was told ${told}; older instances have ${older}, it begins at ${first}`,
    );
  }
  return found;
}
