import { crc32 } from 'node:zlib';
import { type Cluster, type OrderedProducer, SeriatimError } from '@seriatim/client';
import { count } from '@seriatim/protocol/words';
import type { InputRecord } from '../input/records.ts';
import type { Line } from './checked-batches.ts';
import { searchTallies, type Tally, tallyHeaders } from './tallies.ts';

/** Maximum number of groups in one call of `positions`. Each call has the whole `--timeout`. */
const QUESTION_GROUPS_MAX = 1_000;
const NOT_ASKED = -1;
/** The newest messages of each partition that every run reads, to see earlier runs of its name. */
const SAMPLE_MESSAGES = 64;
/** The longest wait for a partition of that sample. The import might not need the partition. */
const SAMPLE_WAIT_MILLISECONDS_MAX = 2_000;

/** Which import is resumed. */
export interface ResumptionOptions {
  readonly topic: string;
  readonly name: string;
  /** Milliseconds. */
  readonly timeout: number;
  /** The user vouches that the input begins with the stored lines. */
  readonly allowsUncompared: boolean;
}

interface GroupState {
  readonly group: string;
  /** Number of the group's lines that earlier runs have stored, or {@link NOT_ASKED}. */
  stored: number;
  /** The group's lines that this pass has read: their number, and their CRC-32. */
  lines: number;
  checksum: number;
  /** The same two numbers from the newest tally that was found. Both are 0 until then. */
  tallyLines: number;
  tallyChecksum: number;
}

/** The input does not have the lines that earlier runs have stored under the same name. */
export class OtherInputError extends Error {}

/** Nothing shows whether the input has the lines that earlier runs have stored. */
export class UncomparedError extends Error {}

/**
 * Finds the lines that earlier runs of an import have not stored. The named producer says how many
 * lines of each group are stored, and fences the earlier runs. The tallies of the stored messages
 * say whether these lines are the same as in the input.
 */
export class Resumption {
  /** Lines of this pass that are stored already. */
  skipped = 0;
  /** Those of them that could not be compared, because no tally was found. */
  uncompared = 0;
  /** True if the input has a new group, and the caller has no right to look for lost groups. */
  mayHaveLostGroup = false;
  /** True if the caller has no right to read the tallies. */
  #isDenied = false;
  readonly #cluster: Cluster;
  /** Groups in which the newest messages show a tally of this import. Null until they are read. */
  #sample: Set<string> | null = null;
  readonly #producer: OrderedProducer;
  readonly #options: ResumptionOptions;
  readonly #groups = new Map<string, GroupState>();
  readonly #search: AsyncGenerator<void, void, void>;

  constructor(cluster: Cluster, producer: OrderedProducer, options: ResumptionOptions) {
    this.#cluster = cluster;
    this.#producer = producer;
    this.#options = options;
    this.#search = searchTallies(cluster, options, (tally) => this.#keep(tally));
  }

  /** Notes the groups of `records` for {@link hasBegun}, without a call to the cluster. */
  expect(records: readonly InputRecord[]): void {
    for (const { group } of records) this.#stateOf(group);
  }

  /** True if an earlier run has stored a line of an expected group. Throws if only of others. */
  async hasBegun(): Promise<boolean> {
    const states = [...this.#groups.values()];
    await this.#ask(states);
    if (states.some(({ stored }) => stored > 0)) return true;
    if (states.length === 0) return false;
    this.#sample ??= await this.#readSample();
    const other = [...this.#sample].find((group) => !this.#groups.has(group));
    if (other === undefined) return false;
    throw new OtherInputError(
      `"${this.#options.name}" has stored lines of group ${other}, but of no group of this input. Give the same --group-field and --encoding as in the earlier runs.`,
    );
  }

  /** Takes the next records of the input, and gives those that are not stored. */
  async missing(records: readonly InputRecord[]): Promise<Line[]> {
    const states = records.map(({ group }) => this.#stateOf(group));
    await this.#ask([...new Set(states.filter(({ stored }) => stored === NOT_ASKED))]);
    this.#sample ??= await this.#readSample();
    const missing: Line[] = [];
    for (const [index, { line, value }] of records.entries()) {
      const state = states[index] as GroupState;
      state.lines++;
      state.checksum = crc32(value, state.checksum);
      if (state.lines > state.stored) {
        const headers = tallyHeaders(this.#options.name, state.lines, state.checksum);
        missing.push({ line, group: state.group, value, headers });
        continue;
      }
      this.skipped++;
      if (state.lines < state.stored) continue;
      if (state.tallyLines < state.stored) await this.#findTally(state);
      this.#compare(state, line);
    }
    return missing;
  }

  /**
   * Call it at the end of the input. Throws if a group has fewer lines than are stored, or if a
   * stored group seems to have got another name.
   */
  finish(): void {
    for (const { group, lines, stored } of this.#groups.values()) {
      if (lines >= stored) continue;
      throw new OtherInputError(
        `the input has ${count(lines, 'line')} of group ${group}, but "${this.#options.name}" has stored ${count(stored, 'line')} of that group`,
      );
    }
    const states = [...this.#groups.values()];
    if (!states.some(({ stored }) => stored === 0)) return;
    this.mayHaveLostGroup = this.#isDenied;
    const known = [...(this.#sample ?? []), ...this.#groups.keys()];
    const lost = known.find((group) => !this.#groups.get(group)?.lines);
    if (lost === undefined) return;
    throw new OtherInputError(
      `"${this.#options.name}" has stored lines of group ${lost}, which this input lacks, and the input has new groups. Give the same --group-field and --encoding as in the earlier runs.`,
    );
  }

  /** Prepares another pass over the input. */
  rewind(): void {
    this.skipped = 0;
    this.uncompared = 0;
    for (const state of this.#groups.values()) {
      state.lines = 0;
      state.checksum = 0;
    }
  }

  async #readSample(): Promise<Set<string>> {
    const groups = new Set<string>();
    try {
      await searchTallies(
        this.#cluster,
        { ...this.#options, timeout: Math.min(this.#options.timeout, SAMPLE_WAIT_MILLISECONDS_MAX) },
        ({ group }) => groups.add(group),
        SAMPLE_MESSAGES,
      ).next();
    } catch (error) {
      // The import can do without: a right to produce is enough, and other partitions may be down.
      if (!(error instanceof SeriatimError)) throw error;
      if (error.code === 'PERMISSION_DENIED') this.#isDenied = true;
    }
    return groups;
  }

  #stateOf(group: string): GroupState {
    let state = this.#groups.get(group);
    if (state === undefined) {
      state = { group, stored: NOT_ASKED, lines: 0, checksum: 0, tallyLines: 0, tallyChecksum: 0 };
      this.#groups.set(group, state);
    }
    return state;
  }

  async #ask(states: readonly GroupState[], groupsMax: number = QUESTION_GROUPS_MAX): Promise<void> {
    for (let start = 0; start < states.length; start += groupsMax) {
      const asked = states.slice(start, start + groupsMax);
      const groups = asked.map(({ group }) => group);
      try {
        const positions = await this.#producer.positions(this.#options.topic, groups);
        for (const { group, lastProducerSequence } of positions) {
          this.#stateOf(group).stored = lastProducerSequence;
        }
      } catch (error) {
        if (!(error instanceof SeriatimError) || error.code !== 'WRITER_UNKNOWN') throw error;
        if (asked.length === 1) throw new SeriatimError(error.code, `group ${groups[0]}: ${error.message}`);
        // The error does not name its group, so each half is asked for again.
        await this.#ask(asked, Math.ceil(asked.length / 2));
      }
    }
  }

  #keep({ group, lines, checksum }: Tally): void {
    const state = this.#stateOf(group);
    if (lines <= state.tallyLines) return;
    state.tallyLines = lines;
    state.tallyChecksum = checksum;
  }

  async #findTally(state: GroupState): Promise<void> {
    try {
      while (state.tallyLines < state.stored) {
        const { done } = await this.#search.next();
        if (done === true) return;
      }
    } catch (error) {
      if (!(error instanceof SeriatimError) || error.code !== 'PERMISSION_DENIED') throw error;
      this.#isDenied = true;
    }
  }

  /** `line` is the last line of the group that counts as stored. */
  #compare({ group, stored, checksum, tallyLines, tallyChecksum }: GroupState, line: number): void {
    const { name, allowsUncompared } = this.#options;
    if (tallyLines < stored) {
      this.uncompared += stored;
      if (allowsUncompared) return;
      const reason = this.#isDenied ? 'you have no right to read the topic' : 'retention has removed them';
      throw new UncomparedError(
        `line ${line}: the lines of group ${group} can't be compared with the ${count(stored, 'line')} that "${name}" has stored, because ${reason}`,
      );
    } else if (tallyLines > stored) {
      throw new Error(
        `line ${line}: the topic has more lines of group ${group} from "${name}" than the broker has counted. Does another run use the same name?`,
      );
    } else if (tallyChecksum !== checksum) {
      throw new OtherInputError(
        `line ${line}: up to this line, the lines of group ${group} differ from the ${count(stored, 'line')} that "${name}" has stored`,
      );
    }
  }
}
