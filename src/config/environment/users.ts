/** Users and passwords that images read from variables and mounted files for SASL listeners. */
import { firstUserText } from '../first-users';
import { javaProperty } from '../java-options';
import { listElements } from '../keys';
import { IMAGE_FOLDER, listenersWith, protocolOfListener, valueOrFile } from './secrets';
import { addSetting, type ContainerSources, type NamedSettings } from './variables';

export const LOGIN_FILE = 'java.security.auth.login.config';

/** The JAAS file named in the JVM options; '' if there is none. */
export function loginFileOf({ variables }: ContainerSources): string {
  return javaProperty(variables.get('KAFKA_OPTS'), LOGIN_FILE);
}

interface User {
  readonly name: string;
  readonly password: string;
}

/** Includes the legacy names, which take precedence. */
const clientVariables = [
  ['KAFKA_BROKER_USER', 'KAFKA_BROKER_PASSWORD'],
  ['KAFKA_CLIENT_USERS', 'KAFKA_CLIENT_PASSWORDS'],
] as const;
const brokerVariables = [['KAFKA_INTER_BROKER_USER', 'KAFKA_INTER_BROKER_PASSWORD']] as const;
const controllerVariables = [['KAFKA_CONTROLLER_USER', 'KAFKA_CONTROLLER_PASSWORD']] as const;

/**
 * Adds the users of `bitnami/kafka`. Explicitly set variables take precedence. If no user is configured, that
 * image falls back to one with a public password; this broker fails to start instead.
 *
 * @param mounted  Configuration directory in the volume.
 */
export function addUsers(
  found: NamedSettings,
  sources: ContainerSources,
  mounted: string,
  problems: string[],
): void {
  const { settings } = found;
  const listeners = listenersWith(settings, /^SASL_/);
  const ofControllers = listElements(settings.get('controller.listener.names') ?? '');
  // A node with only the broker role logs in to a controller listener that it does not have itself.
  const dialled = ofControllers.filter(
    (name) => !listeners.includes(name) && protocolOfListener(settings, name).startsWith('SASL_'),
  );
  if (listeners.length + dialled.length === 0) return;
  const add = (setting: string, value: string, variable: string): void => {
    if (!settings.has(setting)) addSetting(found, setting, value, variable);
  };
  const known = problems.length;
  const [clients, brokers, controllers] = [clientVariables, brokerVariables, controllerVariables].map(
    (pairs) => usersIn(pairs, sources, problems),
  ) as [Users, Users, Users];
  if (problems.length > known) return;
  add('sasl.enabled.mechanisms', 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512', 'KAFKA_CFG_SASL_ENABLED_MECHANISMS');
  const files = [mounted, IMAGE_FOLDER].map((folder) => `${folder}/kafka_jaas.conf`);
  const file = loginFileOf(sources) || files.find((path) => sources.file(path) !== null);
  if (file !== undefined) add(LOGIN_FILE, file, 'KAFKA_OPTS');
  const ofBrokers = interBrokerListener(settings);
  for (const listener of [...listeners, ...(controllers.users.length > 0 ? dialled : [])]) {
    const own = `listener.name.${listener.toLowerCase()}`;
    const isOfControllers = ofControllers.includes(listener);
    const role = isOfControllers ? 'controller' : 'inter.broker';
    const mechanism = settings.get(`sasl.mechanism.${role}.protocol`)?.trim() ?? '';
    if (isOfControllers)
      add(`${own}.sasl.enabled.mechanisms`, mechanism, 'KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL');
    if (file !== undefined) continue;
    const logins = isOfControllers ? controllers : listener.toUpperCase() === ofBrokers ? brokers : null;
    const login = logins?.users[0];
    if (login !== undefined && isScram(mechanism))
      add(`${own}.${mechanism.toLowerCase()}.sasl.jaas.config`, scramModule(login), logins!.variables[0]);
    const enabled =
      settings.get(`${own}.sasl.enabled.mechanisms`) ?? settings.get('sasl.enabled.mechanisms')!;
    const key = `${own}.plain.sasl.jaas.config`;
    if (settings.has(key) || !listElements(enabled).includes('PLAIN')) continue;
    const users = [...(isOfControllers ? [] : clients.users), ...(logins?.users ?? [])];
    const { variables } = isOfControllers ? controllers : clients;
    if (users.length > 0) add(key, plainModule(users, login), variables[0]);
    else problems.push(`Listener ${listener} uses SASL but has no users: set ${variables.join(' and ')}`);
  }
  const first = listElements(settings.get('sasl.enabled.mechanisms')!)
    .filter(isScram)
    .flatMap((mechanism) =>
      [...clients.users, ...brokers.users].map((user) =>
        firstUserText({ ...user, mechanism, iterations: null, salt: null }),
      ),
    );
  add('initial.scram.users', first.join(';'), clients.variables[0]);
}

const isScram = (name: string) => name === 'SCRAM-SHA-256' || name === 'SCRAM-SHA-512';

function interBrokerListener(settings: ReadonlyMap<string, string>): string {
  const name = settings.get('inter.broker.listener.name') ?? settings.get('security.inter.broker.protocol');
  return name?.trim().toUpperCase() ?? 'INTERNAL';
}

interface Users {
  readonly users: readonly User[];
  readonly variables: readonly [users: string, passwords: string];
}

/** The users in the first pair of variables that is set. */
function usersIn(pairs: readonly Users['variables'][], sources: ContainerSources, problems: string[]): Users {
  for (const variables of pairs) {
    const [names, passwords] = variables.map((variable) =>
      valueOrFile(sources, variable, problems)
        .split(/[\s,;]+/)
        .filter((word) => word !== ''),
    ) as [string[], string[]];
    if (names.length !== passwords.length)
      problems.push(
        `${variables[0]} has ${names.length} names, and ${variables[1]} ${passwords.length} passwords`,
      );
    else if (names.length > 0)
      return { users: names.map((name, at) => ({ name, password: passwords[at]! })), variables };
  }
  return { users: [], variables: pairs.at(-1)! };
}

const quoted = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`;
const loginOptions = ({ name, password }: User): string =>
  `username=${quoted(name)} password=${quoted(password)}`;

/** The value of `sasl.jaas.config`. @param login  The credentials with which this broker authenticates to others. */
function plainModule(users: readonly User[], login: User | undefined): string {
  const options = [
    ...(login === undefined ? [] : [loginOptions(login)]),
    ...users.map(({ name, password }) => `user_${name}=${quoted(password)}`),
  ];
  return `org.apache.kafka.common.security.plain.PlainLoginModule required ${options.join(' ')};`;
}

const scramModule = (login: User): string =>
  `org.apache.kafka.common.security.scram.ScramLoginModule required ${loginOptions(login)};`;
