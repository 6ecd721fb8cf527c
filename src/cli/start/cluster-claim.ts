/**
 * Brokers with the same `zookeeper.connect` are meant to be one cluster. So a founder without written voters keeps the ephemeral
 * node `/pyralog;CHROOT;VOTERS;RANK` there. Brokers that have data have the rank 0, and so precede new ones whenever they arrive.
 */
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { historyOf, votersToJoin } from '../../config/environment/several-brokers';
import { containerSources } from '../../data-dir/container-sources';
import { storeDirectory } from '../../data-dir/location';
import type { Logger } from '../../telemetry/logger';
import { UsageError } from './arguments';
import type { StartConfig } from './configs';
import { ephemeralNode } from './zookeeper';

const limitMs = { silence: 2_000, poll: 250, pause: 60_000 } as const;

const SPLIT = 'Another cluster has the same zookeeper.connect, so clients may miss records that it has.';
const secondCluster = (voters: string): string =>
  `This broker would found a second cluster with the same ZooKeeper. To form one cluster, give each broker its own service, host name and broker.id, and set controller.quorum.voters=${voters} on each. That list names the brokers that run, whose ids must stay. For separate clusters, remove zookeeper.connect.`;

/** The voters of the first claim that precedes `own` and is for another cluster. Two sole voters are two clusters. */
export function rivalOf(names: readonly string[], own: string): string | undefined {
  const [program, chroot, voters = '', order = ''] = own.split(';');
  return names
    .map((name) => name.split(';'))
    .filter((other) => other[0] === program && other[1] === chroot && other[3]! < order)
    .sort((left, right) => left[3]!.localeCompare(right[3]!))
    .find((other) => other[2] !== voters || !voters.includes(','))?.[2];
}

/**
 * Keeps the claim while the process runs, and calls `start` whenever the broker may run. Only a new broker waits, and only for the
 * first attempt. The promise rejects if an earlier claim has outlived its session timeout by then, which that of a killed broker cannot.
 */
export async function claimCluster({ config, named }: StartConfig, logger: Logger, start: () => void) {
  const [list = '', ...path] = (config.settings.get('zookeeper.connect') ?? '').split('/');
  const servers = list.split(',').flatMap((one) => (one.trim() && URL.parse(`zk://${one.trim()}`)) || []);
  if (servers.length === 0) return start();
  const claim = `pyralog;${encodeURIComponent(path.filter(Boolean).join('/'))};${votersToJoin(config)};`;
  let isNew = true;
  const proceed = (): void => {
    isNew = false;
    start();
  };
  if (historyOf(containerSources({}), storeDirectory(config.logDir)) !== 'new') proceed();
  for (let round = 0, beganMs = performance.now(); ; round++) {
    const { hostname, port } = servers[round % servers.length]!;
    const host = hostname.replace(/[[\]]/g, '');
    const socket = connect({ host, port: Number(port || 2181), timeout: limitMs.silence });
    socket.on('timeout', socket.destroy);
    let polls = 0;
    try {
      for await (const { names, own, timeoutMs } of ephemeralNode(socket, claim + Number(isNew))) {
        const rival = rivalOf(names, own);
        polls = rival === undefined ? 0 : polls + 1;
        if (polls === 0) proceed();
        const isAlive = polls === Math.ceil((2 * timeoutMs) / limitMs.poll);
        if (isAlive && isNew) throw new UsageError(secondCluster(rival!));
        if (isAlive) logger.error(named(SPLIT));
        await sleep(limitMs.poll);
      }
    } catch (error) {
      socket.destroy();
      if (error instanceof UsageError) throw error;
      proceed();
      await sleep(Math.min(limitMs.poll + (performance.now() - beganMs) / 8, limitMs.pause));
    }
  }
}
