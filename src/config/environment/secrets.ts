/** Secrets that images read from files: passwords, and certificates in fixed directories. */
import { listElements } from '../keys';
import { addSetting, type ContainerSources, type NamedSettings } from './variables';

/** The directory in which `apache/kafka` and `confluentinc/cp-kafka` look for the files that variables name. */
const SECRETS = '/etc/kafka/secrets';

const stores: ReadonlyMap<string, string> = new Map([
  ['KAFKA_SSL_KEYSTORE_FILENAME', 'ssl.keystore.location'],
  ['KAFKA_SSL_TRUSTSTORE_FILENAME', 'ssl.truststore.location'],
]);
const passwords: ReadonlyMap<string, string> = new Map([
  ['KAFKA_SSL_KEYSTORE_CREDENTIALS', 'ssl.keystore.password'],
  ['KAFKA_SSL_KEY_CREDENTIALS', 'ssl.key.password'],
  ['KAFKA_SSL_TRUSTSTORE_CREDENTIALS', 'ssl.truststore.password'],
]);

/** Returns the settings extended by those of the variables above, and any errors. */
export function withSecrets(
  found: NamedSettings,
  { file, variables }: ContainerSources,
): NamedSettings & { readonly problems: readonly string[] } {
  const problems: string[] = [];
  for (const [variable, setting] of [...stores, ...passwords]) {
    const name = variables.get(variable) ?? '';
    if (name === '') continue;
    const path = `${SECRETS}/${name}`;
    const bytes = file(path);
    // As with the images, a file that no listener needs may be missing.
    if (bytes === null && tlsListeners(found.settings).length > 0)
      problems.push(`${variable}=${name}: file not found: ${path}`);
    else addSetting(found, setting, passwords.has(variable) ? textOf(bytes) : path, variable);
  }
  const unknown = found.unknown.filter((name) => !stores.has(name) && !passwords.has(name));
  return { ...found, unknown, problems };
}

const tlsListeners = (settings: ReadonlyMap<string, string>): readonly string[] =>
  listenersWith(settings, /^(?:SASL_)?SSL$/);

/** Names of the listeners whose protocol matches. */
export function listenersWith(settings: ReadonlyMap<string, string>, protocol: RegExp): readonly string[] {
  return listElements(settings.get('listeners') ?? '')
    .map((listener) => listener.replace(/:.*/, ''))
    .filter((name) => protocol.test(protocolOfListener(settings, name)));
}

export function protocolOfListener(settings: ReadonlyMap<string, string>, listener: string): string {
  const protocols = new Map(
    listElements(settings.get('listener.security.protocol.map') ?? '').map((pair) => {
      const [name = '', protocol = ''] = pair.split(':').map((part) => part.trim());
      return [name, protocol];
    }),
  );
  return protocols.get(listener) ?? listener;
}

const textOf = (bytes: Uint8Array | null): string =>
  Buffer.from(bytes ?? [])
    .toString()
    .trim();

/** `NAME_FILE` names a file that contains the value, as with Docker secrets. */
export function valueOrFile({ file, variables }: ContainerSources, name: string, problems: string[]): string {
  const path = variables.get(`${name}_FILE`) ?? '';
  if (path === '') return variables.get(name) ?? '';
  const bytes = file(path);
  if (bytes === null) problems.push(`${name}_FILE: file not found: ${path}`);
  return textOf(bytes);
}

/** The configuration directory of `bitnami/kafka`, which users may mount into as well. */
export const IMAGE_FOLDER = '/opt/bitnami/kafka/config';

/**
 * Adds the certificates that users of `bitnami/kafka` mount. Explicitly set variables take precedence.
 *
 * @param mounted  Configuration directory in the volume.
 */
export function addMountedCertificates(
  found: NamedSettings,
  sources: ContainerSources,
  mounted: string,
  problems: string[],
): void {
  const listeners = tlsListeners(found.settings);
  if (listeners.length === 0) return;
  const { file, variables } = sources;
  const add = (setting: string, value: string, variable: string): void => {
    if (!found.settings.has(setting)) addSetting(found, setting, value, variable);
  };
  const pathsOf = (name: string) => [mounted, IMAGE_FOLDER].map((folder) => `${folder}/certs/${name}`);
  const pathOf = (name: string): string => {
    const paths = pathsOf(name);
    const path = paths.find((one) => file(one) !== null);
    if (path === undefined)
      problems.push(
        `Listener ${listeners[0]} uses TLS, but its key store was not found at ${paths.join(' or ')}`,
      );
    return path ?? '';
  };
  add('ssl.client.auth', variables.get('KAFKA_TLS_CLIENT_AUTH') || 'required', 'KAFKA_TLS_CLIENT_AUTH');
  for (const name of listeners) {
    const variable = `KAFKA_TLS_${name.toUpperCase()}_CLIENT_AUTH`;
    add(`listener.name.${name.toLowerCase()}.ssl.client.auth`, variables.get(variable) ?? '', variable);
  }
  const isText = variables.get('KAFKA_TLS_TYPE') === 'PEM';
  if (!found.settings.has('ssl.keystore.location') && !found.settings.has('ssl.keystore.key')) {
    if (isText) {
      add('ssl.keystore.key', textOf(file(pathOf('kafka.keystore.key'))), 'KAFKA_TLS_TYPE');
      add('ssl.keystore.certificate.chain', textOf(file(pathOf('kafka.keystore.pem'))), 'KAFKA_TLS_TYPE');
    } else add('ssl.keystore.location', pathOf('kafka.keystore.jks'), 'KAFKA_TLS_TYPE');
  }
  if (!found.settings.has('ssl.truststore.location')) {
    const name = `kafka.truststore.${isText ? 'pem' : 'jks'}`;
    const named = variables.get('KAFKA_TLS_TRUSTSTORE_FILE') ?? '';
    // Without client certificates it is optional, but brokers still verify each other with it.
    const trusted =
      found.settings.get('ssl.client.auth') === 'none'
        ? [named, ...pathsOf(name)].find((path) => path !== '' && file(path) !== null)
        : named || pathOf(name);
    add('ssl.truststore.location', trusted ?? '', 'KAFKA_TLS_TRUSTSTORE_FILE');
  }
  const password = valueOrFile(sources, 'KAFKA_CERTIFICATE_PASSWORD', problems);
  const ofStores = isText ? [] : ['ssl.keystore.password', 'ssl.truststore.password'];
  for (const setting of ['ssl.key.password', ...ofStores])
    add(setting, password, 'KAFKA_CERTIFICATE_PASSWORD');
}
