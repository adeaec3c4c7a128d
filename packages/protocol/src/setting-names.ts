/** Finds settings by the names that requests and users give for them. */
import { RefusalError } from './errors.ts';
import { protoName } from './setting.ts';
import { SUBSCRIPTION_SETTINGS, type SubscriptionSetting } from './subscription-settings.ts';
import { TOPIC_SETTINGS, type TopicSettings } from './topic-settings.ts';

/** The setting with this field in the proto file. Throws INVALID_REQUEST if a topic has none. */
export const topicSettingNamed = (field: string): keyof TopicSettings =>
  settingNamed('topic', TOPIC_SETTINGS, field);

/** The same for a subscription. */
export const subscriptionSettingNamed = (field: string): SubscriptionSetting =>
  settingNamed('subscription', SUBSCRIPTION_SETTINGS, field);

function settingNamed<Name extends string>(
  owner: string,
  settings: Readonly<Record<Name, unknown>>,
  field: string,
): Name {
  const names = Object.keys(settings) as Name[];
  const found = names.find((name) => protoName(name) === field);
  if (found !== undefined) return found;
  const known = names.map(protoName).join(', ');
  throw new RefusalError(
    'INVALID_REQUEST',
    `a ${owner} has no setting "${field}" to change; it has ${known}`,
  );
}

/** A longer name is cut before it is compared, because the work grows with its length. */
const COMPARED_CHARACTERS_MAX = 60;

/** The known name that is most like `name`. It prefers a name that begins like `name`. */
export function nearestName(name: string, known: readonly string[]): string | undefined {
  const given = name.slice(0, COMPARED_CHARACTERS_MAX).toLowerCase();
  const score = (candidate: string): number => {
    const lower = candidate.toLowerCase();
    return distance(given, lower.slice(0, given.length)) + distance(given, lower) / 4;
  };
  return known.toSorted((a, b) => score(a) - score(b))[0];
}

/** How many characters must be inserted, removed or replaced to turn one text into the other. */
function distance(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let line = 0; line < from.length; line++) {
    const above = row;
    let left = line + 1;
    row = above.map((cost, index) => {
      if (index === 0) return left;
      const replaced = (above[index - 1] as number) + (from[line] === to[index - 1] ? 0 : 1);
      left = Math.min(replaced, cost + 1, left + 1);
      return left;
    });
  }
  return row[to.length] as number;
}
