import type { BrokerConfig } from '../config/broker-config';
import type { Host } from '../host/host';
import { ClientQuotas } from '../quotas/client-quotas';

export function clientQuotas(config: BrokerConfig, { network }: Pick<Host, 'network'>): ClientQuotas {
  return new ClientQuotas({
    cacheBytes: config.memory.cacheBytes,
    windows: {
      count: config.int('quota.window.num'),
      lengthMs: 1_000 * config.int('quota.window.size.seconds'),
    },
    controllerWindows: {
      count: config.int('controller.quota.window.num'),
      lengthMs: 1_000 * config.int('controller.quota.window.size.seconds'),
    },
    lookup: (host, done) => network.lookup(host, done),
  });
}
