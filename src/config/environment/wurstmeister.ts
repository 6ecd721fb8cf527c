/** The variables of `wurstmeister/kafka`, and their equivalents in `spotify/kafka` and `landoop/fast-data-dev`. */
import { sampleValues } from '../sample-values';
import {
  addSetting,
  type ContainerSources,
  type Dialect,
  isLeftAlone,
  listenersBehind,
  outputOf,
  settingsOf,
} from './variables';

/** Keys of old versions of Kafka, which became `listeners` and `advertised.listeners`. */
const addressVariables = {
  host: ['KAFKA_HOST_NAME'],
  port: ['KAFKA_PORT', 'BROKER_PORT'],
  advertisedHost: ['KAFKA_ADVERTISED_HOST_NAME', 'ADVERTISED_HOST', 'ADV_HOST'],
  advertisedPort: ['KAFKA_ADVERTISED_PORT', 'ADVERTISED_PORT'],
} as const;

/** Variables that only these images have. */
export const ownVariables: readonly string[] = [
  'HOSTNAME_COMMAND',
  'PORT_COMMAND',
  'BROKER_ID_COMMAND',
  'RACK_COMMAND',
  'KAFKA_HOST_NAME',
  ...addressVariables.advertisedHost,
  ...addressVariables.advertisedPort,
];

export const wurstmeister: Dialect = {
  prefix: 'KAFKA_',
  volumes: [['/kafka', '/kafka/kafka-logs']],
  baseFiles: ['/opt/kafka/config/server.properties'],
  read(sources) {
    const warnings: string[] = [];
    const variables = withCommands(sources, warnings);
    const named = settingsOf(variables, 'KAFKA_');
    addListeners(named, variables);
    const ofAddresses: readonly string[] = Object.values(addressVariables).flat();
    return {
      settings: new Map([...sampleValues, ...named.settings]),
      variableOf: named.variableOf,
      unknown: [
        ...named.unknown.filter((name) => !ofAddresses.includes(name)),
        // The script modifies files of that image.
        ...(variables.get('CUSTOM_INIT_SCRIPT') ? ['CUSTOM_INIT_SCRIPT'] : []),
      ],
      warnings,
      problems: [],
    };
  },
};

/**
 * The variables, with the output of the commands in other variables substituted. A failed command yields an
 * empty string: a listener without a host is advertised at the address that the client connected to.
 */
function withCommands(sources: ContainerSources, warnings: string[]): ReadonlyMap<string, string> {
  const output = (name: string): string => outputOf(sources, name, warnings);
  const [host, port] = [output('HOSTNAME_COMMAND'), output('PORT_COMMAND')];
  const filled = new Map(
    [...sources.variables].map(([name, value]) => [
      name,
      value.replaceAll('_{HOSTNAME_COMMAND}', () => host).replaceAll('_{PORT_COMMAND}', () => port),
    ]),
  );
  const addIfMissing = (name: string, value: () => string): void => {
    if (filled.get(name)) return;
    const text = value();
    if (text !== '') filled.set(name, text);
  };
  addIfMissing('KAFKA_BROKER_ID', () => output('BROKER_ID_COMMAND'));
  addIfMissing('KAFKA_BROKER_RACK', () => output('RACK_COMMAND'));
  if (!filled.get('KAFKA_LISTENERS')) addIfMissing('KAFKA_ADVERTISED_HOST_NAME', () => host);
  return filled;
}

function addListeners(named: ReturnType<typeof settingsOf>, variables: ReadonlyMap<string, string>): void {
  const { settings } = named;
  const address = (names: readonly string[]): readonly [value: string, variable: string] => {
    const variable = names.find((name) => variables.get(name) && !isLeftAlone(name, variables.get(name)!));
    return [variables.get(variable ?? '') ?? '', variable ?? names[0]!];
  };
  const [host] = address(addressVariables.host);
  const [port, ofPort] = address(addressVariables.port);
  const [advertisedHost, ofHost] = address(addressVariables.advertisedHost);
  const [advertisedPort, ofAdvertisedPort] = address(addressVariables.advertisedPort);
  const advertised = settings.get('advertised.listeners');
  if (!settings.has('listeners')) {
    const isPlain = advertised === undefined || /^PLAINTEXT:[^,]*$/.test(advertised);
    const listeners = isPlain ? `PLAINTEXT://${host}:${port || 9092}` : listenersBehind(advertised);
    addSetting(named, 'listeners', listeners, isPlain ? ofPort : 'KAFKA_ADVERTISED_LISTENERS');
  }
  if (advertised !== undefined || !(advertisedHost || advertisedPort)) return;
  const ownPort = /:(\d+)(?:,|$)/.exec(settings.get('listeners')!)?.[1];
  const at = `${advertisedHost || host}:${advertisedPort || port || ownPort}`;
  const variable = advertisedHost ? ofHost : ofAdvertisedPort;
  addSetting(named, 'advertised.listeners', `PLAINTEXT://${at}`, variable);
}
