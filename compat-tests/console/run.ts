/**
 * The console in headless Chromium, against broker processes. `--only` runs the cases whose titles contain one of the
 * words, and `--quick` leaves out the slow ones. CHROMIUM names the browser, if it is not in /usr/bin. With FIREFOX,
 * the path of an ordinary Firefox, the cases run there. SCREENSHOTS names a
 * folder for pictures of the screens that need more than the shop of screenshots.ts.
 */
import assert from 'node:assert/strict';
import { killBrokers } from '../../tests/support/broker-process';
import { readOptions } from '../../tests/support/options';
import { recordProblems } from '../problems';
import { isInstalled } from '../process';
import { Report } from '../report';
import { actionCases } from './action-cases';
import { adminCases } from './admin-cases';
import { brokerCases } from './broker-cases';
import { type ConsoleBroker, launchBrowser, Tab } from './browser';
import { cdcCases } from './cdc-cases';
import { clusterCases } from './cluster-cases';
import { commandCases } from './command-cases';
import { connectionCases } from './connection-cases';
import { connectorCases } from './connector-cases';
import { decodingCases } from './decoding-cases';
import { everyChangeCases } from './every-change-cases';
import { outageCases } from './outage-cases';
import { proxyCases } from './proxy-cases';
import { recordCases } from './record-cases';
import { safetyCases } from './safety-cases';
import { screenCases } from './screen-cases';
import { startClients, startShop } from './shop';
import { viewCases } from './view-cases';
import { writeCases } from './write-cases';

const EXPECTED_PROBLEMS = {
  'expired-on-arrival': 'an upload lets retention delete its old record',
  'member-timed-out': 'a consumer hangs',
  'message-too-large': 'the shop has a record rejected',
  'sasl-authentication-failed': 'a client logs in after its user was deleted',
  'schema-rejected': 'a table changes incompatibly under its connector',
  'topic-authorization-failed': 'a new user is denied',
};

async function main(): Promise<void> {
  const { only = '', quick } = readOptions({ only: 'text', quick: 'flag' });
  const cases = [
    ...commandCases,
    ...recordCases,
    ...screenCases,
    ...brokerCases,
    ...decodingCases,
    ...writeCases,
    ...actionCases,
    ...viewCases,
    ...adminCases,
    ...connectionCases,
    ...everyChangeCases,
    ...safetyCases,
    ...clusterCases,
    ...outageCases,
    ...proxyCases,
    ...cdcCases,
    ...connectorCases,
  ].filter(({ name, isSlow }) => !(quick && isSlow) && only.split(',').some((word) => name.includes(word)));
  assert.notEqual(cases.length, 0, `No case has "${only}" in its title.`);
  const report = new Report('console');
  const expectNoProblems = recordProblems();
  const browser = await launchBrowser();
  let shop: Promise<ConsoleBroker> | undefined;
  const start = async () => {
    const broker = await startShop(cases.flatMap(({ seed = [] }) => seed));
    await startClients(broker);
    return broker;
  };
  const cleanUps: (() => Promise<void>)[] = [];
  for (const { name, needsMounts, programs = [], run, timeoutMs } of cases) {
    const missing = programs.filter((program) => !isInstalled(program));
    if (missing.length > 0 && process.env.CI === undefined) {
      report.skip(name, `not installed: ${missing.join(', ')}`);
      continue;
    }
    if (needsMounts && process.getuid!() !== 0 && process.env.CI === undefined) {
      report.skip(name, 'only root may mount a small disk');
      continue;
    }
    const tabs: Tab[] = [];
    const open = async (url: string, timezoneId?: string) =>
      tabs[tabs.push(await Tab.open(browser, url, timezoneId)) - 1]!;
    const body = async () => {
      await run({
        open,
        defer: (cleanUp) => void cleanUps.push(cleanUp),
        shop: async () => {
          shop ??= start();
          const broker = await shop;
          return { broker, tab: await open(broker.url) };
        },
      });
      assert.deepEqual(
        tabs.flatMap(({ incidents }) => incidents),
        [],
      );
    };
    await report.case(name, body, timeoutMs);
    while (cleanUps.length > 0) await cleanUps.shift()!();
    await Promise.all(tabs.map(({ page }) => page.context().close()));
  }
  if (report.passed > 0) await expectNoProblems(report, EXPECTED_PROBLEMS);
  await Promise.all([browser.close(), killBrokers()]);
  console.log(`console: ${report.passed} passed, ${report.failed} failed, ${report.skipped} skipped`);
  // The shop's clients would keep trying to reconnect.
  process.exit(report.failed === 0 && report.passed > 0 ? 0 : 1);
}

void main();
