/** See scripts/screenshots.mjs. */
import { join } from 'node:path';
import { pause } from '../../../scripts/lib/node-process.mjs';
import { openBrowser } from '../../support/browser.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { Incident } from './incident.ts';
import { startPartnerOutage } from './partner-outage.ts';

const SCREENS = [
  'overview',
  'parked',
  'group/webhooks/deliver/shop-1',
  'subscriptions/webhooks/deliver',
  'group/orders/billing/order-12',
  'subscriptions',
  'cluster',
  'topics',
  'topics/orders',
  'subscriptions/orders/billing',
];
const LOOKS = [
  ['light', 1_140],
  ['dark', 1_140],
  ['light', 375],
] as const;

const [directory] = process.argv.slice(2);
const browser = await openBrowser();
const nodes = await ProcessCluster.start();
try {
  const outage = await startPartnerOutage(nodes.cluster, 10_000);
  const incident = await Incident.start(nodes, 'orders', 2_000);
  incident.isFixed = () => true;
  const page = await browser.newPage({ viewport: { width: 1_140, height: 860 } });
  const address = `http://127.0.0.1:${nodes.ports[0]?.http}/`;
  const shoot = async (name: string): Promise<void> => {
    for (const [colorScheme, width] of directory === undefined ? [] : LOOKS) {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize({ width, height: 860 });
      await pause(500);
      await page.screenshot({ path: join(directory ?? '', `${name}-${colorScheme}-${width}.png`) });
    }
  };
  await page.goto(`${address}#parked`);
  await page.locator('summary', { hasText: 'payment' }).click();
  await page.getByRole('button', { name: 'Retry 600' }).click();
  await page.getByLabel('Why').fill('the payment service is back');
  await page.getByLabel('Your name').fill('Ann');
  await page.getByLabel('per second').fill('5');
  await page.getByRole('dialog').getByRole('button', { name: 'Retry' }).click();
  await page.goto(`${address}#/`);
  // The charts need a few samples.
  await pause(60_000);
  await page.screenshot({ path: 'docs/console.png' });
  for (const screen of SCREENS) {
    await page.goto(`${address}#${screen}`);
    await shoot(screen.replaceAll('/', '-'));
  }
  await page.goto(`${address}#parked`);
  await page.locator('summary').first().click();
  await page.getByRole('button', { name: 'Discard' }).first().click();
  await shoot('dialog');
  await page.goto(`${address}runbooks#16`);
  await shoot('runbooks');
  const error = { code: 'UNAUTHENTICATED', message: 'this cluster needs a token' };
  await page.route('**/api/*', (route) => route.fulfill({ status: 401, json: { error } }));
  await page.goto(address);
  await shoot('sign-in');
  await incident.close();
  await outage.consumer.close();
} finally {
  await browser.close();
  await nodes.destroy();
}
