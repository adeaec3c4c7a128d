import { expect, it } from 'vitest';
import { withReadableEmits } from '../../../src/api/admin/readable-emits.ts';
import { excerptOf } from '../../../src/contracts/step-list.ts';
import { definition } from '../../partition/fake-definitions.ts';
import { FakeCluster } from '../fakes.ts';

it('does not look at the target of an emit that the caller may not read, and gives no value', async () => {
  const { clock, state } = new FakeCluster(1, 1).context(1);
  const context = { clock, state };
  const emit = { topic: definition(1).topic, group: 'g', value: excerptOf(Buffer.from('secret')) };
  const caller = { identity: { grants: ['consume:other', 'produce:orders'] } };
  // The context lacks all that a read needs, so a look would throw.
  const records = await withReadableEmits({ context }, [{ timeMs: 1, emits: [emit] }], caller);
  expect(records).toEqual([
    { timeMs: 1, emits: [{ topic: 'orders', group: 'g', value: null, isMissing: false }] },
  ]);
});
