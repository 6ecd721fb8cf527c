/** A network namespace for each broker. The namespace of this process has the clients, and routes between the brokers. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';

/** Each of these one-way delays has a TUN device and a routing table with its number. */
export const DELAYS_MS = [40, 150] as const;

export const hostOf = (nodeId: number): string => `10.77.${nodeId}.2`;

function ip(commands: readonly string[], prefix: readonly string[] = []): void {
  const [program, ...args] = [...prefix, 'ip', '-batch', '-'];
  execFileSync(program!, args, { input: `${commands.join('\n')}\n` });
}

export class Network {
  /** By node, the process that keeps its namespace alive while the broker is down. */
  readonly #holderPids = new Map<number, number>();
  readonly #rules: string[] = [];

  /** The helper processes end with this one, because it is the first of its process namespace. */
  async create(nodeIds: readonly number[], folder: string): Promise<void> {
    if (process.pid !== 1 || Object.keys(networkInterfaces()).length > 0)
      throw new Error('The network can only be created in new, empty namespaces.');
    writeFileSync('/proc/sys/net/ipv4/ip_forward', '1');
    // A delayed packet comes back through another device than its sender's.
    for (const scope of ['all', 'default']) writeFileSync(`/proc/sys/net/ipv4/conf/${scope}/rp_filter`, '0');
    ip(['link set lo up']);
    for (const nodeId of nodeIds) {
      const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec sleep infinity']);
      await once(holder.stdout, 'data');
      this.#holderPids.set(nodeId, holder.pid!);
      const [device, gateway] = [`node${nodeId}`, `10.77.${nodeId}.1`];
      ip([
        `link add ${device} type veth peer name eth0 netns ${holder.pid}`,
        `address add ${gateway}/24 dev ${device}`,
        `link set ${device} up`,
      ]);
      ip(
        [
          'link set lo up',
          `address add ${hostOf(nodeId)}/24 dev eth0`,
          'link set eth0 up',
          `route add default via ${gateway}`,
        ],
        this.enter(nodeId),
      );
    }
    const program = join(folder, 'delay');
    execFileSync('gcc', ['-std=c23', '-O1', '-o', program, 'tests/chaos/lasting/delay.c']);
    for (const delayMs of DELAYS_MS) {
      const device = `delay${delayMs}`;
      ip([
        `tuntap add ${device} mode tun`,
        `link set ${device} up`,
        `route add default dev ${device} table ${delayMs}`,
      ]);
      spawn(program, [device, `${delayMs}`], { stdio: 'inherit' }).once('exit', () => {
        throw new Error(`The process behind ${device} has exited.`);
      });
    }
  }

  /** The prefix of a command that runs in the namespace of a node. */
  enter(nodeId: number): string[] {
    return ['nsenter', '--net', '--target', `${this.#holderPids.get(nodeId)}`];
  }

  /** Drops the packets of one direction without notice. */
  cut(from: number, to: number): void {
    this.#route(from, to, 'blackhole');
  }

  delay(from: number, to: number, delayMs: (typeof DELAYS_MS)[number]): void {
    this.#route(from, to, `lookup ${delayMs}`);
  }

  /** Limits all packets with this delay together. The link buffers 20 ms, and drops the rest. */
  narrow(delayMs: (typeof DELAYS_MS)[number], megabitsPerS: number): void {
    const shape = `rate ${megabitsPerS}mbit burst 16k latency 20ms`;
    execFileSync('tc', `qdisc replace dev delay${delayMs} root tbf ${shape}`.split(' '));
  }

  heal(): void {
    ip(this.#rules.splice(0).map((rule) => `rule delete ${rule}`));
  }

  #route(from: number, to: number, action: string): void {
    const rule = `iif node${from} to ${hostOf(to)} ${action}`;
    this.#rules.push(rule);
    ip([`rule add ${rule}`]);
  }
}
