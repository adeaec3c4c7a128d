import type { WaitingGroup as ListedGroup } from '@seriatim/protocol';
import { CALL_OPTIONS, optionsReader } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import type { RequestSender } from '../connection/request-sender.ts';
import { choice, flag, optional } from '../contracts/arguments.ts';
import { nameText, uint32 } from '../contracts/request-checks.ts';
import { narrowedBy, oneName, placeOf } from './places.ts';

/** In the order of their numbers in the API, from 1. */
const WAIT_KINDS = ['parked', 'paused', 'postponed', 'blocked', 'retrying'] as const;
const PAGE_GROUPS = 1_000;

/**
 * Why a group waits. `blocked`: one of its steps has committed a send that the target does not
 * store. `retrying`: its head has failed, and gets another attempt. If several kinds apply, the
 * first one in this order counts.
 */
export type WaitKind = (typeof WAIT_KINDS)[number];

/** A group that `groups.resolve` can act on. Times are in milliseconds since 1970, or 0. */
export interface WaitingGroup extends Omit<ListedGroup, 'kind'> {
  readonly kind: WaitKind;
}

/** Options of `groups.listWaiting`. A group must match all that are given. */
export interface WaitingGroupsOptions extends CallOptions {
  /** Only groups to which this kind applies, even if another one counts first. */
  readonly kind?: WaitKind | undefined;
  /** Only parked or retrying groups with this cause: its id, or `all`. Needs feature level 10. */
  readonly cause?: string;
  /** Only groups whose names begin with this text. */
  readonly prefix?: string | undefined;
  /** Only groups whose names sort after this one. */
  readonly after?: string | undefined;
  /**
   * Only this many groups, up to 1,000. Those with the empty name do not count.
   * @defaultValue all
   */
  readonly limit?: number | undefined;
  /**
   * False: without a `kind`, leave out the groups that are only retrying.
   * @defaultValue true
   */
  readonly withRetrying?: boolean | undefined;
}

const waitingOptions = narrowedBy(
  optionsReader<WaitingGroupsOptions>({
    ...CALL_OPTIONS,
    kind: optional(choice(...WAIT_KINDS)),
    withRetrying: optional(flag),
    cause: oneName,
    prefix: optional(nameText),
    after: optional(nameText),
    limit: optional(uint32()),
  }),
  'cause',
);

/** Checks the arguments at once, and asks for each page when it is needed. */
export function waitingGroups(
  sender: RequestSender,
  topic: string,
  name: string,
  options: WaitingGroupsOptions,
): AsyncGenerator<WaitingGroup, void, void> {
  const {
    kind,
    withRetrying = true,
    cause = '',
    prefix = '',
    after = '',
    limit = 0,
    ...call
  } = waitingOptions(options);
  const number = kind === undefined ? 0 : WAIT_KINDS.indexOf(kind) + 1;
  const filter = {
    ...placeOf(topic, name),
    kind: number,
    withRetrying,
    cause,
    prefix,
    limit: limit || PAGE_GROUPS,
  };
  return (async function* () {
    for (let last = after; ; ) {
      const { groups } = await sender.call('ListWaitingGroups', { ...filter, after: last }, call);
      for (const group of groups) yield { ...group, kind: WAIT_KINDS[group.kind - 1] ?? 'parked' };
      if (limit > 0 || groups.filter(({ group }) => group !== '').length < PAGE_GROUPS) return;
      last = groups.at(-1)?.group ?? '';
    }
  })();
}
