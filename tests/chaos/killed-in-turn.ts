/** Brokers that are killed one after the other, with `kill -9`, while clients work. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { brokerLogs } from '../support/broker-process';
import { Fleet } from '../support/fleet';
import { freePorts } from '../support/ports';
import { ClientProxy } from './client-proxy';

/** How long a killed broker stays down. */
const AWAY_MS = 2_000;

export interface Kills {
  readonly size: number;
  readonly everyMs: number;
  readonly overrides: Readonly<Record<string, string>>;
}

/**
 * Kills and restarts brokers until `load` ends. Clients find them through doors that stay open.
 *
 * @param load  Gets the addresses, resolves with a summary, and rejects when a check fails.
 * @returns The exit code.
 */
export async function whileKilling(
  { everyMs, overrides, size }: Kills,
  load: (addresses: string) => Promise<string>,
): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-chaos-'));
  const proxyPorts = await freePorts(size);
  const advertisedPort = (nodeId: number): number => proxyPorts[nodeId - 1]!;
  const fleet = await Fleet.create({ size, folder, overrides, advertisedPort });
  const proxies = fleet.nodeIds.map((nodeId) => new ClientProxy(fleet.port(nodeId)));
  try {
    await fleet.start(fleet.nodeIds);
    await Promise.all(proxies.map((proxy, at) => proxy.open(advertisedPort(fleet.nodeIds[at]!))));
    const working = load(fleet.nodeIds.map((nodeId) => `127.0.0.1:${advertisedPort(nodeId)}`).join());
    const killed = await killInTurn(fleet, everyMs, working);
    console.log(await working);
    console.log(`${killed} times kill -9: every promise was kept`);
    // Running brokers would create files while their directories are removed.
    await fleet.end();
    rmSync(folder, { recursive: true });
    return 0;
  } catch (error) {
    console.error(error);
    console.error(brokerLogs());
    console.error(`Data and logs of the brokers: ${folder}`);
    return 1;
  } finally {
    for (const proxy of proxies) proxy.close();
    await fleet.end();
  }
}

/** @returns How many were killed. */
async function killInTurn(fleet: Fleet, everyMs: number, load: Promise<unknown>): Promise<number> {
  let [killed, isOver] = [0, false];
  const over = load.finally(() => {
    isOver = true;
  });
  for (;;) {
    await Promise.race([over, delay(everyMs, undefined, { ref: false })]);
    if (isOver) return killed;
    const victim = fleet.nodeIds[killed % fleet.nodeIds.length]!;
    await fleet.kill([victim]);
    killed++;
    if (fleet.nodeIds.length > 1) await delay(AWAY_MS);
    await fleet.start([victim]);
    console.log(`broker ${victim} was killed and is back`);
  }
}
