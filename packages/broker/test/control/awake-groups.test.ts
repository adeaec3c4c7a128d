import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { ManualClock, REAL_TURNS } from '../../../testkit/test/support/manual-clock.ts';
import type { AwakeCount } from '../../src/contracts/awake-count.ts';
import type { TopicView } from '../../src/contracts/cluster.ts';
import { AwakeGroups } from '../../src/control/awake-groups.ts';

const counted = (reasons: Record<string, number>, isExact = true): Promise<AwakeCount> =>
  Promise.resolve({
    reasons: Object.entries(reasons).map(([reason, groups]) => ({ reason, groups })),
    isExact,
  });

/** A full topic with a partition for each answer. */
function fullTopic(answers: readonly (() => Promise<AwakeCount>)[]) {
  const clock = new ManualClock(REAL_TURNS);
  const partitions = answers.map((_, shard) => ({ shard }));
  const topic = { id: 1, name: 't', groupsMax: 10, partitions } as unknown as TopicView;
  const asked: number[] = [];
  const at = (shard: number) => {
    asked.push(shard);
    return { awakeGroups: answers[shard] };
  };
  const state = { topicById: () => topic, routeCount: () => 10 };
  const groups = new AwakeGroups({ administration: { at }, clock, state } as never);
  return { asked, clock, groups, topic };
}

describe('the reasons of a full topic', () => {
  it('are summed, with the largest first, and a failed partition is unknown', async () => {
    const { groups, topic } = fullTopic([
      () => counted({ recent: 3, progress: 1 }),
      () => counted({ progress: 4, novel: 1 }, false),
      () => Promise.reject(new RefusalError('NO_LEADER', 'no leader')),
    ]);
    const { reasons, advice } = await groups.explain(topic);
    expect(reasons).toBe(
      'Why they stay awake: about 5 groups parked, paused or behind in a subscription; ' +
        'about 3 groups used recently; about 1 group kept by "novel"; unknown for 1 partition.',
    );
    expect(advice).toMatch(/^Resolve parked groups.*raise --groups-max\.$/);
  });

  it('are counted once for many refusals, and a silent partition delays only the first', async () => {
    const { asked, clock, groups, topic } = fullTopic([
      () => counted({ recent: 3 }),
      () => new Promise(() => {}),
    ]);
    const first = groups.prepareRefusal(topic.id);
    clock.advance(100);
    await first;
    for (let left = 1_000; left > 0; left--) await groups.prepareRefusal(topic.id);
    expect(groups.refusal(topic).message).toContain('3 groups used recently; unknown for 1 partition.');
    expect(asked).toEqual([0, 1]);
    clock.advance(3_000);
    groups.refusal(topic);
    expect(asked).toEqual([0, 1, 0, 1]);
  });
});
