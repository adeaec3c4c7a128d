/** The fields by which a request names a subscription or a group. */

import type { ExplainGroupRequest } from '@seriatim/protocol';
import { type Check, invalidArgument } from '../contracts/arguments.ts';
import { nameText } from '../contracts/request-checks.ts';
import type { NewSubscription } from './subscription-info.ts';

const NARROWING_ADVICE = 'give a name, or leave it out to mean all';

/** An optional name that narrows a call. On the wire, the empty name means all. */
export const oneName: Check<string | undefined> = (value, field) => {
  if (value === '' || value === null) throw invalidArgument(field, `it is empty; ${NARROWING_ADVICE}`);
  return value === undefined ? undefined : nameText(value, field);
};

/** Refuses `undefined` under these keys too: `{ group: user.id }` must never mean all groups. */
export function narrowedBy<T>(
  read: (given: unknown) => T,
  ...keys: readonly (keyof T & string)[]
): typeof read {
  return (given) => {
    const checked = read(given);
    const lost = keys.find((key) => key in Object(given) && checked[key] === undefined);
    if (lost !== undefined) throw invalidArgument(lost, `it is undefined; ${NARROWING_ADVICE}`);
    return checked;
  };
}

/** Checks the names of a group in a topic. */
export function topicGroup(topic: string, group: string): { readonly topic: string; readonly group: string } {
  return { topic: nameText(topic, 'topic'), group: nameText(group, 'group') };
}

/** Checks the names of a subscription. */
export function placeOf(topic: string, name: string): Pick<NewSubscription, 'topic' | 'name'> {
  return { topic: nameText(topic, 'topic'), name: nameText(name, 'name') };
}

/** Checks the names of a group in a subscription. */
export function groupIn(topic: string, name: string, group: string): ExplainGroupRequest {
  return { ...placeOf(topic, name), group: nameText(group, 'group') };
}
