import { expect, it } from 'vitest';
import { newCluster } from '../../support/restored-cluster.ts';
import { Application } from './application.ts';
import { TOPIC } from './books.ts';

it('doubles nothing if the relay dies between send and delete, for longer than idWindow', async () => {
  const nodes = await newCluster([1]);
  await nodes.start([], []);
  await Application.run(nodes, async (application) => {
    await application.start('relay');
    await application.killBeforeDelete(() => application.book('ann', 1, 2));
    expect((await application.books()).topic).toEqual({ ann: [1, 2] });
    expect(await application.rowsIn('seriatim_public.seriatim_outbox')).toBe(2);

    // The window is over when the group forgets an id that is younger than the relay's send.
    const producer = nodes.cluster.producer();
    const probe = () => producer.send(TOPIC, { group: 'ann', value: '0' }, { id: 'probe' });
    const { sequence } = await probe();
    await expect.poll(async () => (await probe()).sequence).toBeGreaterThan(sequence);

    await application.book('ann', 3);
    await application.start('relay');
    await application.sent();
    expect((await application.books()).topic).toEqual({ ann: [1, 2, 0, 0, 3] });
  });
});
