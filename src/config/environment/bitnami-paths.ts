/** The variables that Bitnami's `kafka-env.sh` exports for start scripts. */

const DEFAULTS: ReadonlyMap<string, string> = new Map([
  ['KAFKA_BASE_DIR', '/opt/bitnami/kafka'],
  ['KAFKA_CONF_DIR', '/opt/bitnami/kafka/config'],
  ['KAFKA_CERTS_DIR', '/opt/bitnami/kafka/config/certs'],
  ['KAFKA_CONF_FILE', '/opt/bitnami/kafka/config/server.properties'],
  ['KAFKA_VOLUME_DIR', '/bitnami/kafka'],
  ['KAFKA_DATA_DIR', '/bitnami/kafka/data'],
  ['KAFKA_MOUNTED_CONF_DIR', '/bitnami/kafka/config'],
  ['KAFKA_INITSCRIPTS_DIR', '/docker-entrypoint-initdb.d'],
  ['KAFKA_DAEMON_USER', 'kafka'],
  ['KAFKA_DAEMON_GROUP', 'kafka'],
]);

/** Such a variable is not the user's, so it names no setting and does not tell which image the others were written for. */
export const isBitnamiDefault = (name: string, value: string): boolean => DEFAULTS.get(name) === value;
