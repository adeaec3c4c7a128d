import { createOptions, tellHint } from '../connection/cluster-client.ts';
import { type CallOptions, type ClusterConnection, timeoutIn } from '../connection/cluster-connection.ts';
import { SeriatimError, toSeriatimError } from '../contracts/error.ts';
import { compareSettings, type Directions, type SettingDifference } from './safe-direction.ts';

/** What `ensure` has done. */
export interface EnsureReport {
  /** True if it was missing. Processes that start together can all get true. */
  readonly created: boolean;
  /** The settings that it has raised. */
  readonly changed: readonly SettingDifference[];
  /** The settings that differ from yours, and stay as they are. `onHint` names them too. */
  readonly kept: readonly SettingDifference[];
}

/** A topic or subscription as a program wants it. */
export interface Declared<Found> {
  /** For messages, such as `topic "orders"`. */
  readonly title: string;
  readonly wanted: Readonly<Record<string, unknown>>;
  readonly directions: Directions<Found>;
  /** It needs no right to change anything. Throws if no change can make the result fit. */
  find(call: CallOptions): Promise<Found | undefined>;
  /** Gives what exists afterwards. Another process may have created that. */
  create(call: CallOptions): Promise<Found>;
  /** Replaces the values of these settings. */
  alter(changes: Readonly<Record<string, unknown>>, call: CallOptions): Promise<unknown>;
  /** The setting that the broker itself only lets grow, so that no race can lower it. */
  readonly growing: string;
  /** Raises that setting. False: the result is not certain, and needs a later check. */
  grow(found: Found, call: CallOptions): Promise<boolean>;
}

/**
 * The broker has no conditional change. A process that has read the settings before our change can
 * overwrite it with a lower value. This is the time that we allow for its write to arrive.
 */
const RECHECK_MILLISECONDS = 1_000;

/** Reads, compares and changes, until a read shows that nothing needs a change. */
export async function ensure<Found extends object>(
  cluster: ClusterConnection,
  declared: Declared<Found>,
  options: unknown,
): Promise<EnsureReport> {
  const { onHint, ...call } = createOptions(options);
  const { title, wanted, directions, growing } = declared;
  const deadline = cluster.clock.now() + timeoutIn(call);
  const changed = new Map<string, SettingDifference>();
  let created = false;
  let hasWritten = false;
  let task = title;
  try {
    for (let round = 0; ; round++) {
      const existing = await declared.find(call);
      const found = existing ?? (await declared.create(call));
      created ||= existing === undefined;
      const { raised, kept } = compareSettings(directions, wanted, found);
      if (raised.length === 0) {
        tellHint(hintOf(title, kept), { onHint });
        return { created, changed: [...changed.values()].map(shortened), kept: kept.map(shortened) };
      }
      task = `${raised.map(({ setting }) => shortName(setting)).join(', ')} of ${title}`;
      if (round > 1 && cluster.clock.now() >= deadline)
        throw new SeriatimError('DEADLINE', 'another process is still changing it; try again');
      const replaced = raised.filter(({ setting }) => setting !== growing);
      if (replaced.length > 0) {
        await declared.alter(Object.fromEntries(replaced.map((one) => [one.setting, one.wanted])), call);
        hasWritten = true;
      }
      const hasGrown = replaced.length < raised.length && (await declared.grow(found, call));
      hasWritten = true;
      for (const one of raised) if (!changed.has(one.setting)) changed.set(one.setting, one);
      const isCertain = hasGrown && replaced.length === 0 && round === 0;
      if (!isCertain) await cluster.sleep(RECHECK_MILLISECONDS, call.signal);
    }
  } catch (cause) {
    const { code, message, details, outcome } = toSeriatimError(cause);
    throw new SeriatimError(code, `can't ensure ${task}: ${message}`, {
      outcome: created || hasWritten ? 'unknown' : outcome,
      details,
      cause,
    });
  }
}

const shortName = (name: string): string => name.replace(/(Milliseconds|Ms)$/, '');

const shortened = (one: SettingDifference): SettingDifference => ({
  ...one,
  setting: shortName(one.setting),
});

function hintOf(title: string, kept: readonly SettingDifference[]): string {
  if (kept.length === 0) return '';
  const texts = kept.map(
    ({ setting, found, wanted }) => `${setting} ${JSON.stringify(found)} (not ${JSON.stringify(wanted)})`,
  );
  return `${title} keeps ${texts.join(', ')}, because "ensure" makes only safe changes; use "alter" for others`;
}
