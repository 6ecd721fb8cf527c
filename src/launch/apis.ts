/** Starts a broker together with its schema registry and HTTP API, whose code is loaded only if one of them is on. */

import type { BrokerOptions, RunningBroker } from '../broker/broker';
import type { BrokerConfig } from '../config/broker-config';
import { RefusedSettingError } from '../security/refused-setting';
import type { OpenPort } from '../services/in-broker/ports';

export const API_NAMES = ['registry', 'rest'] as const;
type ApiName = (typeof API_NAMES)[number];
type Ports = Partial<Record<ApiName, number>>;

export interface WithApis {
  /** Only those that are on. */
  readonly apis: Readonly<Partial<Record<ApiName, OpenPort>>>;
}

type StartOptions = Omit<BrokerOptions, 'host'>;

const PORT_MAX = 65_535;

/** The ports of the brokers of one command. They outlive a broker, so that clients find it again after a restart. */
export class ApiPorts {
  /** By node id. */
  readonly #ports = new Map<number, Ports>();

  /** Each node takes the first ports, from the configured ones on, that no earlier node has. @throws RefusedSettingError */
  constructor(configs: readonly Pick<BrokerConfig, 'int' | 'listeners' | 'nodeId'>[]) {
    const taken = new Set<number>();
    for (const config of configs) {
      const ports: Ports = {};
      this.#ports.set(config.nodeId, ports);
      // A dedicated controller may share its file with the brokers.
      if (config.listeners.length === 0) continue;
      for (const name of API_NAMES) {
        const first = config.int(`${name}.port`);
        if (first < 0) continue;
        if (first > 0 && name === 'rest' && first === config.int('registry.port'))
          throw new RefusedSettingError(`registry.port and rest.port must differ, and both are ${first}`);
        let port = first;
        while (port > 0 && taken.has(port)) port++;
        if (port > PORT_MAX)
          throw new RefusedSettingError(`${name}.port=${first} leaves no port for node ${config.nodeId}`);
        taken.add(port);
        ports[name] = port;
      }
    }
  }

  /** 0 until the system has chosen a port. */
  of(nodeId: number): Ports {
    return this.#ports.get(nodeId)!;
  }

  /** The ports close with the broker. If one cannot be opened, the broker is stopped again. */
  async startWithApis<Broker extends RunningBroker>(
    start: (options: StartOptions) => Promise<Broker>,
    options: StartOptions,
  ): Promise<Broker & WithApis> {
    const ports = this.of(options.config.nodeId);
    const starting = start({
      ...options,
      loadMirrors: () => import('../migration/mirror/mirror'),
      loadSchemaChecker: async (services) =>
        (await import('../services/in-broker/apis')).createSchemaChecker(services),
    });
    if (Object.keys(ports).length === 0) return { ...(await starting), apis: {} };
    // The code loads while the broker waits for its disk.
    const loading = import('../services/in-broker/apis');
    loading.catch(() => {});
    const broker = await starting;
    const apis: Partial<Record<ApiName, OpenPort>> = {};
    let closing: Promise<unknown> | null = null;
    const stop = async (): Promise<void> => {
      closing ??= Promise.all(Object.values(apis).map((api) => api.close()));
      await closing.finally(() => broker.stop());
    };
    try {
      for (const [name, port] of Object.entries(ports) as [ApiName, number][]) {
        apis[name] = await (await loading).openPort(name, port, broker);
        ports[name] = apis[name].port;
      }
    } catch (error) {
      await stop();
      throw error;
    }
    return { ...broker, apis, stop };
  }
}
