/**
 * The client library with its retries against whole nodes, in virtual time. Each message must be
 * stored once, in order, and where its receipt says. Meanwhile answers are cut off, leaders change
 * and nodes restart.
 */

import { type ClusterResult, FaultyCluster } from '../nodes/faulty-cluster.ts';
import type { StoredMessage } from '../nodes/stored-messages.ts';
import { Random } from '../simulation/random.ts';
import { Rounds } from './rounds.ts';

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
export interface ProducerSimulationResult extends ClusterResult {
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
  const random = new Random(`producers/${options.seed}`);
  const cluster = new FaultyCluster(random.fork('cluster'));
  const { scheduler } = cluster;
  const rounds = new Rounds(random, cluster);
  const violations: string[] = [];
  try {
    await cluster.form();
    for (let round = 0; round < options.rounds; round += 1)
      await scheduler.finish(rounds.round(), ROUND_MILLISECONDS_MAX);
    await scheduler.finish(rounds.end(), ROUND_MILLISECONDS_MAX);
    await scheduler.run(scheduler.now + AFTERWARDS_MILLISECONDS);
    violations.push(...(await check(cluster, rounds)));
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
    ...cluster.result([...violations, ...rounds.faults]),
  };
}

async function check(cluster: FaultyCluster, rounds: Rounds): Promise<string[]> {
  const found: string[] = [];
  const stored = await cluster.readCommitted();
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
