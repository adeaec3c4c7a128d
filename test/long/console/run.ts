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
/** The nodes take a sample every 20 s, and a chart is three minutes wide. */
const SAMPLING_MILLISECONDS = 130_000;

const [directory] = process.argv.slice(2);
const browser = await openBrowser();
const nodes = await ProcessCluster.start();
/** A consumer that outlives its cluster throws, and would hide the error that ended the script. */
const consumers: { close(): Promise<void> }[] = [];
try {
  consumers.push((await startPartnerOutage(nodes.cluster, 10_000)).consumer);
  const incident = await Incident.start(nodes, 'orders', 2_000);
  consumers.push(incident);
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
  const resolve = async (cause: string, button: string): Promise<void> => {
    await page.goto(`${address}#parked`);
    const row = page.getByRole('article', { name: cause }).locator('details').first();
    // While there are only a few causes, their rows are open from the start.
    if ((await row.getAttribute('open')) === null) await row.locator('summary').first().click();
    await row.getByRole('button', { name: button }).click();
  };
  await resolve('payment', 'Retry 600');
  await page.getByLabel('Why').fill('the payment service is back');
  await page.getByLabel('Your name').fill('Ann');
  await page.getByLabel('per second').fill('3');
  await page.getByRole('dialog').getByRole('button', { name: 'Retry' }).click();
  await page.goto(`${address}#/`);
  console.log(`Waiting ${SAMPLING_MILLISECONDS / 1_000} s for the samples of the charts ...`);
  await pause(SAMPLING_MILLISECONDS);
  await page.getByRole('img', { name: 'Unsettled messages: peak' }).waitFor();
  await page.screenshot({ path: 'docs/console.png', fullPage: true });
  console.log('Wrote docs/console.png');
  for (const screen of SCREENS) {
    await page.goto(`${address}#${screen}`);
    await shoot(screen.replaceAll('/', '-'));
  }
  await resolve('customer', 'Discard');
  await shoot('dialog');
  await page.goto(`${address}runbooks#16`);
  await shoot('runbooks');
  const error = { code: 'UNAUTHENTICATED', message: 'this cluster needs a token' };
  await page.route('**/api/*', (route) => route.fulfill({ status: 401, json: { error } }));
  await page.goto(address);
  await shoot('sign-in');
} finally {
  await Promise.allSettled(consumers.map((consumer) => consumer.close()));
  await browser.close();
  await nodes.destroy();
}
