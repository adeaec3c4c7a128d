import { expect, it } from 'vitest';
import { producerNameFindings } from '../../../src/api/admin/limit-findings.ts';
import { overviewOf } from '../../../src/api/admin/overview.ts';
import { FakeMetaShard, registerNodes, topicCommand } from '../../meta/fakes.ts';
import { createCommand } from '../../meta/subscription-command.ts';

it('gives one finding for a subscription that holds many ids', () => {
  const meta = new FakeMetaShard(3);
  registerNodes(meta, 3);
  meta.apply(topicCommand('t', 2, 3));
  const state = meta.state(1);
  const [topic] = state.topics();
  meta.apply(createCommand(topic.id, 's', 'token'));
  const overviewAt = (...ratios: number[]) => {
    const partitions = topic.partitions.map(({ shard }, at) => {
      const idHolders = [{ subscription: 1, count: 1, ratio: ratios[at] }];
      return { shard, messages: 0, behind: [], idHolders };
    });
    return overviewOf(state, [{ node: 1, partitions, subscriptions: [], sleepDamage: [] } as never], 1, 0);
  };
  const [few, many] = [overviewAt(0.09, 0.09), overviewAt(0.5, 0.2)];
  expect(few.findings.filter(({ runbook }) => runbook === 24)).toEqual([]);
  expect(many.findings.filter(({ runbook }) => runbook === 24)).toMatchObject([
    { runbook: 24, topic: 't', problem: expect.stringMatching(/s of t .* 50 %/) },
  ]);
  expect(many.notes).toEqual([]);
});

it('warns from 80,000 producer names on', () => {
  expect([...producerNameFindings(79_999)]).toEqual([]);
  expect([...producerNameFindings(80_000)]).toMatchObject([{ runbook: 25 }]);
});
