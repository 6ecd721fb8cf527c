/** With which user this broker logs in to the others. */
import type { BrokerConfig } from '../../config/broker-config';
import { listElements } from '../../config/keys';
import { listenerKey, listenerValue } from '../../config/listener-keys';
import { isAlone } from '../../config/quorum';
import { RefusedSettingError } from '../refused-setting';
import type { SaslLogin } from './client';
import { optionsOf, PLAIN_MODULE } from './jaas';
import { loginModules, type MechanismOptions } from './mechanisms';

const PLAIN = 'PLAIN';

/** null: the others want no login, or there are none. @throws RefusedSettingError */
export function linkLogin(options: Pick<MechanismOptions, 'config' | 'host'>): SaslLogin | null {
  const { config } = options;
  // A controller without clients exists for other brokers.
  if (config.cluster === null || (isAlone(config.cluster) && config.listeners.length > 0)) return null;
  const { name, securityProtocol } = config.cluster.links;
  if (!securityProtocol.startsWith('SASL_')) return null;
  const key = mechanismKey(config, name);
  const mechanism = config.value(key)?.trim() ?? '';
  // The users of SCRAM stand in the metadata, which a broker gets over these links.
  if (mechanism !== PLAIN)
    throw new RefusedSettingError(`${key}=${mechanism}: brokers log in to each other with ${PLAIN} alone`);
  if (!listElements(listenerValue(config, name, 'sasl.enabled.mechanisms') ?? '').includes(PLAIN))
    throw new RefusedSettingError(
      `Listener ${name}: sasl.enabled.mechanisms lacks ${PLAIN}, which ${key} names`,
    );
  const own = optionsOf(loginModules({ listenerName: name, name: PLAIN }, options), PLAIN_MODULE);
  const [user, password] = [own.get('username'), own.get('password')];
  if (user === undefined || password === undefined) {
    const place = listenerKey(name, 'plain.sasl.jaas.config');
    throw new RefusedSettingError(
      `${place} needs username and password: this broker logs in to the others with them`,
    );
  }
  return { mechanism, user, password };
}

function mechanismKey(config: BrokerConfig, name: string): string {
  const controllers = listElements(config.value('controller.listener.names') ?? '');
  const isOfControllers = controllers.some((one) => one.trim().toUpperCase() === name);
  return isOfControllers ? 'sasl.mechanism.controller.protocol' : 'sasl.mechanism.inter.broker.protocol';
}
