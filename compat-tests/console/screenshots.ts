/**
 * Takes screenshots of every screen of the console, wide and light as well as narrow and dark, with the data
 * of a small shop, and renews docs/guides/console.png. `--out` names the folder for the others.
 */
import { copyFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { killBrokers } from '../../tests/support/broker-process';
import { readOptions } from '../../tests/support/options';
import { launchBrowser, Tab } from './browser';
import { startClients, startShop } from './shop';

/** The name of each picture, its path, and the button to click there. */
const SCREENS: readonly (readonly [string, string, string?])[] = [
  ['topics', 'topics'],
  ['record', 'topics/orders?record=orders:0:100'],
  ['fields', 'topics/orders?view=fields'],
  ['changes', 'topics/shop.public.customers?record=shop.public.customers:0:36'],
  ['resend', 'topics/orders?record=orders:0:100', 'Edit and resend'],
  ['no-records', 'topics/orders.dead-letter'],
  ['partitions', 'topics/orders/partitions'],
  ['topic-clients', 'topics/orders/clients'],
  ['topic-events', 'topics/emails/events'],
  ['settings', 'topics/orders/settings'],
  ['search', 'search?q=value.total>200'],
  ['no-match', 'search?q=status:paid'],
  ['groups', 'groups'],
  ['group', 'groups/shipping'],
  ['group-lag', 'groups/analytics'],
  ['reset', 'groups/analytics', 'Reset offsets'],
  ['schemas', 'schemas'],
  ['subject', 'schemas/payments-value'],
  ['client', 'clients?client=mailer,User:ANONYMOUS,127.0.0.1'],
  ['events', 'events', 'Go to'],
  ['tests', 'tests'],
  ['overview', 'overview'],
];

async function capture(tab: Tab, file: string): Promise<void> {
  await tab.page.locator('h1').waitFor();
  // Lets the view replace the previous one and finish its requests. A picture that is too early harms no test.
  await delay(500);
  await tab.counts(tab.page.locator('.loading'), 0);
  await tab.page.screenshot({ path: file });
}

async function main(): Promise<void> {
  const { out = join(tmpdir(), 'pyralog-screenshots') } = readOptions({ out: 'text' });
  const [browser, broker] = await Promise.all([launchBrowser(), startShop()]);
  try {
    const clients = await startClients(broker);
    const [tab, sampler] = [await Tab.open(browser, broker.url), await Tab.open(browser, broker.url)];
    const { page } = tab;
    await tab.visit('topics/orders');
    await tab.rows().nth(3).click();
    await capture(tab, join(out, 'records.png'));
    copyFileSync(join(out, 'records.png'), 'docs/guides/console.png');

    // The charts need traffic, and a page that samples it.
    await sampler.visit('overview');
    const traffic = setInterval(
      () => void clients.sell(Math.round(6 + 4 * Math.sin(Date.now() / 3000))),
      250,
    );
    for (const [name, path, button] of SCREENS) {
      await tab.visit(path);
      if (button !== undefined) await tab.click(button);
      await capture(tab, join(out, `${name}.png`));
      await page.emulateMedia({ colorScheme: 'dark' });
      await page.setViewportSize({ width: 800, height: 700 });
      await capture(tab, join(out, `${name}-dark-800.png`));
      await page.emulateMedia({ colorScheme: 'light' });
      await page.setViewportSize({ width: 1280, height: 700 });
    }
    clearInterval(traffic);
    await clients.stop();
    console.log([`Wrote docs/guides/console.png and ${out}`, ...tab.incidents].join('\n'));
  } finally {
    await Promise.all([browser.close(), killBrokers()]);
  }
}

void main();
