import { join } from 'node:path';
import { loadBrokerConfig } from '../../../../src/config/broker-config';
import { readEnvironment } from '../../../../src/config/environment/environment';
import type { DialectName } from '../../../../src/config/environment/image-choice';
import type { ContainerSources } from '../../../../src/config/environment/variables';
import type { ListenerConfig } from '../../../../src/config/listeners';
import { sampleValues } from '../../../../src/config/sample-values';
import { type Command, testTranscripts } from '../../../support/datadriven';

/**
 * A container: lines `NAME=value` are its variables, `file PATH: text` and `volume PATH` what is there, `command
 * WORDS: text` what a command prints. A command that is not there fails. `host NAME` is a name that resolves.
 */
function sourcesOf(lines: readonly string[]): ContainerSources {
  const of = (kind: string): ReadonlyMap<string, string> =>
    new Map(
      lines
        .filter((line) => line.startsWith(`${kind} `))
        .map((line) => {
          const [name, text = ''] = line.slice(kind.length + 1).split(': ');
          return [name!, text.replaceAll('\\n', '\n')];
        }),
    );
  const [files, volumes, commands, hosts] = [of('file'), of('volume'), of('command'), of('host')];
  return {
    variables: new Map(
      lines.flatMap((line) => {
        const [, name, value] = /^(\w+)=(.*)$/.exec(line) ?? [];
        return name === undefined ? [] : [[name, value!]];
      }),
    ),
    file: (path) => (files.has(path) ? Buffer.from(files.get(path)!) : null),
    isVolume: (path) => volumes.has(path),
    findHost: (names) => names.find((name) => hosts.has(name)) ?? null,
    run: (command) => {
      if (!commands.has(command)) throw new Error('exit code 127');
      return commands.get(command)!;
    },
  };
}

const told = ({ host, port }: ListenerConfig): string =>
  host === '' ? `the address that the client has reached, port ${port}` : `${host}:${port}`;

/** Prints the settings, where each listener is and what it tells its clients, and what is said to the user. */
function read({ input, words: [dialect] }: Command): string {
  const environment = readEnvironment(sourcesOf(input), (dialect as DialectName | undefined) ?? null);
  const { named, problems, settings, unknown, warnings } = environment;
  const loaded = loadBrokerConfig({ file: settings, overrides: new Map() });
  const { config } = loaded;
  return [
    ...(dialect === undefined ? [`as ${environment.dialect}`] : []),
    ...[...settings]
      .filter(([key, value]) => sampleValues.get(key) !== value && `${key}=${value}` !== 'log.dirs=./data')
      .map(([key, value]) => `  ${key}=${value}`),
    ...(config?.listeners ?? []).map((listener) => {
      const own = config!.advertisedListeners?.find(({ name }) => name === listener.name);
      return `${listener.name} at ${listener.host || '*'}:${listener.port} tells ${told(own ?? { ...listener, host: '' })}`;
    }),
    ...(config?.cluster?.voters.length
      ? [`voters ${config.cluster.voters.map((voter) => voter.nodeId)}`]
      : []),
    ...(unknown.length === 0 ? [] : [`unknown: ${unknown.join(', ')}`]),
    ...[...warnings, ...loaded.warnings.map((line) => named(line))].map((line) => `warning: ${line}`),
    ...[...problems, ...(loaded.errors ?? []).map((line) => named(line))].map((line) => `refused: ${line}`),
  ].join('\n');
}

testTranscripts(join(__dirname, 'testdata'), () => ({ run: read }));

test('the setting of a file or of the command line keeps its name in messages', () => {
  const file = 'file /mnt/shared/config/server.properties: num.partitions=many';
  const { named } = readEnvironment(sourcesOf([file, 'KAFKA_NODE_ID=1', 'KAFKA_LOG_DIRS=/data']), null);
  expect(named('num.partitions=many, node.id, log.dirs', new Map([['log.dirs', '/other']]))).toBe(
    'num.partitions=many, KAFKA_NODE_ID, log.dirs',
  );
});

test('an override in a suggested command keeps the name of its setting', () => {
  const { named } = readEnvironment(sourcesOf(['KAFKA_NODE_ID=1']), 'apache');
  const command =
    "pyralog start --env --override node.id=2 --override 'controller.quorum.voters=2@[::1]:9093'";
  expect(named(`node.id=2: ${command}`)).toBe(`KAFKA_NODE_ID=2: ${command}`);
});

test('a message about users names the variables that could set them', () => {
  const { named } = readEnvironment(sourcesOf(['KAFKA_LISTENERS=SASL_SSL://:9092']), 'apache');
  const keys = 'listener.name.sasl_ssl.plain.sasl.jaas.config, or java.security.auth.login.config';
  expect(named(`PLAIN has no users; set ${keys} to a JAAS file`)).toBe(
    'PLAIN has no users; set KAFKA_LISTENER_NAME_SASL__SSL_PLAIN_SASL_JAAS_CONFIG, or KAFKA_JAVA_SECURITY_AUTH_LOGIN_CONFIG to a JAAS file',
  );
});

test('a backslash at the end of a line continues the value of a variable', () => {
  const variables = new Map([
    ['KAFKA_SASL_JAAS_CONFIG', 'Module required \\\n  user="a\\b" \\\r\n\tother="c";'],
  ]);
  const { settings } = readEnvironment({ ...sourcesOf([]), variables }, null);
  expect(settings.get('sasl.jaas.config')).toBe('Module required user="a\\b" other="c";');
});

test('KAFKA_REST_PORT opens the HTTP API, unless it belongs to the variables of a REST Proxy', () => {
  const portOf = (...more: readonly string[]): string | undefined =>
    readEnvironment(sourcesOf(['KAFKA_REST_PORT=8082', ...more]), null).settings.get('rest.port');
  expect(portOf()).toBe('8082');
  expect(portOf('KAFKA_REST_BOOTSTRAP_SERVERS=kafka:9092')).toBeUndefined();
});
