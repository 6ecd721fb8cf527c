// The directories of a cluster with `metadata.version` 4.4-IV2, whose replicas and voters have changed. Never make
// them again: a later format gets a folder of its own.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse } from '../../../protocol';
import { committedOffsets } from '../../../src/client/admin/groups';
import { describeLayout } from '../../../src/client/admin/membership';
import { latestTimestamp, listOffsets } from '../../../src/client/admin/offsets';
import { Cluster, parseBootstrap } from '../../../src/client/cluster';
import { Reader } from '../../../src/client/consume/reader';
import { Broker } from '../../../src/embedded';

const directory = mkdtempSync(join(tmpdir(), 'pyralog-changed-'));
afterAll(() => rmSync(directory, { recursive: true }));

function unpack(): void {
  const packed = readFileSync(join(__dirname, 'testdata', 'changed-cluster', 'crashed.json.gz'));
  const files = JSON.parse(gunzipSync(packed).toString()) as Readonly<Record<string, string>>;
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text, 'base64');
  }
}

async function valuesOf(cluster: Cluster, topic: string): Promise<readonly string[]> {
  const ends = await cluster.retryingOn(topic, (one) => listOffsets(cluster, one, latestTimestamp, [0, 1]));
  const positions = [0, 1].map((partition) => ({
    topic,
    partition,
    offset: 0,
    endOffset: ends.get(partition)!,
  }));
  const reader = new Reader(cluster, positions, { isolation: 'read_committed', waitMs: 100 });
  const values: string[] = [];
  while (!reader.isAtEnd) for (const { value } of await reader.poll()) values.push(String(value));
  return values.sort();
}

const six = (word: string): readonly string[] => Array.from({ length: 6 }, (_, at) => `${word} ${at}`);

test('they open whole after a crash, at other ports', async () => {
  unpack();
  const broker = await Broker.start({
    nodes: 4,
    storage: { directory },
    config: { 'cluster.balance': 'false' },
  });
  const cluster = new Cluster({
    bootstrap: parseBootstrap(broker.bootstrapServers)!,
    clientId: 'test',
    timeoutMs: 20_000,
  });
  try {
    expect(await valuesOf(cluster, 'orders')).toEqual([...six('after'), ...six('before')]);
    expect(await valuesOf(cluster, 'pairs')).toEqual(six('pair'));
    expect((await committedOffsets(cluster, 'readers')).map(({ offset }) => offset).sort()).toEqual([0, 6]);
    const { nodes, partitions } = await describeLayout(cluster);
    expect(nodes.filter(({ isVoter }) => isVoter).map(({ id }) => id)).toEqual([0, 1, 2, 3]);
    const replicasOf = (topic: string) =>
      partitions.find(({ index, name }) => name === topic && index === 1)!.replicas;
    expect([replicasOf('orders'), replicasOf('pairs')]).toEqual([
      [2, 3, 1],
      [2, 1],
    ]);
    const users = {
      request: DescribeUserScramCredentialsRequest,
      response: DescribeUserScramCredentialsResponse,
    };
    const { results } = await (await cluster.any()).send(users, { users: null });
    expect(results.map(({ user }) => user)).toEqual(['alice']);
  } finally {
    await cluster.close();
    await broker.stop();
  }
});
