import { expect, it, onTestFinished, vi } from 'vitest';
import { TestBroker } from '../../src/index.ts';

it('warns about a call from a step, but not about calls of a server in the same process', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await using broker = await TestBroker.start();
  const schema = { '~standard': { version: 1, validate: (value: unknown) => ({ value }) } } as const;
  const topic = broker.cluster.topic('t', { schema });
  await topic.create({ partitions: 1 });
  await topic.createSubscription('s', { steps: true });
  const call = (group: string): Promise<unknown> => topic.call('s', { group, value: 1 });
  let proceed = (): void => {};
  let begin = (): void => {};
  const gate = new Promise<void>((resolve) => {
    proceed = resolve;
  });
  const begun = new Promise<void>((resolve) => {
    begin = resolve;
  });
  void topic.consumer({ subscription: 's', steps: true }).run(async ({ group }, step) => {
    if (group !== 'payer') return step.reply(group);
    begin();
    await gate;
    step.reply(await call('payee'));
  });
  const paid = call('payer');
  await begun;
  const visit = call('visitor');
  expect(warn).not.toHaveBeenCalled();
  proceed();
  expect(await Promise.all([paid, visit])).toEqual(['payee', 'visitor']);
  expect(warn.mock.calls).toEqual([[expect.stringContaining('step.emit'), 'SeriatimWarning']]);
});
