/** Cuts the lists of an overview so that many troubles of one kind hide no other trouble. */
import type { Cause, Finding } from '@seriatim/protocol';
import { largestCauses } from '../../contracts/causes.ts';

/** Findings of one kind have the same advice, apart from the command after its colon. */
export const fairFindings = (findings: readonly Finding[], count: number): Finding[] =>
  fairShare(findings, count, ({ advice, runbook }) => `${runbook} ${advice.split(':')[0]}`);

/** The largest causes of each subscription. The largest of all comes first. */
export const fairCauses = (causes: readonly Cause[], count: number): Cause[] =>
  fairShare(largestCauses(causes, causes.length), count, (one) => `${one.topic} ${one.subscription}`);

/** Chooses the first item of each kind, then the second of each, and so on. The order stays. */
function fairShare<Item>(items: readonly Item[], count: number, kindOf: (item: Item) => string): Item[] {
  const counts = new Map<string, number>();
  const ranked = items.map((item, at) => {
    const kind = kindOf(item);
    const rank = counts.get(kind) ?? 0;
    counts.set(kind, rank + 1);
    return { item, at, rank };
  });
  const chosen = ranked.sort((a, b) => a.rank - b.rank).slice(0, count);
  return chosen.sort((a, b) => a.at - b.at).map(({ item }) => item);
}
