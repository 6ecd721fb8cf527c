/** The clusters that the clients use. Up to three brokers vote. */
import { mkdtempSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { folder as runFolder } from '../../bench/brokers';
import { startKafka } from '../../bench/kafka';
import { Fleet } from '../../support/fleet';
import { freePorts } from '../../support/ports';
import { publishPort } from './published-port';

export interface Subject {
  /** Where clients find the brokers, in the order of their ids, which begin with 1. */
  readonly addresses: readonly string[];
  end(signal: 'SIGTERM' | 'SIGKILL', nodeId: number): Promise<void>;
  start(nodeId: number): Promise<void>;
  pause(nodeId: number): void;
  resume(nodeId: number): void;
  /** The last lines of the brokers' logs. */
  logs(): string;
  remove(): Promise<void>;
}

interface PyralogOptions {
  /** The path of a build's `pyralog.js`; by default this one. */
  readonly program?: string | undefined;
  /** The brokers start with this build, and with `program` after their first stop. */
  readonly firstProgram?: string | undefined;
  readonly hasProxy?: boolean | undefined;
  readonly settings?: Readonly<Record<string, string>>;
  /** Further variables for the broker with this data directory. */
  readonly environmentOf?: (nodeId: number, directory: string) => Readonly<Record<string, string>>;
}

const VOTER_COUNT_MAX = 3;
const LOG_LINES = 20;
/** With three partitions, an event moves some coordinators and leaves others. */
const SETTINGS = { 'offsets.topic.num.partitions': '3', 'transaction.state.log.num.partitions': '3' };
/** With the defaults, Kafka fails to start on a busy machine. */
const SLOW_KAFKA = {
  'controller.quorum.election.timeout.ms': '5000',
  'controller.quorum.fetch.timeout.ms': '10000',
  'controller.quorum.request.timeout.ms': '10000',
  'initial.broker.registration.timeout.ms': '600000',
};

export async function startPyralog(size: number, options: PyralogOptions): Promise<Subject> {
  const { program = 'dist/pyralog.js', firstProgram = program, environmentOf, hasProxy, settings } = options;
  const folder = mkdtempSync(join(runFolder, 'cluster-'));
  const restartedIds = new Set<number>();
  const proxyPorts = hasProxy ? await freePorts(size) : [];
  const advertisedPort = (nodeId: number): number => proxyPorts[nodeId - 1] ?? fleet.port(nodeId);
  const fleet: Fleet = await Fleet.create({
    size,
    // A broker without voters runs alone, and not as a cluster of one.
    voterCount: size === 1 ? 0 : VOTER_COUNT_MAX,
    folder,
    overrides: { ...SETTINGS, 'admin.host': '127.0.0.1', ...settings },
    isDirect: true,
    programOf: (nodeId) => (restartedIds.has(nodeId) ? program : firstProgram),
    advertisedPort,
    environmentOf: (nodeId) => environmentOf?.(nodeId, fleet.directory(nodeId)) ?? {},
  });
  const proxies = await Promise.all(proxyPorts.map((port, at) => publishPort(port, fleet.port(at + 1))));
  await fleet.start(fleet.nodeIds);
  await fleet.serving();
  return {
    addresses: fleet.nodeIds.map((nodeId) => `127.0.0.1:${advertisedPort(nodeId)}`),
    end: (signal, nodeId) => (signal === 'SIGTERM' ? fleet.stop([nodeId]) : fleet.kill([nodeId])),
    start(nodeId) {
      restartedIds.add(nodeId);
      return fleet.start([nodeId]);
    },
    pause: (nodeId) => fleet.pause(nodeId),
    resume: (nodeId) => fleet.resume(nodeId),
    logs: () =>
      fleet.nodeIds.map((id) => `--- log of broker ${id}\n${fleet.logTail(id, LOG_LINES)}`).join('\n'),
    async remove() {
      await fleet.end();
      for (const proxy of proxies) proxy.close();
      rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

export async function startApacheKafka(
  size: number,
  settings: PyralogOptions['settings'] = {},
): Promise<Subject> {
  const overrides = Object.entries({ ...SETTINGS, ...SLOW_KAFKA, ...settings }).map(
    ([key, value]) => `${key}=${value}`,
  );
  const kafka = await startKafka(
    basename(mkdtempSync(join(runFolder, 'kafka-'))),
    Math.min(size, VOTER_COUNT_MAX),
    overrides,
  );
  while (kafka.pids.length < size) await kafka.addBroker();
  return {
    addresses: kafka.addresses.split(','),
    end: (signal, nodeId) => kafka.end(signal, [nodeId]),
    start: (nodeId) => kafka.restart(nodeId),
    pause: (nodeId) => process.kill(kafka.pids[nodeId - 1]!, 'SIGSTOP'),
    resume: (nodeId) => process.kill(kafka.pids[nodeId - 1]!, 'SIGCONT'),
    logs: () => '',
    remove: () => kafka.stop(),
  };
}

/** Removes the cluster after `work`, and prints its logs if that throws. */
export async function withCleanup<T>(subject: Subject, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    console.log(subject.logs());
    throw error;
  } finally {
    await subject.remove();
  }
}
