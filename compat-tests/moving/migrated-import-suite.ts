import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { KraftMetadata } from '../../src/migration/kafka-dir/kraft-metadata';
import { readLogDirectory } from '../../src/migration/kafka-dir/log-directory';
import type { PeerNode } from '../../tests/differential/peer';
import { freePorts } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { fetchJars } from '../jvm';
import { runOk } from '../process';
import type { Suite } from '../suite';
import {
  AUTHORIZER,
  compileJava,
  formatStorage,
  type KafkaRelease,
  kafkaServer,
  runSteps,
  testSettings,
  whilePyralogRuns,
  zooKeeperServer,
} from './real-kafka';

const RELEASE: KafkaRelease = { jars: 'kafka-3.9' };
const CASE_WITHIN_MS = 600_000;

/** Kafka 3.9 migrates a broker from ZooKeeper to KRaft (KIP-866). The broker keeps its old `meta.properties`. */
export const migratedImportSuite: Suite = {
  name: 'import-migrated',
  programs: ['java', 'javac', 'mvn'],
  timeoutMs: 3 * CASE_WITHIN_MS,
  broker: null,
  async prepare() {
    await fetchJars(RELEASE.jars);
    await compileJava('Moving');
  },
  async run({ report }) {
    const folder = mkdtempSync(join(tmpdir(), 'compat-moving-'));
    const check = (title: string, body: () => Promise<void>) => report.case(title, body, CASE_WITHIN_MS);
    const [data, metadata, merged] = ['data', 'metadata', 'merged'].map((name) => join(folder, name)) as [
      string,
      string,
      string,
    ];
    const [port, controllerPort, zooKeeperPort] = (await freePorts(3)) as [number, number, number];
    const address = `127.0.0.1:${port}`;
    const quorum = [
      `controller.quorum.voters=9@127.0.0.1:${controllerPort}`,
      'controller.listener.names=CONTROLLER',
      'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
      'inter.broker.listener.name=PLAINTEXT',
    ];
    const connect = `zookeeper.connect=127.0.0.1:${zooKeeperPort}`;
    const migrating = [connect, 'zookeeper.metadata.migration.enable=true'];
    const withZooKeeper = [
      'broker.id=1',
      'authorizer.class.name=kafka.security.authorizer.AclAuthorizer',
      AUTHORIZER[1]!,
    ];
    const servers: PeerNode[] = [zooKeeperServer(RELEASE, folder, zooKeeperPort)];
    const server = (name: string, listens: number, settings: readonly string[]): PeerNode => {
      servers.push(kafkaServer(RELEASE, join(folder, name), listens, [...testSettings(1), ...settings]));
      return servers.at(-1)!;
    };
    const broker = (...settings: readonly string[]): PeerNode =>
      server('broker', port, [`listeners=PLAINTEXT://${address}`, `log.dirs=${data}`, ...settings]);
    const controller = (...settings: readonly string[]): PeerNode =>
      server('controller', controllerPort, [
        'node.id=9',
        'process.roles=controller',
        `listeners=CONTROLLER://127.0.0.1:${controllerPort}`,
        `log.dirs=${metadata}`,
        ...quorum,
        ...AUTHORIZER,
        ...settings,
      ]);
    /** Stops them in reverse order. */
    const whileRunning = async <T>(nodes: readonly PeerNode[], use: () => Promise<T>): Promise<T> => {
      await Promise.all(nodes.map((node) => node.start()));
      const result = await use();
      for (const node of nodes.toReversed()) await node.stop();
      return result;
    };
    const importAll = (): Promise<string> =>
      runOk(process.execPath, ['dist/pyralog.js', 'import', data, metadata, '--data-dir', merged]);
    try {
      await servers[0]!.start();
      await whileRunning([broker(...withZooKeeper, connect)], () => runSteps(address, 'secure', 'write'));
      const first = controller(...migrating);
      await formatStorage(RELEASE, first, (await readLogDirectory(data)).clusterId!);
      const hasTopics = async (): Promise<boolean> =>
        (await KraftMetadata.read((await readLogDirectory(metadata)).metadata!, () => {})).topics.size > 0;
      await whileRunning([first, broker(...withZooKeeper, ...quorum, ...migrating)], () =>
        waitUntil('the migration of the metadata', hasTopics, { timeoutMs: CASE_WITHIN_MS, intervalMs: 200 }),
      );
      await check('a migration that is under way is refused', () =>
        assert.rejects(importAll(), /finish the migration first/),
      );
      const expected = await whileRunning(
        [controller(), broker('node.id=1', 'process.roles=broker', ...quorum, ...AUTHORIZER)],
        () => runSteps(address, 'print', 'settings'),
      );
      await check('afterwards the settings, ACLs, users and quotas are imported', async () => {
        assert.match(readFileSync(join(data, 'meta.properties'), 'utf8'), /^version=0$/m);
        assert.match(expected, /^plain \[retention.ms=999999999\].*secret-.*iterations=5000.*12345/ms);
        await importAll();
        assert.equal(
          await whilePyralogRuns(merged, (own) => runSteps(own.address, 'print', 'settings')),
          expected,
        );
      });
    } finally {
      await Promise.all(servers.map((node) => node.kill()));
      rmSync(folder, { recursive: true, force: true });
    }
  },
};
