/** Brokers with an authorizer, whose super user is bob, and clients that have logged in. */
import { apiByKey } from '../../protocol';
import { decodeReply } from './memory-client';
import { logIn, nextFrame, plainListener } from './sasl';
import { type SimulatedBroker, startSimulatedBroker } from './simulated-broker';

export const authorizerSettings = {
  ...plainListener,
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:bob',
};

export const bob = { mechanism: 'PLAIN', user: 'bob', password: 'hidden' };
export const alice = { mechanism: 'PLAIN', user: 'alice', password: 'secret' };

/** Sends requests by API key; the answers are plain values, to be compared. */
export type Ask = (apiKey: number, version: number, body: object) => Promise<unknown>;

export async function askerOn({ connect, world }: SimulatedBroker, login: typeof bob): Promise<Ask> {
  const client = await connect();
  await logIn(world, client, login);
  return async (apiKey, version, body) => {
    const { request, response } = apiByKey(apiKey)!;
    client.send(request, version, body);
    const frame = await nextFrame(world, client);
    return frame === null ? 'closed' : decodeReply(response, version, frame);
  };
}

export async function startWithAuthorizer(overrides: Readonly<Record<string, string>> = {}) {
  const broker = await startSimulatedBroker({ ...authorizerSettings, ...overrides });
  return { broker, asBob: await askerOn(broker, bob), asAlice: await askerOn(broker, alice) };
}

const resourceTypes = { topic: 2, group: 3, cluster: 4, transactionalId: 5 } as const;
const operations = {
  all: 2,
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
  alterConfigs: 11,
} as const;

/** A rule of CreateAcls: `allow alice read topic orders*` names a prefix. */
export function ruleOf(text: string) {
  const [permission, user, operation, type, name] = text.split(' ') as [
    string,
    string,
    string,
    string,
    string,
  ];
  const isPrefix = name.length > 1 && name.endsWith('*');
  return {
    resourceType: resourceTypes[type as keyof typeof resourceTypes],
    resourceName: isPrefix ? name.slice(0, -1) : name,
    resourcePatternType: isPrefix ? 4 : 3,
    principal: `User:${user}`,
    host: '*',
    operation: operations[operation as keyof typeof operations],
    permissionType: permission === 'allow' ? 3 : 2,
  };
}

export const newTopic = (name: string) => ({
  name,
  numPartitions: 1,
  replicationFactor: 1,
  assignments: [],
  configs: [],
});
