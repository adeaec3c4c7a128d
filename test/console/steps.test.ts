import { expect, onTestFinished, test } from 'vitest';
import { parkWithState } from '../steps/parked-state.ts';
import { ProcessCluster } from '../support/process-cluster.ts';
import { openBrowser } from './browser.ts';

test('the group screen corrects a state, asks in a rewind what happens to it, and deletes a group', async () => {
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const nodes = await ProcessCluster.start();
  onTestFinished(() => nodes.destroy());
  await parkWithState(nodes.cluster, 'accounts');
  const page = await browser.newPage();
  const press = (name: string) => page.getByRole('button', { name }).click();
  const state = () =>
    expect.poll(() => page.locator('h2:text("Stored state") + pre').textContent(), { timeout: 30_000 });
  await page.goto(`http://127.0.0.1:${nodes.ports[0]?.http}/#group/accounts/ledger/a`);
  await state().toBe('first');

  await press('Correct its state');
  await page.getByLabel('New state').fill('<b>größer</b>');
  for (const field of await page.locator('dialog input').all()) await field.fill('me');
  await press('Set the state');
  await state().toBe('<b>größer</b>');

  await nodes.cluster.admin.groups.resolve('accounts', 'ledger', 'a', { type: 'skip' });
  await press('Rewind: deliver again');
  await page.locator('dialog select:invalid').selectOption('Clear it');
  await page.locator('dialog [name=why]').fill('replay');
  await press('Rewind the group');
  await state().toBe('(none)');

  await press("Delete this group's data");
  await page.getByLabel('Yes, delete it').check();
  await press('Delete the group');
  await page.getByText('Group a is deleted.').waitFor();
  const left = nodes.cluster.reader().read({ topic: 'accounts', group: 'a', untilEnd: true });
  expect(await left.next()).toMatchObject({ done: true });
});
