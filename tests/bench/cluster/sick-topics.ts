/**
 * Runs the sick topics of `npm run chaos -- correct-programs` one phase after the other, and prints what each costs the healthy
 * topic of the same client. It exits with 1 if a target is missed.
 *
 *   npm run bench -- sick-topics [--only REGEX] [--program PATH] [--kafka] [--rounds N] [--batches N] [--no-targets]
 *
 * `--only` selects the cases whose titles match. `--program` measures another build's `pyralog.js`, and `--kafka` measures
 * Apache Kafka. The consumers of the backlog each read `--batches` batches, in `--rounds` turns with and without their gateways.
 */
import assert from 'node:assert/strict';
import { alterConfigs, describeConfigs, ResourceType } from '../../../src/client/admin/configs';
import { persist } from '../../chaos/clients';
import type { Outcome } from '../../chaos/correct-programs/sick-topics/application';
import { type Case, selectCases, titleOf } from '../../chaos/correct-programs/sick-topics/cases';
import { Site } from '../../chaos/correct-programs/sick-topics/site';
import { until } from '../../chaos/exactly-once/pipeline';
import { withCleanup } from '../../chaos/kafkajs/subjects';
import { readOptions } from '../../support/options';
import { median } from '../../support/statistics';
import { runProgram } from '../brokers';
import { figure } from '../figure';
import { atLeast, atMost, type CheckResult, plain, renderResults } from '../verdicts';

const DIRECT_CLIENT_IDS = 'kafkajs.direct.client.ids';
const SEND_MS_MAX = 1_000;
const RATE_SHARE_MIN = 0.7;

const options = readOptions({
  only: 'text',
  program: 'text',
  kafka: 'flag',
  rounds: 'number',
  batches: 'number',
  'no-targets': 'flag',
});

const rateOf = (outcomes: readonly Outcome[]): number =>
  median(outcomes.map((one) => one.backlogBatchesPerS));

/** @param rounds  The outcomes of one case. */
function rowsOf(own: Case, rounds: readonly Outcome[]): CheckResult[] {
  const what = (name: string): string => `${titleOf(own)}: ${name}`;
  const none = (name: string, count: (outcome: Outcome) => number): CheckResult => {
    const sum = rounds.reduce((total, outcome) => total + count(outcome), 0);
    return { what: what(name), value: String(sum), bound: '0', isMet: sum === 0 };
  };
  const slowestMs = Math.max(...rounds.map((one) => one.slowestMs));
  const errors = [...new Set(rounds.flatMap((one) => one.errors))];
  const rows = [
    none('failed sends', (one) => one.failedCount),
    none('duplicated sends', (one) => one.duplicatedCount),
    // A quota slows down all topics of a client, and a backlog takes all processors. Compare these with Kafka's.
    own.phase === 'quota' || own.phase === 'backlog'
      ? plain(what('slowest send'), `${figure(slowestMs)} ms`)
      : atMost(what('slowest send'), slowestMs, 'ms', SEND_MS_MAX),
    none('dropped records', (one) => one.droppedCount),
    none('unread records', (one) => one.unreadCount),
    none('rebalances', (one) => one.rebalanceCount),
  ];
  if (own.phase === 'backlog')
    rows.push(
      none(`starved partitions of ${own.consumerCount} consumers`, (one) => one.starvedCount),
      plain(what('rate'), `${figure(rateOf(rounds))} batches/s`),
    );
  if (errors.length > 0)
    rows.push({ what: what('errors'), value: errors.join('; '), bound: 'none', isMet: false });
  return rows;
}

async function canListClients({ cluster }: Site): Promise<boolean> {
  const [configs] = await persist(() => describeConfigs(cluster, [{ type: ResourceType.broker, name: '1' }]));
  return configs!.some(({ name }) => name === DIRECT_CLIENT_IDS);
}

async function listClients(site: Site, clientIds: readonly string[]): Promise<void> {
  const change = { operation: 'set', key: DIRECT_CLIENT_IDS, value: clientIds.join() } as const;
  await persist(() => alterConfigs(site.cluster, { type: ResourceType.broker, name: '' }, [change]));
  for (const address of site.subject.addresses)
    await until('the true leaders', async () => (await site.gatewayOf(clientIds[0]!, address)) === null);
}

async function measure(site: Site, cases: readonly Case[]): Promise<CheckResult[]> {
  const { batches: backlogBatchCount = 60, rounds = 3 } = options;
  await site.prepare();
  const outcomes = await site.run('quota', cases);
  const direct: Outcome[] = [];
  const canList = await canListClients(site);
  for (let round = 0; round < rounds; round++) {
    outcomes.push(...(await site.run('backlog', cases, { backlogBatchCount })));
    const prepare = (clientIds: readonly string[]) => listClients(site, clientIds);
    if (canList) direct.push(...(await site.run('backlog', cases, { backlogBatchCount, prepare })));
  }
  outcomes.push(...(await site.run('full disk', cases)), ...(await site.run('stopped broker', cases)));
  return [...Map.groupBy(outcomes, (outcome) => outcome.case)].flatMap(([own, some]) => {
    const listed = direct.filter((outcome) => outcome.case === own && own.client.library === 'KafkaJS');
    if (listed.length === 0) return rowsOf(own, some);
    return [
      ...rowsOf(own, some),
      plain(`${titleOf(own)}: rate with the true leaders`, `${figure(rateOf(listed))} batches/s`),
      atLeast(`${titleOf(own)}: share of that rate`, rateOf(some) / rateOf(listed), 'times', RATE_SHARE_MIN),
    ];
  });
}

runProgram(async () => {
  const cases = selectCases(options);
  assert.ok(cases.length > 0, '--only: no case has such a title');
  assert.ok(!(options.kafka && options.program), '--kafka excludes --program');
  assert.ok(options.rounds !== 0, '--rounds must be at least 1');
  const site = await Site.start(options);
  const { isMet, text } = renderResults(await withCleanup(site.subject, () => measure(site, cases)));
  console.log(text);
  return isMet || options['no-targets'] ? 0 : 1;
});
