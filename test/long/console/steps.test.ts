import { expect, onTestFinished, test } from 'vitest';
import { openBrowser } from '../../support/browser.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { parkWithState } from '../ledger/steps/parked-state.ts';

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

test("a subscription's screen lists the states in pages, as text", async () => {
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const nodes = await ProcessCluster.start();
  onTestFinished(() => nodes.destroy());
  const { admin } = nodes.cluster;
  await admin.topics.create({ name: 'accounts', partitions: 2 });
  await admin.subscriptions.create({ topic: 'accounts', name: 'ledger', steps: true });
  const groups = Array.from({ length: 60 }, (_, at) => `<i>${at}`);
  const producer = nodes.cluster.producer();
  await producer.send(
    'accounts',
    groups.map((group) => ({ group, value: 'x' })),
  );
  await producer.close();
  for (const group of groups) await admin.subscriptions.setState('accounts', 'ledger', group, `<b>${group}`);
  const page = await browser.newPage();
  const press = (name: string) => page.getByRole('button', { name }).click();
  const cells = page.locator('td[data-name=State] > .long');
  const shown = () => expect.poll(() => cells.allTextContents(), { timeout: 30_000 });
  await page.goto(`http://127.0.0.1:${nodes.ports[0]?.http}/#subscriptions/accounts/ledger`);
  await press('List states');
  await shown().toHaveLength(50);
  const first = await cells.allTextContents();
  await press('Next states');
  await shown().toHaveLength(10);
  const all = [...first, ...(await cells.allTextContents())];
  expect(all.sort()).toEqual(groups.map((group) => `<b>${group}`).sort());
  await press('Previous states');
  await shown().toEqual(first);
  await page.getByLabel("Start of the group's name").fill('<i>59');
  await press('List states');
  await shown().toEqual(['<b><i>59']);
});
