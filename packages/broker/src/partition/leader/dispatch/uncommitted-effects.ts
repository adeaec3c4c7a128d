import { crc32 } from '@seriatim/bytes';
import type { Fate } from '@seriatim/multiraft';
import type { Send } from '../../../contracts/steps.ts';
import { type GroupKey, groupOfKey, keyOfGroup } from '../../state/group-key.ts';
import type { StoredReply } from '../../state/replies/reply-command.ts';
import { sourceName } from '../../state/steps/forward-marks.ts';
import {
  COMMAND_BYTES,
  encodeSteps,
  type GroupSend,
  type StateValue,
} from '../../state/steps/step-command.ts';
import { mayBeElsewhere } from '../steps/moved-states.ts';
import type { DispatchContext } from './dispatch-context.ts';

/** About what a value or a send takes in a command besides its bytes and its group's name. */
const ITEM_BYTES = 16;
const NO_REPLIES: readonly StoredReply[] = [];

export type UncommittedEffectsOptions = Pick<
  DispatchContext,
  'applied' | 'clock' | 'term' | 'shardId' | 'state' | 'tokenEpoch'
>;
type Proposal = ReturnType<DispatchContext['term']['propose']>;

/** The effects of a group's steps since its last proposed row. */
interface Unproposed {
  value: StateValue | null;
  readonly sends: GroupSend[];
  /** Null: none, as in most steps. */
  replies: StoredReply[] | null;
  bytes: number;
  /** How many of the sends are emits. */
  emits: number;
}

/** The effects that a dispatcher has accepted, until the commands with their rows are applied. */
export class UncommittedEffects {
  unproposedBytes = 0;
  /** A caller may wait for each of these. */
  unproposedReplies = 0;
  /** Another handler may wait for each of these. */
  unproposedEmits = 0;
  readonly #options: UncommittedEffectsOptions;
  /** Names this dispatcher in its sends. */
  readonly source: string;
  readonly #unproposed = new Map<GroupKey, Unproposed>();
  /** Each group's newest state that is not applied yet, by key. */
  readonly #values = new Map<GroupKey, StateValue>();

  constructor(options: UncommittedEffectsOptions) {
    const { applied, clock, shardId, tokenEpoch } = options;
    this.#options = options;
    this.source = sourceName(shardId, applied.id, tokenEpoch, clock.wallTime());
  }

  hasUnproposed(key: GroupKey): boolean {
    return this.unproposedBytes > 0 && this.#unproposed.has(key);
  }

  /** Undefined: the applied state is the newest. */
  stateOf(key: GroupKey): Uint8Array | undefined {
    return this.#values.get(key)?.stored;
  }

  /** Of the group's newest state; -1: another partition might have that state. */
  checksumOf(key: GroupKey): number {
    const { applied, state } = this.#options;
    const stored = this.stateOf(key);
    if (stored !== undefined) return crc32(stored);
    return mayBeElsewhere(state, applied.id, groupOfKey(key))
      ? -1
      : (state.steps.pointer(applied.id, groupOfKey(key))?.checksum ?? 0);
  }

  /** The caller must also mark the group's row as changed. `stored` is null to keep the state. */
  add(
    key: GroupKey,
    stored: Uint8Array | null,
    sends: readonly Send[],
    replies: readonly StoredReply[] = NO_REPLIES,
  ): void {
    if (stored === null && sends.length + replies.length === 0) return;
    const known = this.#unproposed.get(key);
    const effects = known ?? { value: null, sends: [], replies: null, bytes: ITEM_BYTES, emits: 0 };
    if (known === undefined) this.#unproposed.set(key, effects);
    else this.unproposedBytes -= known.bytes;
    if (stored !== null) {
      effects.bytes += stored.length - (effects.value?.stored.length ?? 0);
      effects.value = { group: groupOfKey(key), replaces: 0, stored };
      this.#values.set(key, effects.value);
    }
    for (const { topic, group: target, isTimers, bytes } of sends) {
      const group = isTimers ? this.#options.state.nameOf(key) : target;
      effects.sends.push({ key, topic, group, isTimers, bytes });
      effects.bytes += bytes.length + group.length + ITEM_BYTES;
      if (isTimers) continue;
      effects.emits++;
      this.unproposedEmits++;
    }
    for (const reply of replies) {
      effects.replies ??= [];
      effects.replies.push(reply);
      effects.bytes += reply.value.length + reply.name.length + ITEM_BYTES;
    }
    this.unproposedReplies += replies.length;
    this.unproposedBytes += effects.bytes;
  }

  /** The first of these keys, as far as their effects fit into one command. */
  fitting(keys: readonly GroupKey[]): readonly GroupKey[] {
    if (this.unproposedBytes <= COMMAND_BYTES) return keys;
    let count = 0;
    for (let bytes = 0; count < keys.length && bytes < COMMAND_BYTES; count++)
      bytes += this.#unproposed.get(keys[count] as GroupKey)?.bytes ?? 0;
    return keys.slice(0, count);
  }

  /** Proposes a progress command in one entry with the effects of its groups. */
  propose(inner: Uint8Array, keys: readonly GroupKey[], settle: (fate: Fate) => void): Proposal {
    const all = this.unproposedBytes === 0 ? [] : keys.flatMap((key) => this.#unproposed.get(key) ?? []);
    if (all.length === 0) return this.#options.term.propose(inner, settle);
    const result = this.#propose(inner, all, settle);
    if (result.type === 'refused') return result;
    for (const key of keys) this.#unproposed.delete(key);
    for (const { bytes, emits, replies } of all) {
      this.unproposedBytes -= bytes;
      this.unproposedEmits -= emits;
      this.unproposedReplies -= replies?.length ?? 0;
    }
    return result;
  }

  /** Proposes an operator's action in one entry with its effects. `stored` null keeps the state. */
  proposeAction(
    inner: Uint8Array,
    key: GroupKey,
    stored: Uint8Array | null,
    settle: (fate: Fate) => void,
    timerSends: readonly Send[] = [],
  ): Proposal {
    const value = stored && { group: groupOfKey(key), replaces: 0, stored };
    const sends = timerSends.map((send) => ({ ...send, key, group: this.#options.state.nameOf(key) }));
    const result = this.#propose(
      inner,
      [{ value, sends, replies: null, bytes: stored?.length ?? 0, emits: 0 }],
      settle,
    );
    if (result.type === 'accepted' && value !== null) this.#values.set(key, value);
    return result;
  }

  #propose(inner: Uint8Array, all: readonly Unproposed[], settle: (fate: Fate) => void): Proposal {
    const { id: subscription, generation } = this.#options.applied;
    const values: StateValue[] = [];
    const sends: GroupSend[] = [];
    const replies: StoredReply[] = [];
    let bytes = 0;
    for (const effects of all) {
      if (effects.value !== null) values.push(effects.value);
      for (const send of effects.sends) sends.push(send);
      for (const reply of effects.replies ?? NO_REPLIES) replies.push(reply);
      bytes += effects.bytes;
    }
    const command = { subscription, generation, inner, values, source: this.source, replies };
    const data = encodeSteps(command, sends, bytes);
    return this.#options.term.propose(data, (fate) => {
      for (const value of fate.type === 'applied' ? values : [])
        if (this.#values.get(keyOfGroup(value.group)) === value) this.#values.delete(keyOfGroup(value.group));
      settle(fate);
    });
  }
}
