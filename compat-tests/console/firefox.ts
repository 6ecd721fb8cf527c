/** An ordinary Firefox, such as Debian's. Playwright drives it through WebDriver BiDi, which needs no patched build. */
import { readdirSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Browser, firefox } from 'playwright-core';
import { waitUntil } from '../../tests/support/wait';

interface Internals {
  _connection: {
    toImpl(browser: Browser): { _browserSession: { send(method: string, params: object): Promise<unknown> } };
  };
}

/** @param localHost  A name that resolves to this machine. */
export async function launchFirefox(
  executablePath: string,
  localHost: string,
  downloadsPath: string,
): Promise<Browser> {
  const firefoxUserPrefs = { 'network.dns.localDomains': localHost };
  const browser = await firefox.launch({
    channel: 'moz-firefox',
    executablePath,
    firefoxUserPrefs,
    downloadsPath,
  });
  // Playwright 1.66 emulates a colour scheme in every context, and has no option against it. Firefox 153 lacks the command.
  const session = (browser as unknown as Internals)._connection.toImpl(browser)._browserSession;
  const send = session.send.bind(session);
  session.send = async (method, params) =>
    method === 'emulation.setMediaFeaturesOverride' ? {} : send(method, params);
  return browser;
}

/** Moves the next download to `target`, and returns its name. Playwright gets no event when Firefox saves a blob. */
export async function takeDownload(downloadsPath: string, target: string): Promise<string> {
  await waitUntil('a download', () => {
    const [name, ...others] = readdirSync(downloadsPath);
    return (
      name !== undefined &&
      others.length === 0 &&
      !name.endsWith('.part') &&
      statSync(join(downloadsPath, name)).size > 0
    );
  });
  const name = readdirSync(downloadsPath)[0]!;
  renameSync(join(downloadsPath, name), target);
  return name;
}
