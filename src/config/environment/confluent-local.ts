/** The defaults of `confluentinc/confluent-local`, whose users set little more than its addresses. */
import { listElements } from '../keys';

const PROTOCOLS = 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT';
const ADVERTISED = 'PLAINTEXT://localhost:29092,PLAINTEXT_HOST://localhost:9092';

/** The settings to add. Only that image accepts its listener names without a protocol, so those identify it. */
export function confluentLocalDefaults(settings: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  if (settings.has('listener.security.protocol.map') || settings.has('zookeeper.connect')) return new Map();
  const names = listElements(settings.get('listeners') ?? '').map((text) =>
    text.split('://')[0]!.toUpperCase(),
  );
  const hasController = names.includes('CONTROLLER');
  const needsDefaults =
    names.includes('PLAINTEXT_HOST') || (hasController && !settings.has('controller.listener.names'));
  const isPlain = names.every((name) => ['', 'CONTROLLER', 'PLAINTEXT', 'PLAINTEXT_HOST'].includes(name));
  if (!needsDefaults || !isPlain) return new Map();
  const defaults = new Map([
    ['listener.security.protocol.map', PROTOCOLS],
    ['group.initial.rebalance.delay.ms', '0'],
  ]);
  if (!settings.has('broker.id')) defaults.set('node.id', '1');
  if (hasController)
    defaults.set('controller.listener.names', 'CONTROLLER').set('process.roles', 'broker,controller');
  if (names.includes('PLAINTEXT') && names.includes('PLAINTEXT_HOST'))
    defaults.set('advertised.listeners', ADVERTISED);
  return new Map([...defaults].filter(([key]) => !settings.has(key)));
}
