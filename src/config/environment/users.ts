/** Users with passwords: what images take from variables and mounted files for listeners with SASL. */
import { firstUserText } from '../first-users';
import { javaProperty } from '../java-options';
import { listElements } from '../keys';
import { IMAGE_FOLDER, listenersWith, valueOrFile } from './secrets';
import { addSetting, type ContainerSources, type NamedSettings } from './variables';

export const LOGIN_FILE = 'java.security.auth.login.config';

/** The file with users that Java is told of; '' without one. */
export function loginFileOf({ variables }: ContainerSources): string {
  return javaProperty(variables.get('KAFKA_OPTS'), LOGIN_FILE);
}

interface User {
  readonly name: string;
  readonly password: string;
}

/** With their older names, which win. */
const clientVariables = [
  ['KAFKA_BROKER_USER', 'KAFKA_BROKER_PASSWORD'],
  ['KAFKA_CLIENT_USERS', 'KAFKA_CLIENT_PASSWORDS'],
] as const;
const brokerVariables = [['KAFKA_INTER_BROKER_USER', 'KAFKA_INTER_BROKER_PASSWORD']] as const;
const controllerVariables = [['KAFKA_CONTROLLER_USER', 'KAFKA_CONTROLLER_PASSWORD']] as const;

/**
 * The users of `bitnami/kafka`. Settings that have a variable of their own win. Without any user that image takes one
 * whose password is public; this broker does not start.
 *
 * @param mounted  Folder for configuration in the volume.
 */
export function addUsers(
  found: NamedSettings,
  sources: ContainerSources,
  mounted: string,
  problems: string[],
): void {
  const { settings } = found;
  const listeners = listenersWith(settings, /^SASL_/);
  if (listeners.length === 0) return;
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
  const ofControllers = listElements(settings.get('controller.listener.names') ?? '');
  for (const listener of listeners) {
    const own = `listener.name.${listener.toLowerCase()}`;
    const isOfControllers = ofControllers.includes(listener);
    if (isOfControllers) {
      const variable = 'KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL';
      const mechanism = settings.get('sasl.mechanism.controller.protocol') ?? '';
      add(`${own}.sasl.enabled.mechanisms`, mechanism, variable);
    }
    const enabled =
      settings.get(`${own}.sasl.enabled.mechanisms`) ?? settings.get('sasl.enabled.mechanisms')!;
    const key = `${own}.plain.sasl.jaas.config`;
    if (file !== undefined || settings.has(key) || !listElements(enabled).includes('PLAIN')) continue;
    const isOfBrokers = listener === (settings.get('inter.broker.listener.name') ?? 'INTERNAL');
    const logins = isOfControllers ? controllers : isOfBrokers ? brokers : null;
    const users = [...(isOfControllers ? [] : clients.users), ...(logins?.users ?? [])];
    const { variables } = isOfControllers ? controllers : clients;
    if (users.length > 0) add(key, plainModule(users, logins?.users[0]), variables[0]);
    else problems.push(`Listener ${listener} has SASL and no users: set ${variables.join(' and ')}`);
  }
  const first = listElements(settings.get('sasl.enabled.mechanisms')!)
    .filter((name) => name === 'SCRAM-SHA-256' || name === 'SCRAM-SHA-512')
    .flatMap((mechanism) =>
      [...clients.users, ...brokers.users].map((user) =>
        firstUserText({ ...user, mechanism, iterations: null, salt: null }),
      ),
    );
  add('initial.scram.users', first.join(';'), clients.variables[0]);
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

/** The value of `sasl.jaas.config`. @param login  With which this broker logs in to others. */
function plainModule(users: readonly User[], login: User | undefined): string {
  const quoted = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`;
  const words = [
    ...(login === undefined ? [] : [`username=${quoted(login.name)} password=${quoted(login.password)}`]),
    ...users.map(({ name, password }) => `user_${name}=${quoted(password)}`),
  ];
  return `org.apache.kafka.common.security.plain.PlainLoginModule required ${words.join(' ')};`;
}
