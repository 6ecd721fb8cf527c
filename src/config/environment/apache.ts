/** The variables and files of `apache/kafka` and `apache/kafka-native`. */
import { sampleValues } from '../sample-values';
import { CONFLUENT_FILE } from './base-files';
import { withSecrets } from './secrets';
import { addSetting, type Dialect, listenersBehind, propertiesAt, settingsOf } from './variables';

/** The file that a user mounts. */
export const MOUNTED_FILE = '/mnt/shared/config/server.properties';
/** The file of the image, which a user may replace. */
const DEFAULT_FILE = '/etc/kafka/docker/server.properties';

/** The address that the image advertises by default. */
export const IMAGE_ADDRESS = 'PLAINTEXT://localhost:9092';

export const defaultValues: ReadonlyMap<string, string> = new Map([
  ...sampleValues,
  ['node.id', '1'],
  ['listeners', 'PLAINTEXT://:9092'],
  ['advertised.listeners', IMAGE_ADDRESS],
]);

/**
 * Variables override the mounted file. The image's defaults apply only if neither sets anything: a single
 * variable leaves all other settings at Kafka's defaults.
 */
export const apache: Dialect = {
  prefix: 'KAFKA_',
  volumes: [
    ['/tmp/kraft-combined-logs', '/tmp/kraft-combined-logs'],
    ['/tmp/kafka-logs', '/tmp/kafka-logs'],
  ],
  baseFiles: [CONFLUENT_FILE, '/opt/kafka/config/server.properties'],
  read(sources) {
    const { variables } = sources;
    const named = settingsOf(variables, 'KAFKA_');
    const mounted = propertiesAt(sources, MOUNTED_FILE);
    const isEmpty = named.settings.size === 0 && (mounted?.values.size ?? 0) === 0;
    const shipped = isEmpty ? propertiesAt(sources, DEFAULT_FILE) : null;
    const base = isEmpty ? (shipped?.values ?? defaultValues) : (mounted?.values ?? new Map());
    const advertised = named.settings.get('advertised.listeners') ?? '';
    if (advertised !== '' && !named.settings.has('listeners') && !base.has('listeners'))
      addSetting(named, 'listeners', listenersBehind(advertised), 'KAFKA_ADVERTISED_LISTENERS');
    addSetting(named, 'cluster.id', variables.get('CLUSTER_ID') ?? '', 'CLUSTER_ID');
    const { problems, ...found } = withSecrets(named, sources);
    return {
      ...found,
      settings: new Map([...base, ...found.settings]),
      warnings: [...(mounted?.warnings ?? []), ...(shipped?.warnings ?? [])],
      problems: [...problems, ...[mounted, shipped].flatMap((file) => file?.problem ?? [])],
    };
  },
};
