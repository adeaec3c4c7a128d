/** Partitions with a subscription with steps, whose sends have ids. They are driven by hand. */
import { crc32 } from 'node:zlib';
import type { TopicSettings } from '@seriatim/protocol';
import { hashId } from '../../../../src/api/produce/run-ids.ts';
import type { AppendAnswer, AppendBatch } from '../../../../src/contracts/cluster.ts';
import { ID_CHECKSUM, RUN_ID_WORDS } from '../../../../src/contracts/ids.ts';
import type { IdGap } from '../../../../src/contracts/move.ts';
import type { PartitionConfig } from '../../../../src/partition/state/config.ts';
import { batch, type RunSpec } from '../../batches.ts';
import type { Setup } from '../../setup.ts';
import { groupOf } from '../dispatch/fake-consumer.ts';
import { turn } from '../dispatch/subscribed.ts';
import { withSteps } from '../steps/stepper.ts';

export const WINDOW = 40_000;
/** A leader looks at moved ids once in this time. */
export const ROUND = 10_000;
const HOUR = 3_600_000;
const STEP_MILLISECONDS = 500;
const STATUS_NAMES = ['stored', 'duplicate', 'refused', 'unknown', 'repeat'];

/** Without other values, it is one message of group `a`. */
export type IdRun = Partial<RunSpec> & { readonly id?: string };

export function batchWithIds(runs: readonly IdRun[], producer = 0): AppendBatch {
  const full = runs.map((run) => ({ group: 'a', values: [':x'], ...run }));
  const ids = new Int32Array(runs.length * RUN_ID_WORDS);
  for (const [run, { id, values }] of full.entries()) {
    if (id === undefined) continue;
    hashId(Buffer.from(id), 0, Buffer.byteLength(id), ids, run * RUN_ID_WORDS);
    ids[run * RUN_ID_WORDS + ID_CHECKSUM] = crc32(values.join());
  }
  return { ...batch(full, { id: producer, epoch: Math.sign(producer) }), ids };
}

/** For each run, its code or a text such as `repeat 0/1 in 0@1`: offset, sequence, earlier stay. */
export function told(answer: AppendAnswer): string {
  if (answer.type === 'refusal') return answer.code;
  const rows = answer.status.map((status, run) => {
    const stay = answer.elsewhere?.find((one) => one.run === run);
    const where = stay === undefined ? '' : ` in ${stay.partition}@${stay.routeEpoch}`;
    const receipt = `${STATUS_NAMES[status]} ${answer.firstOffset[run]}/${answer.firstSequence[run]}${where}`;
    return answer.errors.find((error) => error.run === run)?.code ?? receipt;
  });
  return rows.join(', ');
}

interface TopicOptions {
  readonly partitions?: number;
  readonly config?: Partial<PartitionConfig>;
  readonly settings?: Partial<TopicSettings>;
  /** Default: true, as from feature level 11 on. */
  readonly keepsDeletedIds?: () => boolean;
}

/** All groups begin in partition 0. A consumer gets their messages, and waits for `handle`. */
export async function idTopic(options: TopicOptions = {}) {
  const { partitions = 1, config = {}, settings = {}, keepsDeletedIds = () => true } = options;
  const routes = new Map<string, { partition: number; epoch: number }>();
  const routeOf = (group: string) => routes.get(group) ?? { partition: 0, epoch: 1 };
  const parts: Awaited<ReturnType<typeof withSteps>>[] = [];
  const at = (partition = 0): Setup => parts[partition].setup;
  for (let partition = 0; partition < partitions; partition++) {
    const services = {
      partition,
      keepsDeletedIds,
      movesOf: (other: number) => at(other).partition.administration,
      partitionOf: async (group: string) => routeOf(group).partition,
      routeEpochOf: (name: Uint8Array) => routeOf(Buffer.from(name).toString()).epoch,
    };
    parts.push(await withSteps(config, services, { idWindowMs: WINDOW, ...settings }));
    at(partition).definitions.change(1, { leaseMilliseconds: HOUR });
  }

  async function pass(milliseconds: number): Promise<void> {
    for (let left = milliseconds; left > 0; left -= STEP_MILLISECONDS) {
      for (const { setup } of parts) {
        setup.clock.wall += Math.min(left, STEP_MILLISECONDS);
        setup.clock.advance(Math.min(left, STEP_MILLISECONDS));
        await turn(setup);
      }
      await new Promise(setImmediate);
    }
  }
  async function done<T>(call: Promise<T>): Promise<T> {
    let isOver = false;
    void Promise.allSettled([call]).then(() => {
      isOver = true;
    });
    do await pass(1);
    while (!isOver);
    return call;
  }
  const deadline = (): number => at().clock.time + 5_000;
  /** Queues runs at the partition of the first one. */
  const begin = (runs: readonly IdRun[], producer = 0): Promise<string> => {
    const { partition, epoch } = routeOf(runs[0]?.group ?? 'a');
    const routed = runs.map((run) => ({ routeEpoch: epoch, ...run }));
    return at(partition).partition.append(batchWithIds(routed, producer), deadline()).then(told);
  };
  return {
    at,
    consumerAt: (partition: number) => parts[partition].one,
    pass,
    done,
    begin,
    send: (runs: IdRun | readonly IdRun[], producer = 0) => done(begin([runs].flat(), producer)),
    /** The ids that each partition remembers. */
    counts: (): number[] => parts.map(({ setup }) => setup.partition.idFigures().count),
    /** Commits the step for the group's oldest open message in a partition. */
    async handle(group = 'a', partition = 0): Promise<void> {
      await pass(20);
      const { one } = parts[partition];
      const place = one.open.findIndex((message) => groupOf(message) === group);
      if (place < 0) throw new Error(`the consumer has no message of group ${group}`);
      one.open.unshift(...one.open.splice(place, 1));
      one.step('');
      await pass(20);
    },
    async move(group: string, to: number, changesRoute = true): Promise<void> {
      const { partition, epoch } = routeOf(group);
      const leaving = [{ group, routeEpoch: epoch }];
      const [source, target] = [partition, to].map((one) => at(one).partition.administration);
      const sealed = await done(source.seal(leaving, deadline()));
      for (const gap of (await done(target.install(epoch + 1, sealed, deadline()))) ?? []) {
        for (let rest: IdGap | null = gap; rest !== null; )
          rest = await done(
            target.installIds(epoch + 1, await done(source.idPiece(rest, deadline())), deadline()),
          );
      }
      if (changesRoute) routes.set(group, { partition: to, epoch: epoch + 1 });
    },
    /** Asks partition 0 to seal groups, and returns those of its answer. */
    async seal(...groups: string[]): Promise<readonly string[]> {
      const leaving = groups.map((group) => ({ group, routeEpoch: routeOf(group).epoch }));
      return (await done(at().partition.administration.seal(leaving, deadline()))).groups;
    },
    /** Deletes one stay: the present one, or `earlier`. */
    async delete(group: string, earlier?: { partition: number; epoch: number }): Promise<void> {
      const { partition, epoch: routeEpoch } = earlier ?? routeOf(group);
      const stay = { who: 'me', why: 'a test', group, routeEpoch, isPresent: !earlier, refused: [] };
      await done(at(partition).partition.administration.deleteStay(stay, deadline()));
    },
  };
}
