import { RefusalError } from '@seriatim/protocol';
import type { SleepDamage, SleepLoss } from '../../contracts/sleep-damage.ts';
import type { RecordSource } from '../read/record-source.ts';
import type { LastingCommand } from '../state/lasting-records.ts';
import type { PartitionContext } from '../state/partition-context.ts';

export interface DamagedCommandsOptions extends Pick<PartitionContext, 'onDamagedSleep' | 'state'> {
  readonly source: Pick<RecordSource, 'command'>;
}

/**
 * Reads sleep commands for a replica, and notes those with live lasting records that no replica
 * can read. Retention can't pass such a command until an operator gives it up.
 */
export class DamagedCommands {
  readonly #options: DamagedCommandsOptions;
  readonly #indexes = new Set<number>();
  #isReviewing = false;

  constructor(options: DamagedCommandsOptions) {
    this.#options = options;
  }

  /** See RecordSource.command. */
  async command(index: number): Promise<Uint8Array | null> {
    const { onDamagedSleep, source } = this.#options;
    try {
      const data = await source.command(index);
      if (data !== null) this.#indexes.delete(index);
      return data;
    } catch (error) {
      if (isDamage(error) && this.#isKept(index) && !this.#indexes.has(index)) {
        this.#indexes.add(index);
        onDamagedSleep?.(index);
      }
      throw error;
    }
  }

  /** The commands that were damaged at their last read, and that nobody has given up. */
  known(): number[] {
    return [...this.#indexes].filter((index) => this.#isKept(index));
  }

  /** Reads the command now. Rejects with NOT_READY while a replica that may have it is silent. */
  async isDamaged(index: number): Promise<boolean> {
    try {
      if ((await this.command(index)) !== null) return false;
    } catch (error) {
      if (isDamage(error)) return true;
      throw error;
    }
    throw new RefusalError('NOT_READY', `entry ${index} can't be read on this replica now; try again`);
  }

  /** Forgets the commands that are readable again, or that retention no longer keeps. */
  async review(): Promise<void> {
    if (this.#isReviewing) return;
    this.#isReviewing = true;
    for (const index of [...this.#indexes]) {
      if (!this.#isKept(index)) this.#indexes.delete(index);
      else await this.command(index).catch(ignoreRefusal);
    }
    this.#isReviewing = false;
  }

  /** Null: all is well, as far as this replica knows. It reads nothing. */
  report(): SleepDamage | null {
    const { lasting } = this.#options.state.sleep;
    const damaged = lossOf(this.known().flatMap((index) => lasting.commands.get(index) ?? []));
    const discarded = lossOf(lasting.discarded());
    return damaged.entries + discarded.entries === 0 ? null : { damaged, discarded };
  }

  #isKept(index: number): boolean {
    const { lasting } = this.#options.state.sleep;
    return lasting.commands.has(index) && !lasting.isDiscarded(index);
  }
}

/** Adds up what sleeps in these commands. */
export function lossOf(commands: readonly LastingCommand[]): SleepLoss {
  return {
    entries: commands.length,
    lastEntry: commands.reduce((last, { index }) => Math.max(last, index), 0),
    groups: commands.reduce((sum, { records }) => sum + records, 0),
    timers: commands.reduce((sum, { timers }) => sum + timers, 0),
  };
}

const isDamage = (error: unknown): boolean =>
  error instanceof RefusalError && error.code === 'RECORDS_DAMAGED';

function ignoreRefusal(error: unknown): void {
  if (!(error instanceof RefusalError)) throw error;
}
