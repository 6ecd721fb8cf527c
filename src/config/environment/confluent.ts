/** The variables of `confluentinc/cp-kafka` and of the images that are built on it. */
import { apache } from './apache';
import { CONFLUENT_FILE } from './base-files';
import { withSecrets } from './secrets';
import { addSetting, type Dialect, listenersBehind, settingsOf } from './variables';

/**
 * The Confluent image also requires CLUSTER_ID and KAFKA_PROCESS_ROLES. This broker needs neither: it
 * generates an id and derives its role from the voter list.
 */
export const confluent: Dialect = {
  prefix: 'KAFKA_',
  // A leftover variable can make a file for Apache's image look like one for Confluent's.
  volumes: apache.volumes,
  // Files for wurstmeister's image often have the same variables.
  baseFiles: [CONFLUENT_FILE, '/opt/kafka/config/server.properties'],
  read(sources) {
    const { variables } = sources;
    const named = settingsOf(variables, 'KAFKA_');
    const { settings } = named;
    const problems: string[] = [];
    const advertised = settings.get('advertised.listeners') ?? '';
    if (advertised === '' && settings.get('process.roles') !== 'controller') {
      problems.push(
        'KAFKA_ADVERTISED_LISTENERS is missing: the addresses at which clients reach this broker, as PLAINTEXT://localhost:9092',
      );
    }
    if (!settings.has('listeners'))
      addSetting(named, 'listeners', listenersBehind(advertised), 'KAFKA_ADVERTISED_LISTENERS');
    addSetting(named, 'cluster.id', variables.get('CLUSTER_ID') ?? '', 'CLUSTER_ID');
    const secrets = withSecrets(named, sources);
    return { ...secrets, warnings: [], problems: [...problems, ...secrets.problems] };
  },
};
