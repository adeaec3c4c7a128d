/** The course of a declaration, which is the same for topics and subscriptions. */
import {
  type DeclarationReport,
  type ErrorCode,
  protoName,
  RefusalError,
  type SettingDifference,
} from '@seriatim/protocol';
import { DECLARATIONS_LEVEL } from '../../../meta/levels.ts';
import type { ApiContext } from '../../context.ts';
import { type Difference, refuseRisks } from './comparison.ts';

/** A topic or a subscription as a request wants it. */
export interface Declared<Found, Name extends string> {
  /** For messages, as in `subscription orders mail`. */
  readonly what: string;
  /** The code for one that exists and does not fit. */
  readonly existsCode: ErrorCode;
  /** The setting that only grows, so that it needs no condition. */
  readonly growing: Name;
  /** True if `create` lets that setting grow too. */
  readonly createGrows: boolean;
  /** Looks in this node's meta state, and waits while it is being created, reset or deleted. */
  find(): Promise<Found | undefined>;
  /** Gives what exists afterwards. Another call may have created that. */
  create(): Promise<Found>;
  compare(found: Found): readonly Difference<Name>[];
  /** Sets the wanted values. False: the settings are no longer as in `found`, so they stay. */
  raise(found: Found, differences: readonly Difference<Name>[]): Promise<boolean>;
}

/** What exists after a declaration, and how it came about. */
export interface Declaration<Found> {
  readonly found: Found;
  readonly report: DeclarationReport;
}

/**
 * Below {@link DECLARATIONS_LEVEL}, a change has no condition. Another call that has read the
 * settings before our change gets this time to overwrite it, and then we look again.
 */
const RECHECK_MILLISECONDS = 1_000;

/** Creates what is missing. Of what exists, `ensure` raises settings, and `create` refuses risks. */
export async function declare<Found, Name extends string>(
  { catchUp, clock, state }: ApiContext,
  declared: Declared<Found, Name>,
  ensure: boolean,
  deadline: number,
): Promise<Declaration<Found>> {
  const { what, existsCode, growing, createGrows } = declared;
  const changed = new Map<Name, Difference<Name>>();
  let created = false;
  try {
    for (;;) {
      await catchUp(deadline);
      const existing = await declared.find();
      const found = ensure ? (existing ?? (await createOrFind(declared))) : await declared.create();
      created ||= existing === undefined;
      const differences = declared.compare(found);
      if (!ensure) refuseRisks(existsCode, what, differences);
      const raised = differences.filter(
        ({ name, isSafer }) => isSafer && (ensure || (createGrows && name === growing)),
      );
      if (raised.length === 0) {
        const report = { created, changed: [...changed.values()].map(shown), kept: differences.map(shown) };
        return { found, report };
      }
      const hasCondition = state.featureLevel >= DECLARATIONS_LEVEL;
      if (!(await declared.raise(found, raised))) continue;
      for (const one of raised) if (!changed.has(one.name)) changed.set(one.name, one);
      if (hasCondition || raised.every(({ name }) => name === growing)) continue;
      const milliseconds = Math.min(RECHECK_MILLISECONDS, (deadline - clock.now()) / 2);
      await new Promise<void>((resolve) => clock.after(Math.max(0, milliseconds), resolve));
    }
  } catch (error) {
    if (!(error instanceof RefusalError) || changed.size === 0) throw error;
    throw new RefusalError(error.code, error.message, { outcome: 'unknown', cause: error });
  }
}

/** Another call can be first, with replicas or a start that `ensure` would leave as they are. */
async function createOrFind<Found>(declared: Declared<Found, string>): Promise<Found> {
  try {
    return await declared.create();
  } catch (error) {
    const exists = error instanceof RefusalError && error.code === declared.existsCode;
    const found = exists ? await declared.find() : undefined;
    if (found === undefined) throw error;
    return found;
  }
}

const shown = ({ name, found, wanted }: Difference): SettingDifference => ({
  setting: protoName(name),
  found,
  wanted,
});
