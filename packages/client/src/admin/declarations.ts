/** The requests behind `create` and `ensure`, and their reports in the words of the SDK. */
import {
  type DeclareSubscriptionRequest,
  optionName,
  protoName,
  type DeclarationReport as ReportedDeclaration,
  type SettingDifference as ReportedDifference,
  type Setting,
  SUBSCRIPTION_SETTINGS,
  TOPIC_SETTINGS,
} from '@seriatim/protocol';
import { callOptions, present } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import type { RequestSender } from '../connection/request-sender.ts';
import {
  createRequest,
  NEW_SUBSCRIPTION,
  type NewSubscription,
  type Subscription,
  subscriptionOf,
} from './subscription-info.ts';

/** A setting whose value was not the wanted one. `alter` takes `{ [setting]: wanted }`. */
export interface SettingDifference {
  /** Its name in `create` and `alter`, such as `idWindow`. */
  readonly setting: string;
  /** A duration is a text with a unit, such as `'30d'`, or 0. */
  readonly found: number | boolean | string | readonly string[];
  readonly wanted: number | boolean | string | readonly string[];
}

/** What `ensure` has done. */
export interface DeclarationReport {
  /** True if it was missing. Processes that start together can all get true. */
  readonly created: boolean;
  /** The settings that it has raised. */
  readonly changed: readonly SettingDifference[];
  /** The settings that differ from yours, and stay as they are. */
  readonly kept: readonly SettingDifference[];
  /**
   * Only if it has created a subscription whose start asks for messages that retention has removed.
   * Up to this many are missing.
   */
  readonly removedMessages?: number;
}

/** What `create` gives: the topic or subscription, and how it differs from yours. */
export type Created<Found> = Found & Pick<DeclarationReport, 'kept' | 'removedMessages'>;

const SETTINGS: ReadonlyMap<string, Setting> = new Map(
  Object.entries({ ...TOPIC_SETTINGS, ...SUBSCRIPTION_SETTINGS }).map(([name, one]) => [
    protoName(name),
    one,
  ]),
);

/** Of these fields of a request, the ones that the caller has given, by their names in the API. */
export const namedIn = (given: object, fields: readonly string[]): string[] =>
  fields.filter((field) => optionName(field) in given).map(protoName);

export function reportOf(report: ReportedDeclaration | null): DeclarationReport {
  const { created, changed, kept, removedMessages } = present(report, 'the declaration');
  return {
    created,
    changed: changed.map(differenceOf),
    kept: kept.map(differenceOf),
    ...(removedMessages ? { removedMessages } : {}),
  };
}

export async function declareSubscription(
  sender: RequestSender,
  subscription: NewSubscription,
  mode: Pick<DeclareSubscriptionRequest, 'ensure' | 'firstOnly'>,
  options: CallOptions,
): Promise<{ readonly found: Subscription; readonly report: DeclarationReport }> {
  const given = NEW_SUBSCRIPTION(subscription, 'subscription');
  const named = namedIn(given, [...Object.keys(SUBSCRIPTION_SETTINGS), 'steps']);
  const request = { subscription: createRequest(given), named, ...mode };
  const answer = await sender.call('DeclareSubscription', request, callOptions(options));
  return { found: subscriptionOf(present(answer.subscription, given.name)), report: reportOf(answer.report) };
}

/**
 * Like `subscriptions.ensure`, but it does not take the place of a deleted subscription with steps.
 * Throws UNKNOWN_SUBSCRIPTION then.
 */
export async function ensureFirstSubscription(
  sender: RequestSender,
  subscription: NewSubscription,
  options: CallOptions = {},
): Promise<DeclarationReport> {
  return (await declareSubscription(sender, subscription, { ensure: true, firstOnly: true }, options)).report;
}

function differenceOf({ setting, found, wanted }: ReportedDifference): SettingDifference {
  const name = optionName(setting.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase()));
  // The tables lack `partitions` and `replicas`.
  const kind = (SETTINGS.get(setting)?.option ?? '--count <n>').split(' ')[1];
  return { setting: name, found: valueIn(found, kind), wanted: valueIn(wanted, kind) };
}

/** Reads a value as the command line has it. `kind` is the placeholder of its option. */
function valueIn(text: string, kind: string | undefined): SettingDifference['found'] {
  switch (kind) {
    case undefined:
      return text === 'true';
    case '<n>':
    case '<size>':
      return Number(text);
    case '<time>':
      return text === '0' ? 0 : text;
    case '<topics>':
      return text === '' ? [] : text.split(',');
    default:
      return text;
  }
}
