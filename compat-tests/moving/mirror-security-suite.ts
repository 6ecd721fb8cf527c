import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { certificatePath } from '../../tests/support/certificates';
import { freePorts } from '../../tests/support/ports';
import { fetchJars, virtualMachine } from '../jvm';
import { runOk } from '../process';
import type { Suite } from '../suite';
import { CASE_WITHIN_MS, pyralog } from './mirror-suite';
import { RealKafka, whilePyralogRuns } from './real-kafka';

const SECURED = [
  'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SCRAM:SASL_SSL,MUTUAL:SSL',
  'ssl.keystore.type=PEM',
  `ssl.keystore.location=${certificatePath('broker')}`,
  'ssl.truststore.type=PEM',
  `ssl.truststore.location=${certificatePath('ca')}`,
  'listener.name.mutual.ssl.client.auth=required',
  'sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512',
  ...['256', '512'].map(
    (bits) =>
      `listener.name.scram.scram-sha-${bits}.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;`,
  ),
  'listener.name.scram.connections.max.reauth.ms=3000',
];

/** The users get only the permissions that docs/guides/mirror.md names. */
async function prepareSource(address: string): Promise<void> {
  const tool = (line: string) =>
    runOk(process.execPath, ['dist/pyralog.js', ...line.split(' '), '--bootstrap-server', address]);
  const allow = 'kafka-acls --add --allow-principal User:* --operation Describe';
  await tool(`${allow} --operation DescribeConfigs --operation Read --topic *`);
  await tool(`${allow} --group *`);
  for (const bits of ['256', '512'])
    await tool(
      `kafka-configs --alter --entity-type users --entity-name ada --add-config SCRAM-SHA-${bits}=[password=secret]`,
    );
  for (const topic of ['scram-256', 'scram-512', 'mutual']) {
    await tool(`topic create ${topic} --partitions 1`);
    await tool(`perf produce ${topic} -n 100`);
    await tool(
      `kafka-consumer-groups --group ${topic} --topic ${topic} --reset-offsets --to-offset 7 --execute`,
    );
  }
}

/** Mirrors of an Apache Kafka that requires TLS with SCRAM, or a client certificate. */
export const mirrorSecuritySuite: Suite = {
  name: 'mirror-security',
  programs: ['java', 'mvn'],
  timeoutMs: 3 * CASE_WITHIN_MS,
  broker: null,
  prepare: () => fetchJars('java'),
  async run({ report }) {
    const folder = mkdtempSync(join(tmpdir(), 'compat-mirror-'));
    const check = (title: string, body: () => Promise<void>) => report.case(title, body, CASE_WITHIN_MS);
    const [scram, mutual] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`) as [string, string];
    const trusting = ['--source-ca', certificatePath('ca')];
    const asAda = (bits: string, password: string): string[] => {
      const file = join(folder, password);
      writeFileSync(file, password);
      const mechanism = ['--source-sasl-mechanism', `SCRAM-SHA-${bits}`];
      return [
        '--source',
        scram,
        ...trusting,
        '--source-sasl',
        'ada',
        ...mechanism,
        '--source-password-file',
        file,
      ];
    };
    const cases = async (source: string, address: string): Promise<void> => {
      const start = (name: string, options: readonly string[]) =>
        pyralog(address, 'mirror', 'start', name, '--topics', name, ...options);
      const verify = async (name: string, options: readonly string[]) =>
        assert.match(
          await pyralog(address, 'mirror', 'verify', name, ...options),
          /No difference in 1 partition and 1 group/,
        );
      for (const bits of ['256', '512'])
        await check(`a mirror authenticates with SCRAM-SHA-${bits} over TLS`, async () => {
          await start(`scram-${bits}`, asAda(bits, 'secret'));
          await verify(`scram-${bits}`, asAda(bits, 'secret'));
        });
      await check('a mirror authenticates with a client certificate', async () => {
        const options = ['--source', mutual, ...trusting, '--source-cert', certificatePath('alice')];
        await start('mutual', options);
        await verify('mutual', options);
      });
      await check('a wrong password, a missing certificate and an unknown authority are named', async () => {
        await assert.rejects(start('wrong', asAda('512', 'wrong')), /not started.*Authentication failed/);
        await assert.rejects(start('wrong', ['--source', mutual, ...trusting]), /not started.*certificate/);
        await assert.rejects(
          start('wrong', ['--source', mutual, '--source-tls']),
          /not started.*certificate/,
        );
      });
      await check('a mirror goes on after its SASL session has expired', async () => {
        await pyralog(source, 'perf', 'produce', 'scram-512', '-n', '80', '--rate', '10');
        await verify('scram-512', asAda('512', 'secret'));
      });
      await check('swapped addresses are explained', async () => {
        await assert.rejects(
          pyralog(source, 'mirror', 'start', 'old', '--source', address),
          /-b names the Pyralog cluster/,
        );
      });
      await check("Kafka's kafka-features describes and upgrades a cluster that has mirrors", async () => {
        const tool = [
          ...virtualMachine('java'),
          'org.apache.kafka.tools.FeatureCommand',
          '--bootstrap-server',
          address,
        ];
        const run = (...args: readonly string[]) =>
          runOk('java', [...tool, ...args], { timeoutMs: CASE_WITHIN_MS });
        assert.match(await run('describe'), /pyralog\.mirror\.version\s.*FinalizedVersionLevel: 1\b/);
        await run('upgrade', '--release-version', '4.4');
      });
    };
    try {
      const listeners = [`SCRAM://${scram}`, `MUTUAL://${mutual}`];
      const kafka = await RealKafka.create(
        { jars: 'java' },
        folder,
        join(folder, 'data'),
        SECURED,
        listeners,
      );
      await kafka.format();
      await kafka.whileRunning(async () => {
        await prepareSource(kafka.bootstrap);
        await whilePyralogRuns(join(folder, 'mirrored'), ({ address }) => cases(kafka.bootstrap, address));
      });
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
};
