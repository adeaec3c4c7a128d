/** The fields by which a request names a subscription or a group. */

import type { ExplainGroupRequest } from '@seriatim/protocol';
import { nameText } from '../contracts/request-checks.ts';
import type { NewSubscription } from './subscription-info.ts';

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
