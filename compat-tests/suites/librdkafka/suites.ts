/** librdkafka's own tests, from the package of Confluent's client for JavaScript. FINDINGS.md describes the suites. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { foreignBroker, startBroker } from '../../broker';
import { buildCode } from '../../build-code';
import type { Report } from '../../report';
import type { Suite } from '../../suite';
import { buildTests } from './build';
import { authorizer, oidc, plain, type Setup, scram, tls, unsecuredTokens } from './setups';
import { runTests } from './test-runner';

/** Settings of librdkafka's own test cluster, and Kafka's defaults where Pyralog has others. */
const CLUSTER = [
  'num.partitions=4',
  'group.share.min.record.lock.duration.ms=1000',
  'group.initial.rebalance.delay.ms=3000',
  'replication.factor.clamp=false',
];

export const librdkafkaSuites: readonly Suite[] = [
  suite('tests', 'default', () => ({})),
  suite('missing-topics', 'noautocreate', () => ({
    broker: ['auto.create.topics.enable=false'],
    env: { TEST_SCENARIO: 'noautocreate' },
  })),
  suite('consumer-protocol', 'consumer-protocol', () => ({
    env: { TEST_CONSUMER_GROUP_PROTOCOL: 'consumer' },
  })),
  // Each of these tests has one time limit for dozens of subtests.
  suite('share-groups', 'share-groups', () => ({ timeoutMultiplier: 5 })),
  suite('share-concurrency', 'share-concurrency', () => ({ nodes: 1, parallel: 3 })),
  suite('acls', 'acls', () => ({ broker: authorizer })),
  suite('tls', 'tls', tls),
  suite('plain', 'plain', plain),
  suite('scram', 'scram', scram),
  suite('oidc', 'oidc', oidc),
  suite('unsecured-tokens', 'unsecured-tokens', unsecuredTokens),
];

function suite(name: string, list: string, setUp: (folder: string) => Setup | Promise<Setup>): Suite {
  return {
    name: `librdkafka-${name}`,
    programs: ['make', 'g++', 'python3', 'java', 'mvn', 'openssl'],
    timeoutMs: 2_400_000,
    // Its settings name files and ports that exist only once the suite runs.
    broker: null,
    prepare: async () => {
      await buildCode();
      await buildTests();
    },
    run: async ({ report }) => {
      const folder = mkdtempSync(join(tmpdir(), 'pyralog-librdkafka-'));
      let setup: Setup | undefined;
      try {
        setup = await setUp(folder);
        await runWithCluster(list, folder, setup, report);
      } finally {
        setup?.close?.();
        rmSync(folder, { recursive: true, force: true });
      }
    },
  };
}

async function runWithCluster(list: string, folder: string, setup: Setup, report: Report): Promise<void> {
  const { broker = [], client = [], env = {}, nodes = 3, parallel = 6, timeoutMultiplier = 2 } = setup;
  const foreign = process.env.BOOTSTRAP_SERVERS;
  const overrides = [...CLUSTER, ...broker].flatMap((setting) => ['--override', setting]);
  const cluster =
    foreign === undefined
      ? await startBroker(['--nodes', String(nodes), ...overrides])
      : foreignBroker(foreign);
  try {
    await runTests(
      { list, folder, bootstrap: cluster.bootstrap, client, env, parallel, timeoutMultiplier },
      report,
    );
  } finally {
    const problem = await cluster.stop();
    if (problem !== null) report.fail('the brokers outlive the tests and stop gracefully', problem);
  }
}
