import type { WaitingGroup as ListedGroup } from '@seriatim/protocol';
import { CALL_OPTIONS, optionsReader } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import type { RequestSender } from '../connection/request-sender.ts';
import { choice, flag, optional } from '../contracts/arguments.ts';
import { nameText, uint32 } from '../contracts/request-checks.ts';
import { placeOf } from './places.ts';
import { droppingUnknown, unsupportedIf } from './unknown-field.ts';

/** In the order of their numbers in the API, from 1. */
const WAIT_KINDS = ['parked', 'paused', 'postponed', 'blocked', 'retrying'] as const;
const PAGE_GROUPS = 1_000;

/**
 * Why a group waits. `blocked`: one of its steps has committed a send that the target does not
 * store. If several kinds apply, the first one in this order counts.
 */
export type WaitKind = Exclude<(typeof WAIT_KINDS)[number], 'retrying'>;

/** A group that `groups.resolve` can act on. Times are in milliseconds since 1970, or 0. */
export interface WaitingGroup extends Omit<ListedGroup, 'kind'> {
  readonly kind: WaitKind;
}

/** A group in a list that includes the retrying groups. */
export interface WaitingOrRetryingGroup extends Omit<ListedGroup, 'kind'> {
  /** `retrying`: its head has failed, and gets another attempt. Any other kind counts first. */
  readonly kind: WaitKind | 'retrying';
}

/** Options of `groups.listWaiting`. A group must match all that are given. */
export interface WaitingGroupsOptions extends CallOptions {
  /** Only groups to which this kind applies, even if another one counts first. */
  readonly kind?: WaitKind | undefined;
  /** Only parked or retrying groups with this cause: its id, or `all`. Needs feature level 10. */
  readonly cause?: string | undefined;
  /** Only groups whose names begin with this text. */
  readonly prefix?: string | undefined;
  /** Only groups whose names sort after this one. */
  readonly after?: string | undefined;
  /**
   * Only this many groups, up to 1,000. Those with the empty name do not count.
   * @defaultValue all
   */
  readonly limit?: number | undefined;
}

/** Options of `groups.listWaiting` that can ask for the retrying groups. */
export interface RetryingGroupsOptions extends Omit<WaitingGroupsOptions, 'kind'> {
  /** Only groups to which this kind applies. `retrying` needs feature level 10. */
  readonly kind?: WaitKind | 'retrying' | undefined;
  /**
   * Without a `kind`: also list the retrying groups. Below feature level 10, some or all of them
   * can be missing.
   * @defaultValue false
   */
  readonly withRetrying?: boolean | undefined;
}

const waitingOptions = optionsReader<RetryingGroupsOptions>({
  ...CALL_OPTIONS,
  kind: optional(choice(...WAIT_KINDS)),
  withRetrying: optional(flag),
  cause: optional(nameText),
  prefix: optional(nameText),
  after: optional(nameText),
  limit: optional(uint32()),
});

/** Checks the arguments at once, and asks for each page when it is needed. */
export function waitingGroups(
  sender: RequestSender,
  topic: string,
  name: string,
  options: RetryingGroupsOptions,
): AsyncGenerator<WaitingOrRetryingGroup, void, void> {
  const {
    kind,
    withRetrying = false,
    cause = '',
    prefix = '',
    after = '',
    limit = 0,
    ...call
  } = waitingOptions(options);
  const number = kind === undefined ? 0 : WAIT_KINDS.indexOf(kind) + 1;
  const filter = { ...placeOf(topic, name), kind: number, cause, prefix, limit: limit || PAGE_GROUPS };
  const isOnlyRetrying = kind === 'retrying';
  // With the kind, the flag only makes an earlier release refuse the request in a known way.
  const pageAfter = (last: string) =>
    droppingUnknown(
      { ...filter, withRetrying: withRetrying || isOnlyRetrying, after: last },
      isOnlyRetrying ? [] : ['withRetrying'],
      (request) => sender.call('ListWaitingGroups', request, call),
    ).catch(unsupportedIf(isOnlyRetrying || cause !== '', 'this filter of waiting groups'));
  return (async function* () {
    for (let last = after; ; ) {
      const { groups } = await pageAfter(last);
      for (const group of groups) yield { ...group, kind: WAIT_KINDS[group.kind - 1] ?? 'parked' };
      if (limit > 0 || groups.filter(({ group }) => group !== '').length < PAGE_GROUPS) return;
      last = groups.at(-1)?.group ?? '';
    }
  })();
}
