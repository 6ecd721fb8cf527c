/** The variables of `quay.io/debezium/kafka`. */
import { sampleValues } from '../sample-values';
import { withSecrets } from './secrets';
import { addSetting, type Dialect, listenersBehind, settingsOf } from './variables';

const roles: ReadonlyMap<string, string> = new Map([
  ['combined', 'broker,controller'],
  ['broker', 'broker'],
  ['controller', 'controller'],
]);

export const debezium: Dialect = {
  prefix: 'KAFKA_',
  volumes: [['/kafka/data', '/kafka/data']],
  baseFiles: ['/kafka/config/server.properties'],
  read(sources) {
    const named = settingsOf(sources.variables, 'KAFKA_');
    const { settings } = named;
    const text = (variable: string): string => sources.variables.get(variable) ?? '';
    const add = (setting: string, variable: string, value = text(variable)): void => {
      if (!settings.has(setting)) addSetting(named, setting, value, variable);
    };
    const problems: string[] = [];
    if (!settings.has('broker.id')) add('node.id', text('NODE_ID') === '' ? 'BROKER_ID' : 'NODE_ID');
    add('cluster.id', 'CLUSTER_ID');
    add('zookeeper.connect', 'ZOOKEEPER_CONNECT');
    const role = text('NODE_ROLE');
    if (role !== '' && !roles.has(role))
      problems.push(`NODE_ROLE=${role}: expected one of ${[...roles.keys()].join(', ')}`);
    if (roles.has(role)) {
      add('process.roles', 'NODE_ROLE', roles.get(role));
      add('controller.listener.names', 'NODE_ROLE', 'CONTROLLER');
    }
    add('listeners', 'KAFKA_ADVERTISED_LISTENERS', listenersBehind(text('KAFKA_ADVERTISED_LISTENERS')));
    const host = text('ADVERTISED_HOST_NAME') || text('HOST_NAME');
    const port = text('ADVERTISED_PORT');
    if (host !== '' || port !== '')
      add('advertised.listeners', 'ADVERTISED_HOST_NAME', `PLAINTEXT://${host}:${port || 9092}`);
    const found = withSecrets(named, sources);
    return {
      ...found,
      settings: new Map([...sampleValues, ...found.settings]),
      warnings: [],
      problems: [...problems, ...found.problems],
    };
  },
};
