import type { Entry } from '@seriatim/raft';
import {
  excerptOf,
  type FoundRecord,
  NOT_KNOWN,
  type SearchPlace,
  type StepPageQuestion,
} from '../../../contracts/step-list.ts';
import { appendTime } from '../../state/append-header.ts';
import { COMMAND_APPEND, commandKind } from '../../state/command.ts';
import { COMMAND_COMPRESSED_APPEND } from '../../state/compressed-append.ts';
import type { GroupKey } from '../../state/group-key.ts';
import { COMMAND_REPLIED_STEPS } from '../../state/replies/reply-command.ts';
import { COMMAND_STEPS, type DecodedSteps, decodeSteps, NO_STATE } from '../../state/steps/step-command.ts';
import {
  ACTION_NAMES,
  type ActionHead,
  COMMAND_GROUP_ACTION,
  COMMAND_POSITION,
  COMMAND_PROGRESS,
  decodePosition,
  decodeStanding,
  findRow,
  type Position,
  type Standing,
} from '../../state/subscription-command.ts';
import {
  FLAG_BEHIND,
  FLAG_DEAD_LETTERING,
  FLAG_PARKED,
  FLAG_TIMER_AHEAD,
} from '../../state/subscription-rows.ts';
import { NO_EFFECTS, type RecordedEffects, recordedEffects, valueIn } from './recorded-effects.ts';
import type { WatchedMessage } from './watched-messages.ts';

const NO_ACTION = { action: '', who: '', why: '', newValue: null };

type Known = Omit<SearchPlace, 'index' | 'offset'>;

export interface GroupTraceOptions extends Omit<StepPageQuestion, 'group'> {
  readonly key: GroupKey;
  readonly messages: readonly WatchedMessage[];
  /** True if no step of this stay can be about a message before the watched ones. */
  readonly isAtStart: boolean;
}

/**
 * Follows one group through the entries of a log, and makes a record of each commit that concerns
 * the messages of the question. A commit names only the group's new position. So the trace keeps
 * the position before it, to say which messages the commit has settled.
 */
export class GroupTrace {
  readonly #options: GroupTraceOptions;
  /** The position before the first watched message. */
  readonly #start: number;
  #settled: number;
  #flags: number;
  #generation: number;
  #time: number;

  constructor(options: GroupTraceOptions) {
    const { from, messages } = options;
    this.#options = options;
    this.#start = (messages[0]?.sequence ?? 1) - 1;
    this.#settled = from?.settled ?? this.#firstPosition;
    // A group can't be behind before its first message.
    this.#flags = from?.flags ?? (messages[0]?.sequence === 1 ? 0 : NOT_KNOWN);
    this.#generation = from?.generation ?? 0;
    this.#time = from?.time ?? 0;
  }

  get known(): Known {
    return { settled: this.#settled, flags: this.#flags, generation: this.#generation, time: this.#time };
  }

  get isParked(): boolean {
    return this.#flags !== NOT_KNOWN && (this.#flags & FLAG_PARKED) !== 0;
  }

  /** The first watched message that the trace has not seen settled. */
  get head(): WatchedMessage | undefined {
    return this.#options.messages.find(({ sequence }) => sequence > this.#settled);
  }

  get #firstPosition(): number {
    return this.#options.isAtStart ? this.#start : NOT_KNOWN;
  }

  /** Takes the next entry. It may leave out entries that can't change the group's position. */
  take({ data, type }: Entry): FoundRecord | null {
    if (type !== 'command') return null;
    switch (commandKind(data)) {
      case COMMAND_APPEND:
      case COMMAND_COMPRESSED_APPEND:
        this.#time = appendTime(data);
        return null;
      case COMMAND_POSITION:
        return this.#takePosition(decodePosition(data));
      case COMMAND_PROGRESS:
      case COMMAND_GROUP_ACTION:
        return this.#takeStanding(decodeStanding(data), null);
      case COMMAND_STEPS:
      case COMMAND_REPLIED_STEPS: {
        const command = decodeSteps(data);
        return this.#takeStanding(decodeStanding(command.inner), command);
      }
      default:
        return null;
    }
  }

  #takePosition({ clearsState, floor, generation, subscription, time, type }: Position): FoundRecord | null {
    const { first, messages } = this.#options;
    if (subscription !== this.#options.subscription || type !== 'pin') return null;
    if (generation <= this.#generation) return null;
    const before = this.#settled;
    this.#generation = generation;
    this.#settled = this.#firstPosition;
    this.#flags = 0;
    this.#passFloor(floor);
    const repeated = messages.find((one) => one.sequence >= first && one.offset >= floor);
    const goesBack = repeated !== undefined && repeated.sequence <= before;
    const sequence = goesBack ? repeated.sequence : this.#settled;
    if (generation === 1 || !this.#isAsked(sequence)) return null;
    const effects = { ...NO_EFFECTS, state: clearsState ? excerptOf(NO_STATE) : null };
    // Only a message that stays settled shows that the reset goes no further back.
    const hasEarlier = goesBack && sequence > 1 && !messages.some(({ offset }) => offset < floor);
    return { ...NO_ACTION, ...effects, action: 'reset', timeMs: time, sequence, messages: 0, hasEarlier };
  }

  #takeStanding(standing: Standing, command: DecodedSteps | null): FoundRecord | null {
    const { isAtStart, key, routeEpoch, subscription } = this.#options;
    const { action, head, totals } = standing;
    // The replicas ignore a command of an earlier generation.
    if (head.subscription !== subscription || head.generation < this.#generation) return null;
    this.#generation = head.generation;
    this.#time = head.time;
    const row = findRow(standing, key);
    // Another group may have had this key.
    if (row?.routeEpoch !== routeEpoch) {
      this.#passFloor(totals.floor);
      return null;
    }
    const before = this.known;
    this.#settled = isAtStart ? Math.max(row.settled, this.#start) : row.settled;
    this.#flags = row.flags;
    const effects = (): RecordedEffects =>
      command === null ? NO_EFFECTS : recordedEffects(command, key, this.#options);
    if (action !== null) return this.#action(action, row.settled, effects);
    return this.#hasStoredLetter(before) ? this.#deadLetter(effects) : this.#steps(before, effects);
  }

  /** The flag alone proves nothing, because the group is parked if its letter is refused. */
  #hasStoredLetter({ flags, settled }: Known): boolean {
    if (flags === NOT_KNOWN || (flags & FLAG_TIMER_AHEAD) !== 0) return false;
    return (flags & ~this.#flags & FLAG_DEAD_LETTERING) !== 0 && this.#settled === settled + 1;
  }

  #deadLetter(effectsOf: () => RecordedEffects): FoundRecord | null {
    const place = { timeMs: this.#time, sequence: this.#settled, messages: 1, hasEarlier: false };
    if (!this.#isAsked(place.sequence)) return null;
    return { ...NO_ACTION, ...effectsOf(), ...place, action: 'dead-letter' };
  }

  /** A step without effects often has no row. Only the floor then shows that it has happened. */
  #passFloor(floor: number): void {
    if (this.#flags === NOT_KNOWN || (this.#flags & FLAG_BEHIND) !== 0) return;
    const passed = this.#options.messages.findLast(({ offset }) => offset < floor);
    this.#settled = Math.max(this.#settled, passed?.sequence ?? NOT_KNOWN);
  }

  #steps({ flags, settled: before }: Known, effectsOf: () => RecordedEffects): FoundRecord | null {
    const sequence = this.#settled;
    const messages = Math.max(0, sequence - (before === NOT_KNOWN ? this.#start : before));
    if (!this.#isAsked(sequence, messages)) return null;
    const effects = effectsOf();
    const others = effects.emitCount + effects.timerCount + effects.replies.length;
    // A state without a step is the copy that a moved group gets in its new partition.
    if (others === 0 && (effects.state === null || messages === 0)) return null;
    // Without flags, the trace has ignored the floor. And a commit also passes removed messages.
    const passesRemoved = before < this.#start && this.#start >= this.#options.first - 1;
    const mayBeFewer = messages > 1 && (flags === NOT_KNOWN || passesRemoved);
    const hasEarlier = mayBeFewer || (before === NOT_KNOWN && messages > 0);
    return { ...NO_ACTION, ...effects, timeMs: this.#time, sequence, messages, hasEarlier };
  }

  #action(head: ActionHead, position: number, effectsOf: () => RecordedEffects): FoundRecord | null {
    const { headBefore, time: timeMs, who, why } = head;
    const { first } = this.#options;
    const action = ACTION_NAMES[head.action] ?? '';
    if (action === 'pause' || action === 'resume') return null;
    const messages = Math.max(0, this.#settled - (headBefore - 1));
    const isAboutHead = messages === 0 && (action === 'rewind' || action.startsWith('resolve-'));
    const own = Math.max(1, this.#settled + Number(isAboutHead));
    // A rewind over the first message belongs there.
    const sequence = action === 'rewind' && headBefore > first ? Math.max(own, first) : own;
    if (!this.#isAsked(sequence, messages)) return null;
    const newValue = head.replacement.length === 0 ? null : valueIn(head.replacement);
    const hasEarlier = action === 'rewind' && position + 1 < sequence;
    return { ...effectsOf(), timeMs, sequence, messages, hasEarlier, action, who, why, newValue };
  }

  /** True if the question has `sequence`, or another of the `messages` that end there. */
  #isAsked(sequence: number, messages = 0): boolean {
    const { first, last } = this.#options;
    return sequence >= first && sequence - Math.max(0, messages - 1) <= last;
  }
}
