import type { BrokerConfig } from '../config/broker-config';
import { integerValue } from '../config/keys';
import type { Host } from '../host/host';
import { ClientQuotas } from '../quotas/client-quotas';

export function clientQuotas(config: BrokerConfig, { network }: Pick<Host, 'network'>): ClientQuotas {
  return new ClientQuotas({
    windows: {
      count: integerValue(config.value('quota.window.num')!),
      lengthMs: 1_000 * integerValue(config.value('quota.window.size.seconds')!),
    },
    controllerWindows: {
      count: integerValue(config.value('controller.quota.window.num')!),
      lengthMs: 1_000 * integerValue(config.value('controller.quota.window.size.seconds')!),
    },
    lookup: (host, done) => network.lookup(host, done),
  });
}
