/** The schema registry of one broker. */

import type { BrokerConfig } from '../../config/broker-config';
import { nextTurn } from '../../http/next-turn';
import type { OpenRegistry, RegistryMetrics } from '../../replicated/schema-log/schema-log';
import { SchemaLoader } from '../../schema/formats/loader';
import { Registry } from '../registry/registry';
import type { StoreServices } from '../registry/replicated/log-client';
import { ReplicatedStore } from '../registry/replicated/store';
import type { RegistrySettings } from '../registry/settings';
import type { CompatibilityLevel } from '../registry/state/types';
import { schemaThreadsOf } from './task-runner';

export class BrokerRegistry extends Registry implements OpenRegistry {
  readonly #store: ReplicatedStore;

  constructor(services: StoreServices) {
    const { config } = services;
    const [store, threads] = [new ReplicatedStore(services), schemaThreadsOf(services)];
    super({
      store,
      settings: settingsOf(config),
      cacheBytes: config.memory.cacheBytes,
      runOnWorker: threads.runJob,
      runTask: threads.runTask,
      loader: new SchemaLoader(nextTurn),
      nowMs: () => services.host.monotonic.nowMs(),
    });
    this.#store = store;
  }

  /** The same registry for seed data, which gets the same ids after a test's `reset` as before. */
  forSeeds(): Registry {
    const own = this.#store;
    const store = {
      get state() {
        return own.state;
      },
      catchUp: () => own.catchUp(),
      write: (command: Parameters<Registry['write']>[0]) => own.write(command, 0),
    };
    return new Registry({
      store,
      settings: this.settings,
      cacheBytes: this.cacheBytes,
      runOnWorker: this.runOnWorker,
      runTask: this.runTask,
      loader: this.loader,
      nowMs: this.nowMs,
    });
  }

  metrics(): RegistryMetrics {
    return this.#store.metrics();
  }

  close(): void {
    this.#store.close();
  }
}

/** Opens the registry on first use, also on a broker whose registry port is off. The broker closes it. */
export function registryOf(services: StoreServices): BrokerRegistry {
  services.schemaLog.registry ??= new BrokerRegistry(services);
  return services.schemaLog.registry as BrokerRegistry;
}

function settingsOf(config: BrokerConfig): RegistrySettings {
  const isTrue = (key: string): boolean => config.value(key)!.trim().toLowerCase() === 'true';
  return {
    get compatibilityLevel() {
      return config.value('registry.compatibility.level')!.trim() as CompatibilityLevel;
    },
    get isStrict() {
      return isTrue('registry.compatibility.strict');
    },
    get isModeMutable() {
      return isTrue('registry.mode.mutability');
    },
  };
}
