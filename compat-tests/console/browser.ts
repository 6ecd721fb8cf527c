/** A headless browser on the console of a broker process. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import axe from 'axe-core';
import { Kafka, logLevel } from 'kafkajs';
import { type Browser, chromium, type Locator, type Page } from 'playwright-core';
import { type BrokerProcess, startBrokerProcess } from '../../tests/support/broker-process';
import { WAIT_TIMEOUT_MS, waitUntil } from '../../tests/support/wait';
import { launchFirefox, takeDownload } from './firefox';

/** A name of this machine that browsers do not treat as local. */
export const PROXY_HOST = 'kafka.example.com';

const isFirefox = process.env.FIREFOX !== undefined;

export function launchBrowser(): Promise<Browser> {
  if (isFirefox) return launchFirefox(process.env.FIREFOX!, PROXY_HOST, downloads);
  const paths = ['/usr/bin/google-chrome', '/usr/bin/chromium', '/usr/bin/chromium-browser'];
  const executablePath = process.env.CHROMIUM ?? paths.find((path) => existsSync(path));
  if (executablePath === undefined) throw new Error('Install Chromium, or set CHROMIUM to its path.');
  const args = [
    '--disable-lcd-text',
    '--font-render-hinting=none',
    `--host-resolver-rules=MAP ${PROXY_HOST} 127.0.0.1`,
  ];
  return chromium.launch({ executablePath, args });
}

export interface ConsoleBroker {
  readonly url: string;
  readonly address: string;
  readonly process: BrokerProcess;
  client(clientId: string): Kafka;
}

const folders: string[] = [];
process.once('exit', () => {
  for (const folder of folders) rmSync(folder, { recursive: true, force: true });
});

/** A folder that is removed when this process exits. */
export function temporaryFolder(): string {
  folders.push(mkdtempSync(join(tmpdir(), 'pyralog-console-')));
  return folders.at(-1)!;
}

const downloads = temporaryFolder();

/** @param args  Flags of `pyralog start`. Ports are free ones unless they name others. */
export async function startBroker(
  seed: readonly object[],
  args: readonly string[] = [],
  folder = temporaryFolder(),
): Promise<ConsoleBroker> {
  const file = join(folder, 'seed.jsonl');
  writeFileSync(file, seed.map((line) => `${JSON.stringify(line)}\n`).join(''));
  const hasListeners = args.some((arg) => arg === '--port' || arg.startsWith('listeners='));
  const ports = [
    ...(hasListeners ? [] : ['--port', '0']),
    ...(args.includes('--admin-port') ? [] : ['--admin-port', '0']),
  ];
  const seeds = seed.length === 0 ? [] : ['--seed', file];
  const broker = await startBrokerProcess({
    args: ['--data-dir', join(folder, 'data'), ...seeds, ...ports, ...args],
  });
  const { address } = broker;
  return {
    url: `http://localhost:${await broker.adminPort()}/`,
    address,
    process: broker,
    client: (clientId) => new Kafka({ clientId, brokers: [address], logLevel: logLevel.NOTHING }),
  };
}

export const overrides = (...settings: string[]): string[] =>
  settings.flatMap((setting) => ['--override', setting]);

/** A tab, with the steps that the cases share. */
export class Tab {
  /** Exceptions, violations of the content security policy, alerts, and requests to other origins. */
  readonly incidents: string[] = [];

  private constructor(
    readonly page: Page,
    readonly url: string,
  ) {}

  static async open(browser: Browser, url: string, timezoneId = 'UTC'): Promise<Tab> {
    const page = await browser.newPage({
      viewport: { width: 1280, height: 700 },
      timezoneId,
      ignoreHTTPSErrors: true,
    });
    const tab = new Tab(page, url);
    page.setDefaultTimeout(WAIT_TIMEOUT_MS);
    page.on('pageerror', (error) => tab.incidents.push(error.stack ?? error.message));
    page.on('dialog', (dialog) => tab.incidents.push(`alert: ${dialog.message()}`));
    page.on('request', (request) => request.url().includes(url) || tab.incidents.push(request.url()));
    page.on('console', (message) => {
      if (/Content Security Policy|Trusted/i.test(message.text())) tab.incidents.push(message.text());
    });
    return tab;
  }

  /** Call before the first visit. Firefox cannot emulate the system's preference, so it gets the console's own setting. */
  async prefer(colorScheme: 'light' | 'dark'): Promise<void> {
    // The script also runs on about:blank, which has no storage.
    const script = `if (location.host) localStorage.setItem('pyralog.theme', '${colorScheme}')`;
    if (isFirefox) await this.page.addInitScript(script);
    else await this.page.emulateMedia({ colorScheme });
  }

  /** @param path  What follows `#/`. */
  async visit(path: string): Promise<void> {
    await this.page.goto(`${this.url}#/${path}`);
  }

  rows(table = 'Records'): Locator {
    return this.page.locator(`.table[aria-label="${table}"] tbody tr`);
  }

  click(name: string): Promise<void> {
    return this.page.getByRole('button', { name, exact: true }).last().click();
  }

  /** Clicks the button whose name contains `button`, and returns the file that the browser saves. */
  async download(button: string): Promise<{ name: string; path: string }> {
    const click = () => this.page.getByRole('button', { name: button }).last().click();
    if (isFirefox) {
      const path = join(temporaryFolder(), 'download');
      await click();
      return { name: await takeDownload(downloads, path), path };
    }
    const [file] = await Promise.all([this.page.waitForEvent('download'), click()]);
    return { name: file.suggestedFilename(), path: await file.path() };
  }

  /** Closes a dialog that has been edited. */
  async discard(): Promise<void> {
    await this.click('Cancel');
    await this.click('Discard');
  }

  fill(label: string, text: string): Promise<void> {
    return this.page.getByLabel(label, { exact: true }).last().fill(text);
  }

  async choose(label: string, option: string): Promise<void> {
    await this.page.getByLabel(label, { exact: true }).last().selectOption({ label: option });
  }

  /** Saves a picture of the screen if SCREENSHOTS names a folder. */
  async picture(name: string): Promise<void> {
    if (process.env.SCREENSHOTS)
      await this.page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}.png`) });
  }

  async inspect(name: string): Promise<void> {
    await this.picture(name);
    await this.audit();
  }

  async enter(label: string, text: string): Promise<void> {
    await this.fill(label, text);
    await this.page.keyboard.press('Enter');
  }

  /** Waits until the text of the elements, with runs of white space as one space, contains each of `expected`. */
  async sees(where: string | Locator, ...expected: (string | RegExp)[]): Promise<void> {
    const locator = typeof where === 'string' ? this.page.locator(where) : where;
    const text = async () => (await locator.allInnerTexts()).join(' ').replace(/\s+/g, ' ');
    const check = async () => {
      const found = await text();
      return expected.every((each) => (typeof each === 'string' ? found.includes(each) : each.test(found)));
    };
    const state = async () => (await text()) || this.page.locator('body').allInnerTexts();
    await waitUntil(`${expected.join(', ')} in ${where}`, check, {
      timeoutMs: WAIT_TIMEOUT_MS,
      intervalMs: 40,
      state,
    });
  }

  async counts(locator: Locator, count: number): Promise<void> {
    const options = { timeoutMs: WAIT_TIMEOUT_MS, intervalMs: 40, state: () => locator.allInnerTexts() };
    await waitUntil(`${count} of ${locator}`, async () => (await locator.count()) === count, options);
  }

  /** Fails on a serious or critical finding of axe, and if the page is wider than its window. */
  async audit(): Promise<void> {
    if (await this.page.evaluate('typeof axe === "undefined"')) await this.page.evaluate(axe.source);
    const violations = await this.page.evaluate<axe.Result[]>(
      'axe.run({ resultTypes: ["violations"], preload: false }).then((result) => result.violations)',
    );
    const serious = violations.filter(({ impact }) => impact === 'serious' || impact === 'critical');
    const lines = serious.map(
      ({ id, nodes }) => `${id}: ${nodes[0]?.html.slice(0, 200)} ${nodes[0]?.failureSummary}`,
    );
    assert.equal(lines.join('\n'), '', `${this.page.url()}\n${lines.join('\n')}`);
    assert.equal(await this.page.evaluate('document.documentElement.scrollWidth - innerWidth'), 0);
  }
}
