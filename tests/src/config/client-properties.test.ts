import { readClientProperties } from '../../../src/config/client-properties';
import { parseJaasLine } from '../../../src/security/sasl/jaas';

const read = (...lines: readonly string[]): Record<string, string> =>
  Object.fromEntries(
    readClientProperties(Buffer.from(lines.join('\r\n')), (path) => Buffer.from(`PEM of ${path}`)),
  );

test("librdkafka's keys and values become those of Java's clients", () => {
  const { 'sasl.jaas.config': jaas, ...others } = read(
    'security.protocol=sasl_ssl',
    'sasl.mechanisms=PLAIN',
    'sasl.username=alice',
    'sasl.password=a\\n"b',
    'ssl.ca.location=C:\\tls\\ca.pem',
    'ssl.key.location=a.key',
    'ssl.certificate.location=a.crt',
    'ssl.endpoint.identification.algorithm=none',
    'auto.offset.reset=smallest',
  );
  expect(Object.fromEntries(parseJaasLine(jaas!).options)).toEqual({ username: 'alice', password: 'a\\n"b' });
  expect(others).toEqual({
    'security.protocol': 'sasl_ssl',
    'sasl.mechanism': 'PLAIN',
    'ssl.truststore.location': 'C:\\tls\\ca.pem',
    'ssl.keystore.key': 'PEM of a.key',
    'ssl.keystore.certificate.chain': 'PEM of a.crt',
    'ssl.endpoint.identification.algorithm': '',
    'auto.offset.reset': 'earliest',
  });
});

test("Java's spelling applies if a file has both", () => {
  expect(
    read(
      'sasl.mechanisms=PLAIN',
      'sasl.mechanism=SCRAM-SHA-256',
      'sasl.jaas.config=m required;',
      'sasl.username=a',
      'sasl.password=b',
    ),
  ).toEqual({
    'sasl.mechanism': 'SCRAM-SHA-256',
    'sasl.jaas.config': 'm required;',
  });
});
