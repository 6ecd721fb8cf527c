import { ResourceType } from '../../../src/config/config-entry';
import { MIRROR_RESOURCE_TYPE } from '../../../src/config/mirror-config';
import { METADATA_TOPIC_ID } from '../../../src/metadata/topic-names';
import type { Metadata, Result } from '../../../src/metadata/types';
import { SeededRandom } from '../../sim/random';
import { ClusterWorld } from '../../support/cluster-world';
import { takeSnapshot } from '../../support/disk-snapshots';

/** `file.delete.delay.ms` and one more minute. */
const PROMISED_MS = 120_000;

/** Replaces the secret `before` by `secret`; null stands for none. */
type Change = (
  metadata: Metadata,
  secret: string | null,
  before: string | null,
) => Promise<readonly Result[]>;

const setting =
  (type: number, name: string, key: string, others: Readonly<Record<string, string>> = {}): Change =>
  (metadata, secret) => {
    const isMirrorRemoved = secret === null && type === MIRROR_RESOURCE_TYPE;
    const changes = Object.entries(isMirrorRemoved ? { state: null } : { ...others, [key]: secret }).map(
      ([name, value]) =>
        secret === null
          ? { name, operation: 'delete' as const, value: null }
          : { name, operation: 'set' as const, value },
    );
    const resources = [{ type, name, changes, replacesAll: false }];
    return new Promise((done) =>
      metadata.alterConfigs({ resources, validateOnly: false, isForAllNodes: true }, done),
    );
  };

const KINDS: Readonly<Record<string, Change>> = {
  broker: setting(ResourceType.broker, '', 'plugin.password'),
  mirror: setting(MIRROR_RESOURCE_TYPE, 'old', 'sasl.password', {
    'bootstrap.servers': '10.0.0.99:9092',
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': 'PLAIN',
    'sasl.username': 'copy',
    topics: 'orders',
  }),
  user: (metadata, secret) => {
    const user = { user: 'alice', mechanism: 1 };
    const [salt, saltedPassword] = [btoa(secret ?? ''), btoa('p'.repeat(32))];
    const request =
      secret === null
        ? { deletions: [user], settings: [] }
        : { deletions: [], settings: [{ ...user, iterations: 4096, salt, saltedPassword }] };
    return new Promise((done) => metadata.alterCredentials(request, done));
  },
  token: (metadata, secret, before) => {
    const times = { issuedMs: 0, latestMs: 2 ** 50, endsMs: 2 ** 50 };
    const created =
      secret === null ? [] : [{ ...times, id: secret, owner: 'User:a', requester: 'User:a', renewers: [] }];
    const request = { created, changed: [], removed: before === null ? [] : [before] };
    return new Promise((done) => metadata.alterTokens(request, (result) => done([result])));
  },
};

class Secrets {
  readonly current = new Map<string, string | null>();
  readonly #all: string[] = [];

  constructor(readonly cluster: ClusterWorld) {}

  async change(kind: string, isRemoved: boolean): Promise<void> {
    const secret = isRemoved ? null : `<secret ${this.#all.length} of a ${kind}>`;
    const { metadata } = this.cluster.running[0]!.broker!.services;
    const results = await this.cluster.until(KINDS[kind]!(metadata, secret, this.current.get(kind) ?? null));
    expect(results.map(({ errorMessage }) => errorMessage)).toEqual([null]);
    if (secret !== null) this.#all.push(secret);
    this.current.set(kind, secret);
  }

  async expectErased(): Promise<void> {
    await this.cluster.pass(PROMISED_MS);
    for (const { nodeId } of this.cluster.running) {
      const files = takeSnapshot(this.cluster, nodeId);
      const stored = this.#all.filter((secret) => files.some(([, bytes]) => bytes.includes(secret)));
      expect([nodeId, new Set(stored)]).toEqual([nodeId, new Set(this.current.values().filter(Boolean))]);
    }
  }
}

async function started(nodeIds: readonly number[], seed = 1): Promise<Secrets> {
  const cluster = new ClusterWorld({ nodeIds, seed });
  await cluster.start();
  return new Secrets(cluster);
}

const startOf = ({ cluster }: Secrets): number =>
  cluster.broker(1).services.partitions.get(METADATA_TOPIC_ID, 0)!.startOffset;

test.each(Object.keys(KINDS))('the secret of a %s is erased once it is replaced or removed', async (kind) => {
  const secrets = await started([1]);
  for (const [step, isRemoved] of [false, false, true].entries()) {
    await secrets.change(kind, isRemoved);
    await secrets.expectErased();
    // Neither a new secret nor an erased one causes a snapshot.
    const startOffset = startOf(secrets);
    await secrets.cluster.pass(30_000);
    expect([startOffset > 0, startOf(secrets)]).toEqual([step > 0, startOffset]);
  }
});

test('a broker that gets the log on a new disk before the leader has erased a secret erases it too', async () => {
  const secrets = await started([1, 2, 3]);
  const { cluster } = secrets;
  cluster.wipe(3);
  await cluster.pass(10_000);
  for (const _ of [1, 2]) await secrets.change('user', false);
  await secrets.expectErased();
  await secrets.change('user', true);
  await cluster.pass(15_000);
  await cluster.until(cluster.launch(3));
  await secrets.expectErased();
});

test.each([1, 2, 3, 4, 5, 6])('no broker keeps a removed secret after crashes, seed %d', async (seed) => {
  const random = new SeededRandom(seed);
  const nodeIds = seed % 3 === 0 ? [1] : [1, 2, 3];
  const secrets = await started(nodeIds, seed);
  const { cluster, current } = secrets;
  for (let step = 0; step < 12; step++) {
    const kind = random.pick(Object.keys(KINDS));
    await secrets.change(kind, Boolean(current.get(kind)) && random.between(0, 1) === 0);
    await cluster.pass(random.pick([0, 5_000, 10_005, 20_000]));
    if (random.between(0, 1) === 0) continue;
    const nodeId = random.pick(nodeIds);
    cluster.crash(nodeId, random.pick(['power', 'process'] as const));
    await cluster.pass(random.pick([0, 15_000, 80_000]));
    await cluster.until(cluster.launch(nodeId));
  }
  await secrets.expectErased();
});

test('a controller erases the secret that was removed just before it took over', async () => {
  const secrets = await started([1, 2, 3]);
  const { cluster } = secrets;
  for (const isRemoved of [false, true]) await secrets.change('user', isRemoved);
  await cluster.pass(1_000);
  const { controllerId } = cluster.broker(1).services.metadata;
  const log = cluster.broker(controllerId).services.partitions.get(METADATA_TOPIC_ID, 0)!;
  expect(log.transferLeadership((controllerId % 3) + 1)).toBe(true);
  await secrets.expectErased();
});
