// Secured clusters on real sockets. Every listener has its own credentials and its own authority.
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { latestTimestamp, listOffsets } from '../../../src/client/admin/offsets';
import { createTopics } from '../../../src/client/admin/topics';
import { Cluster } from '../../../src/client/cluster';
import { Producer } from '../../../src/client/produce/producer';
import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { type DirectoryBroker, startInDirectory } from '../../../src/launch/directory-broker';
import { certificatePath } from '../../support/certificates';
import { lineLogger, replicasPerTurn } from '../../support/fixtures';
import {
  LAYOUTS,
  loginOf,
  MECHANISMS,
  mutualTlsOf,
  PROTOCOLS,
  type Settings,
} from '../../support/link-security';
import { freePorts } from '../../support/ports';
import { waitUntil } from '../../support/wait';

const NODE_IDS = [1, 2, 3];
const LISTENERS = ['CLIENT', 'INNER', 'CONTROLLER', 'NEWINNER', 'NEWCONTROLLER'];

/** The protocols by listener name. The first listener of each kind is the one that is dialled. */
interface Plan {
  readonly controllers: Settings;
  readonly inner: Settings;
  readonly settings: Settings;
  readonly isDynamic?: boolean;
}

class SecuredCluster {
  readonly folder = mkdtempSync(join(tmpdir(), 'pyralog-links-'));
  readonly lines: string[] = [];
  readonly running = new Map<number, DirectoryBroker>();
  readonly #client: Cluster;
  readonly #producer: Producer;
  readonly #brokerIds: readonly number[];
  #writtenCount = 0;

  constructor(
    readonly roles: readonly string[],
    readonly ports: readonly number[],
  ) {
    this.#brokerIds = this.#idsOf('broker');
    const bootstrap = this.#brokerIds.map((id) => ({ host: '127.0.0.1', port: this.#portOf(id, 'CLIENT') }));
    this.#client = new Cluster({ bootstrap, clientId: 'test', timeoutMs: 60_000 });
    this.#producer = new Producer(this.#client, {
      topic: 't',
      acks: -1,
      compression: 0,
      partition: 0,
      allowAutoTopicCreation: false,
    });
  }

  #idsOf(role: string): number[] {
    return NODE_IDS.filter((id) => this.roles[id - 1]!.includes(role));
  }

  #portOf(nodeId: number, listener: string): number {
    return this.ports[(nodeId - 1) * LISTENERS.length + LISTENERS.indexOf(listener)]!;
  }

  async launch(nodeId: number, { controllers, inner, isDynamic, settings }: Plan): Promise<void> {
    const roles = this.roles[nodeId - 1]!;
    const [controllerNames, innerNames] = [Object.keys(controllers), Object.keys(inner)];
    const names = [
      ...(roles.includes('broker') ? ['CLIENT', ...innerNames] : []),
      ...(roles.includes('controller') ? controllerNames : []),
    ];
    const voters = this.#idsOf('controller').map(
      (id) => `${isDynamic ? '' : `${id}@`}127.0.0.1:${this.#portOf(id, controllerNames[0]!)}`,
    );
    const config = defaultBrokerConfig({
      'node.id': String(nodeId),
      'process.roles': roles,
      [`controller.quorum.${isDynamic ? 'bootstrap.servers' : 'voters'}`]: voters.join(),
      listeners: names
        .sort()
        .map((name) => `${name}://127.0.0.1:${this.#portOf(nodeId, name)}`)
        .join(),
      'controller.listener.names': controllerNames.join(),
      'inter.broker.listener.name': innerNames[0]!,
      'listener.security.protocol.map': Object.entries({ CLIENT: 'PLAINTEXT', ...controllers, ...inner })
        .map((pair) => pair.join(':'))
        .join(),
      'cluster.silence.limit.ms': '3000',
      'journal.file.bytes': '1048576',
      ...settings,
    });
    const directory = join(this.folder, String(nodeId));
    const logger = lineLogger(this.lines);
    let hasEnded = false;
    const started = startInDirectory({ directory, config, logger, replicasPerTurn }).finally(() => {
      hasEnded = true;
    });
    const [broker] = await Promise.all([started, this.until(`node ${nodeId} to start`, () => hasEnded)]);
    this.running.set(nodeId, broker);
  }

  async start(plan: Plan): Promise<void> {
    await Promise.all(NODE_IDS.map((nodeId) => this.launch(nodeId, plan)));
    const topic = { name: 't', partitions: 1, replicationFactor: this.#brokerIds.length, configs: [] };
    expect((await createTopics(this.#client, [topic]))[0]!.error).toBeNull();
    await this.#producer.start();
  }

  async restart(nodeId: number, plan: Plan): Promise<void> {
    await this.running.get(nodeId)!.stop();
    await this.launch(nodeId, plan);
  }

  until(what: string, isDone: () => boolean | Promise<boolean>) {
    return waitUntil(what, isDone, { state: () => this.lines.slice(-40).join('\n') });
  }

  async write(): Promise<void> {
    await this.#producer.write([
      { key: null, value: Buffer.from('x'), headers: [], timestamp: Date.now(), partition: null },
    ]);
    this.#writtenCount++;
  }

  /** Waits until all nodes are in contact, and all brokers have the first `count` records. */
  async replicated(count = this.#writtenCount): Promise<void> {
    const isLinked = ({ peers }: DirectoryBroker) =>
      [...peers!.peers()].filter(({ hearsUs }) => hearsUs).length === 2;
    const hasRecords = (id: number) =>
      this.running
        .get(id)!
        .upkeep.replicas()
        .some(({ highWatermark, name }) => name === 't-0' && highWatermark >= count);
    await this.until('all links', () => [...this.running.values()].every(isLinked));
    await this.until('all replicas', () => this.#brokerIds.every(hasRecords));
  }

  /** Restarts one node after the other with each plan, while a producer writes. */
  async roll(plans: readonly Plan[]): Promise<void> {
    let isRolling = true;
    const produce = async (): Promise<void> => {
      while (isRolling) await this.write();
    };
    const restartAll = async (): Promise<void> => {
      for (const plan of plans) {
        for (const nodeId of NODE_IDS) {
          await this.restart(nodeId, plan);
          await this.replicated(this.#writtenCount + 5);
        }
      }
    };
    await Promise.all([
      produce(),
      restartAll().finally(() => {
        isRolling = false;
      }),
    ]);
    const ends = await listOffsets(this.#client, await this.#client.topic('t'), latestTimestamp, [0]);
    expect(ends.get(0)).toBe(this.#writtenCount);
  }

  async close(): Promise<void> {
    await this.#client.close();
    for (const nodeId of NODE_IDS.toReversed()) await this.running.get(nodeId)?.stop();
    rmSync(this.folder, { recursive: true });
  }
}

let cluster: SecuredCluster;
afterEach(() => cluster.close());

const layouts = Object.keys(LAYOUTS) as (keyof typeof LAYOUTS)[];

async function create(layout: keyof typeof LAYOUTS): Promise<void> {
  cluster = new SecuredCluster(LAYOUTS[layout], await freePorts(NODE_IDS.length * LISTENERS.length));
}

const securityOf = (listener: string, protocol: string, mechanism: string): Settings => ({
  ...(protocol.endsWith('SSL') ? mutualTlsOf(listener, listener.endsWith('inner') ? 'other/' : '') : {}),
  ...(protocol.startsWith('SASL') ? loginOf(listener, mechanism) : {}),
});

const mechanismsOf = (ofControllers: string, ofBrokers: string): Settings => ({
  'sasl.mechanism.controller.protocol': ofControllers,
  'sasl.mechanism.inter.broker.protocol': ofBrokers,
});

/** Every layout with every pair of protocols. The mechanisms take turns. */
const cases = layouts.flatMap((layout, turn) =>
  PROTOCOLS.flatMap((controller, row) =>
    PROTOCOLS.map(
      (inner, column) =>
        [
          layout,
          controller,
          MECHANISMS[(turn + column) % 4]!,
          inner,
          MECHANISMS[(2 * turn + row) % 4]!,
        ] as const,
    ),
  ),
);

test.each(cases)(
  '%s roles replicate with %s (%s) to controllers and %s (%s) between brokers',
  async (layout, controller, controllerMechanism, inner, innerMechanism) => {
    await create(layout);
    await cluster.start({
      controllers: { CONTROLLER: controller },
      inner: { INNER: inner },
      settings: {
        ...securityOf('controller', controller, controllerMechanism),
        ...securityOf('inner', inner, innerMechanism),
        ...mechanismsOf(controllerMechanism, innerMechanism),
      },
    });
    await cluster.write();
    await cluster.replicated();
    expect(cluster.lines.filter((line) => /^error|authenticat|handshake|certificate/i.test(line))).toEqual(
      [],
    );
  },
  120_000,
);

test.each([...layouts.map((layout) => [layout, false] as const), ['combined', true] as const])(
  "Kafka's rolling procedure secures %s roles under load (dynamic quorum: %s)",
  async (layout, isDynamic) => {
    const [CONTROLLER, INNER, NEWCONTROLLER, NEWINNER] = ['PLAINTEXT', 'PLAINTEXT', 'SASL_SSL', 'SASL_SSL'];
    const added = {
      ...securityOf('newcontroller', NEWCONTROLLER, 'SCRAM-SHA-256'),
      ...securityOf('newinner', NEWINNER, 'PLAIN'),
    };
    const settings = { ...added, ...mechanismsOf('SCRAM-SHA-256', 'PLAIN') };
    await create(layout);
    await cluster.start({ controllers: { CONTROLLER }, inner: { INNER }, settings: {}, isDynamic });
    await cluster.roll([
      { controllers: { CONTROLLER, NEWCONTROLLER }, inner: { INNER, NEWINNER }, settings: added, isDynamic },
      { controllers: { NEWCONTROLLER, CONTROLLER }, inner: { NEWINNER, INNER }, settings, isDynamic },
      { controllers: { NEWCONTROLLER }, inner: { NEWINNER }, settings, isDynamic },
    ]);
  },
  300_000,
);

test.each(['combined', 'dedicated'] as const)(
  '%s nodes whose authority is replaced all at once adopt it with a warning',
  async (layout) => {
    await create(layout);
    const pathOf = (name: string): string => join(cluster.folder, name);
    const install = (folder: string): void => {
      for (const name of ['broker', 'ca']) copyFileSync(certificatePath(folder + name), pathOf(name));
    };
    const settings = {
      'ssl.keystore.location': pathOf('broker'),
      'ssl.truststore.location': pathOf('ca'),
      'ssl.client.auth': 'required',
    };
    const plan = { controllers: { CONTROLLER: 'SSL' }, inner: { INNER: 'SSL' }, settings };
    install('');
    await cluster.start(plan);
    install('other/');
    for (const { services } of cluster.running.values())
      await new Promise<void>((resolve) => services.security.tls.reload(services.config, resolve));
    expect(cluster.lines.join()).toContain('All nodes need the new stores of listener CONTROLLER');
    expect(cluster.lines.join()).toContain('Listener CONTROLLER has new certificates');
    await cluster.roll([plan]);
  },
  300_000,
);

test('a broker with a certificate of another authority is named with the reason', async () => {
  const plan = {
    controllers: { CONTROLLER: 'PLAINTEXT' },
    inner: { INNER: 'SSL' },
    settings: mutualTlsOf('inner', ''),
  };
  await create('mixed');
  await cluster.start(plan);
  await cluster.restart(3, { ...plan, settings: mutualTlsOf('inner', 'other/') });
  const faults = () => cluster.running.get(1)!.services.linkFaults();
  await cluster.until('the faults of four links', () => faults().length === 4);
  for (const fault of faults())
    expect(fault).toMatchObject({ suspectIds: [3], message: expect.stringContaining('certificate') });
}, 120_000);
