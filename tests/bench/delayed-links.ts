/** Delays the links between brokers with a proxy on a second loopback address. Clients still connect directly. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type Brokers, folder, LOOPBACK, Nodes, watch } from './brokers';
import { GENERATOR } from './generator';
import { KafkaCluster, setKafkaDefault } from './kafka';

const PROXY_HOST = '127.0.0.2';
const HOSTS_FILE = join(folder, 'kafka-hosts');

/** Returns a function that stops the proxy. @throws Error  from that function, if no bytes have passed. */
async function startProxy(addresses: string, delayMs: number): Promise<() => Promise<void>> {
  const args = ['delay', '--brokers', addresses, '--host', PROXY_HOST, '--delay', `${delayMs}ms`, '--json'];
  const proxy = spawn(GENERATOR, args);
  watch(proxy);
  const report = text(proxy.stdout);
  const [line] = await once(proxy.stderr, 'data');
  if (!String(line).startsWith('listening')) throw new Error(`The proxy has not started: ${line}`);
  return async () => {
    proxy.kill('SIGTERM');
    if (!(JSON.parse(await report).mb > 0)) throw new Error('The brokers have not used the delayed links');
  };
}

export async function startOursDelayed(
  data: string,
  delayMs: number,
  overrides: readonly string[],
  program?: string,
): Promise<Brokers> {
  const nodes = await Nodes.place(data, 3, overrides, 3, program);
  nodes.peerHost = PROXY_HOST;
  const stopProxy = await startProxy(nodes.linkAddresses, delayMs);
  await nodes.start();
  return {
    addresses: nodes.addresses,
    pids: nodes.pids,
    stop: () => nodes.remove().finally(stopProxy),
    kill: () => nodes.end('SIGKILL'),
  };
}

const resolveLocalhostAs = (address: string): void =>
  writeFileSync(HOSTS_FILE, `${address} localhost\n${LOOPBACK.hostOf(1)} ${hostname()}\n`);

/**
 * A second cluster would need a second warm-up of minutes. So these brokers advertise `localhost`, which only their JVMs
 * look up in a file of ours.
 */
export async function startDelayableKafka(data: string, overrides: readonly string[]): Promise<KafkaCluster> {
  resolveLocalhostAs(LOOPBACK.hostOf(1));
  const jvmFlags = [`-Djdk.net.hosts.file=${HOSTS_FILE}`, '-Dsun.net.inetaddr.ttl=0'];
  const machines = { ...LOOPBACK, advertisedHost: 'localhost', jvmFlags };
  const kafka = await KafkaCluster.create(data, 3, overrides, undefined, machines);
  await kafka.start();
  return kafka;
}

/** Runs `load` while a cluster of `startDelayableKafka` replicates over delayed links. */
export async function withDelayedKafka<T>(
  kafka: Brokers,
  delayMs: number,
  load: () => Promise<T>,
): Promise<T> {
  const reconnectTo = async (address: string): Promise<void> => {
    resolveLocalhostAs(address);
    // A change of their number replaces all fetchers, and thus their connections.
    for (const count of ['2', null]) await setKafkaDefault(kafka, 'num.replica.fetchers', count);
  };
  const stopProxy = await startProxy(kafka.addresses, delayMs);
  try {
    await reconnectTo(PROXY_HOST);
    return await load();
  } finally {
    await reconnectTo(LOOPBACK.hostOf(1)).finally(stopProxy);
  }
}
