/** Brokers on temporary directories, for the tests of backups. All are stopped and removed after each test. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { clusterCommand } from '../../src/cli/commands/cluster';
import { createTopic } from '../../src/client/admin/topics';
import { Cluster, parseBootstrap } from '../../src/client/cluster';
import { requestProducerId } from '../../src/client/produce/send-batch';
import { Broker, type BrokerOptions } from '../../src/embedded';
import { runCommand } from './admin-broker';
import { readCommitted } from './read-committed';
import { SequencedProducer } from './surviving-clients';

export function useSites() {
  let folder: string;
  const stops: (() => Promise<void>)[] = [];
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'pyralog-sites-'));
  });
  afterEach(async () => {
    for (const stop of stops.splice(0)) await stop();
    rmSync(folder, { recursive: true });
  });
  const path = (name: string): string => join(folder, name);

  async function start(name: string, options: BrokerOptions = {}) {
    const config = {
      'journal.file.bytes': 1 << 20,
      'offsets.topic.num.partitions': 1,
      'transaction.state.log.num.partitions': 3,
      ...options.config,
    };
    const broker = await Broker.start({ ...options, config, storage: { directory: path(name) } });
    const address = broker.nodes.map(({ host, port }) => `${host}:${port}`).join();
    const cluster = new Cluster({ bootstrap: parseBootstrap(address)!, clientId: 'test', timeoutMs: 30_000 });
    const stop = (): Promise<void> => cluster.close().then(() => broker.stop());
    stops.push(stop);
    return {
      address,
      broker,
      cluster,
      stop,
      create: (topic: string, partitions = 1, replicationFactor = 1, policy = 'delete') =>
        createTopic(
          cluster,
          { name: topic, partitions, replicationFactor, configs: [['cleanup.policy', policy]] },
          false,
        ),
      async write(topic: string, values: readonly string[], partition = 0) {
        const producer = new SequencedProducer(await requestProducerId(cluster));
        for (const value of values) await producer.send(cluster, { topic, partition }, 'key', value);
      },
      read: async (topic: string, partition = 0) =>
        (await readCommitted(cluster, { topic, partition })).records.map(({ value }) => value),
    };
  }

  /** Runs `pyralog cluster`. An argument `@NAME` is a path in the temporary folder. */
  const run = (line: string): Promise<string> =>
    runCommand(
      clusterCommand,
      line.split(' ').map((word) => (word.startsWith('@') ? path(word.slice(1)) : word)),
    );

  return { path, run, start };
}

/** Changes one byte of the largest file below `folder` with this extension, and returns its path. */
export function damageLargest(folder: string, extension: string, position: number): string {
  const [file] = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith(extension))
    .map((name) => join(folder, name))
    .sort((left, right) => statSync(right).size - statSync(left).size);
  const bytes = readFileSync(file!);
  bytes[position]! ^= 1;
  writeFileSync(file!, bytes);
  return file!;
}
