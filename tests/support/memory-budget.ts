import { defaultBrokerConfig } from '../../src/config/broker-config';
import { MemoryBudget } from '../../src/config/memory-limits';

/** A budget for a component that is tested without a broker. */
export const testBudget = (config = defaultBrokerConfig()): MemoryBudget =>
  new MemoryBudget({ config, host: { monotonic: { nowMs: () => 0 } }, logger: { warn() {} } });
