/** Counts connections and compares them with `max.connections`, `max.connections.per.ip` and its overrides. */
import type { BrokerConfig } from '../config/broker-config';
import type { BrokerServices } from '../handlers/handler';
import type { Network } from '../host/host';
import type { Logger } from '../telemetry/logger';

export interface ExceededLimit {
  /** The limit with its key, as a line of the log ends. */
  readonly text: string;
  /** Of one address; otherwise of all connections. */
  readonly isOfAddress: boolean;
  /** Left out: as soon as it is certain that the client is no broker. */
  readonly closesAfterMs?: number;
}

export class ConnectionLimits {
  readonly #config: BrokerConfig;
  readonly #network: Network;
  readonly #logger: Logger;
  readonly #counts = new Map<string, number>();
  #total = 0;
  /** The overrides that `#byAddress` was made of. */
  #overrides: ReadonlyMap<string, number> | null = null;
  #byAddress = new Map<string, number>();

  constructor({ config, host, logger }: Pick<BrokerServices, 'config' | 'host' | 'logger'>) {
    this.#config = config;
    this.#network = host.network;
    this.#logger = logger;
    this.#resolveOverrides();
  }

  get total(): number {
    return this.#total;
  }

  /** The limit that one more connection from `address` would exceed, or null. */
  exceededBy(address: string): ExceededLimit | null {
    const { connectionsMax, connectionsPerAddressMax, connectionsPerAddressOverrides } = this.#config;
    // The overrides may change while the broker runs.
    if (connectionsPerAddressOverrides !== this.#overrides) this.#resolveOverrides();
    const ofAddressMax = this.#byAddress.get(address) ?? connectionsPerAddressMax;
    if ((this.#counts.get(address) ?? 0) >= ofAddressMax)
      return { text: `max.connections.per.ip=${ofAddressMax} are open`, isOfAddress: true };
    if (this.#total < connectionsMax) return null;
    return { text: `max.connections=${connectionsMax} are open`, isOfAddress: false };
  }

  add(address: string): void {
    this.#total++;
    this.#counts.set(address, (this.#counts.get(address) ?? 0) + 1);
  }

  remove(address: string): void {
    this.#total--;
    const left = this.#counts.get(address)! - 1;
    if (left === 0) this.#counts.delete(address);
    else this.#counts.set(address, left);
  }

  /** A host name stands for all its addresses. */
  #resolveOverrides(): void {
    const overrides = this.#config.connectionsPerAddressOverrides;
    this.#overrides = overrides;
    const byAddress = new Map(overrides);
    this.#byAddress = byAddress;
    for (const [name, count] of overrides) {
      this.#network.lookup(name, (addresses) => {
        for (const address of addresses) byAddress.set(address, count);
        if (addresses.length > 0) return;
        this.#logger.warn(
          `max.connections.per.ip.overrides=${name}:${count} has no effect: no address of ${name} is known`,
        );
      });
    }
  }
}
