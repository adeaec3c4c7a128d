import { CONSUME_EVENT_KIND_ATTACHED, CONSUME_EVENT_KIND_LEADER_CHANGED } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import { consumeStream, pass } from './consuming.ts';

describe("a consumer's stream, when the topic gets more partitions", () => {
  it('is attached to new partitions of the topic, and told once who leads the others', async () => {
    const { cluster, events, open } = consumeStream();
    await open();
    cluster.grow(2, 0, 1);
    await pass(300);
    expect(events().slice(2)).toMatchObject([
      { kind: CONSUME_EVENT_KIND_LEADER_CHANGED, partition: 3, leaderAddress: 'host2:7101' },
      { kind: CONSUME_EVENT_KIND_ATTACHED, partition: 5 },
    ]);
    cluster.lead(4, 2);
    await pass(600);
    expect(events().slice(4)).toMatchObject([
      { kind: CONSUME_EVENT_KIND_LEADER_CHANGED, partition: 4, leaderAddress: 'host2:7101' },
    ]);
  });

  it('resumes in a partition that the node has not heard of when it has', async () => {
    const lease = {
      resumeGroups: ['a'],
      resumePartitions: [3],
      resumeRouteEpochs: [1],
      resumeTokenEpochs: [3],
      resumeTokenCounters: [7],
      resumeSequences: [4],
      resumeHeadOffsets: [0],
      resumeHeadAttempts: [0],
      resumeSettledSequences: [3],
    };
    for (const [grows, code] of [
      [true, 'NOT_READY'],
      [false, 'INVALID_REQUEST'],
    ] as const) {
      const { cluster, wire, open } = consumeStream();
      cluster.catchUp = async () => {
        if (grows) cluster.grow(1);
      };
      await open(lease);
      expect(wire.ended).toMatchObject([{ code }]);
    }
  });
});
