/** Reads a client's properties file, written for Java's clients or for librdkafka (kcat, confluent-kafka). */
import { decodeText } from '../text/encoding';
import { PropertiesError, readProperties } from './properties';

/** librdkafka's keys that differ from Java's only in name. */
const javaNames: Readonly<Record<string, string>> = {
  'metadata.broker.list': 'bootstrap.servers',
  'sasl.mechanisms': 'sasl.mechanism',
  'ssl.ca.location': 'ssl.truststore.location',
  'ssl.ca.pem': 'ssl.truststore.certificates',
  'ssl.key.pem': 'ssl.keystore.key',
  'ssl.certificate.pem': 'ssl.keystore.certificate.chain',
  'compression.codec': 'compression.type',
  'request.required.acks': 'acks',
  'queue.buffering.max.ms': 'linger.ms',
  'message.send.max.retries': 'retries',
  'fetch.wait.max.ms': 'fetch.max.wait.ms',
  'fetch.message.max.bytes': 'max.partition.fetch.bytes',
  'max.in.flight': 'max.in.flight.requests.per.connection',
};

/** librdkafka's keys that name a PEM file, and Java's keys for its content. */
const pemFiles: Readonly<Record<string, string>> = {
  'ssl.key.location': 'ssl.keystore.key',
  'ssl.certificate.location': 'ssl.keystore.certificate.chain',
};

const javaValues: Readonly<Record<string, string>> = {
  'auto.offset.reset=smallest': 'earliest',
  'auto.offset.reset=beginning': 'earliest',
  'auto.offset.reset=largest': 'latest',
  'auto.offset.reset=end': 'latest',
  'auto.offset.reset=error': 'none',
  'ssl.endpoint.identification.algorithm=none': '',
};

/** The files of librdkafka's programs have no escapes, so a backslash in these values is a backslash. */
const LITERAL_KEY = /^(?:sasl\.(?:username|password)|ssl\.(?:ca|key|certificate)\.location)$/;

/**
 * Returns the settings under the names of Java's clients. If a file has both spellings, Java's applies.
 *
 * @param read  Reads a key or a certificate that the file names.
 * @throws PropertiesError
 */
export function readClientProperties(
  file: Uint8Array,
  read: (path: string) => Uint8Array,
): ReadonlyMap<string, string> {
  const settings = new Map(readProperties(file, LITERAL_KEY).values);
  const take = (key: string): string | undefined => {
    const value = settings.get(key);
    settings.delete(key);
    return value;
  };
  const translate = (key: string, javaKey: string, convert = (value: string) => value): void => {
    const value = take(key);
    if (value !== undefined && !settings.has(javaKey)) settings.set(javaKey, convert(value));
  };
  const hasTls = /SSL$/i.test(settings.get('security.protocol') ?? 'SSL');
  const hasKeystore = settings.has('ssl.keystore.location');
  // `probe` asks for the system's CAs, which are the default.
  if (settings.get('ssl.ca.location') === 'probe' || settings.has('ssl.truststore.certificates'))
    take('ssl.ca.location');
  for (const [key, javaKey] of Object.entries(javaNames)) translate(key, javaKey);
  for (const [key, javaKey] of hasTls && !hasKeystore ? Object.entries(pemFiles) : []) {
    translate(key, javaKey, (path) => {
      try {
        return decodeText(read(path), 'latin1');
      } catch (error) {
        throw new PropertiesError(`${key}=${path}: ${(error as Error).message}`);
      }
    });
  }
  for (const [key, value] of settings) settings.set(key, javaValues[`${key}=${value}`] ?? value);
  const [user, password] = [take('sasl.username'), take('sasl.password')];
  if (user !== undefined && password !== undefined && !settings.has('sasl.jaas.config')) {
    const isPlain = settings.get('sasl.mechanism') === 'PLAIN';
    const module = `org.apache.kafka.common.security.${isPlain ? 'plain.Plain' : 'scram.Scram'}LoginModule`;
    settings.set(
      'sasl.jaas.config',
      `${module} required username=${quoted(user)} password=${quoted(password)};`,
    );
  }
  return settings;
}

const quoted = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`;
