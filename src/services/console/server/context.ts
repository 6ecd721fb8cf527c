/** What a route of the console may use. */
import { addressText } from '../../../../protocol';
import type { RunningBroker } from '../../../broker/broker';
import type { Cluster } from '../../../client/cluster';
import type { MemoryAccount } from '../../../http/memory';
import { CLUSTER_NAME, Operation, Resource } from '../../../security/authorizer/actions';
import type { Permissions } from '../../../security/authorizer/permissions';
import type { EventSubject } from '../../../telemetry/events';
import { optionWith } from '../../../text/command-line';
import type { Change } from './common-api';
import { ConsoleError } from './errors';
import type { ResponseBuffers } from './response-buffers';
import type { Samples } from './samples';
import { type PyralogCommand, shownCommand } from './shown-commands';

export type Apis = typeof import('../../in-broker/apis');

export interface Context {
  readonly broker: RunningBroker;
  /** Has the ACLs and quotas of the principal. It is closed when the request ends. */
  readonly cluster: Cluster;
  /** The memory of `cluster`'s responses. */
  readonly buffers: ResponseBuffers;
  readonly permissions: Permissions;
  readonly principal: string;
  /** Of the browser or its proxy, as ACLs see it. */
  readonly address: string;
  /** The name by which the browser reached this machine. */
  readonly hostName: string;
  readonly samples: Samples;
  /** The request stays with the first Connect worker that serves it, so that its checks hold for its change. */
  connectUrl?: string;
  readonly nowMs: number;
  loadApis(): Promise<Apis>;
  /** Whether the request has used its slice of the event loop, and should call `pause`. */
  isSliceOver(): boolean;
  /** Lets Kafka requests run. Rejects if the page has left or the login has ended. */
  pause(delayMs?: number): Promise<void>;
  readonly memory: MemoryAccount;
  /** Logs a change with its principal. */
  changed(what: string, subject?: Pick<EventSubject, 'group' | 'topic'>): void;
}

/** The part of a context that encoding and decoding need. */
export interface SchemaContext extends Pick<Context, 'broker' | 'loadApis' | 'memory' | 'permissions'> {
  readonly cluster: Pick<Cluster, 'timeoutMs'>;
}

export const seesCluster = ({ permissions }: Context): boolean =>
  permissions.sees(Operation.describe, Resource.cluster, CLUSTER_NAME);

const CLUSTER_OPERATIONS = {
  Describe: Operation.describe,
  DescribeConfigs: Operation.describeConfigs,
  Alter: Operation.alter,
} as const;

/** For a route that sends no Kafka request which would be denied. A denial is logged. */
export function demandOnCluster(
  { permissions, principal }: Context,
  operation: keyof typeof CLUSTER_OPERATIONS,
): void {
  if (!permissions.may(CLUSTER_OPERATIONS[operation], Resource.cluster, CLUSTER_NAME))
    throw new ConsoleError('forbidden', `${principal} has no ${operation} permission on the cluster`);
}

export const seesTopic = (
  { permissions }: Context,
  topic: string,
  operation: number = Operation.describe,
): boolean => permissions.sees(operation, Resource.topic, topic);

/** The listener that users are told to connect to. */
export const clientListenerOf = ({ broker }: Pick<Context, 'broker'>): RunningBroker['listeners'][number] =>
  broker.listeners.find(({ name }) => name !== broker.services.config.interBrokerListenerName) ??
  broker.listeners[0]!;

/** Empty if the broker has no such listener. */
export function advertisedAddress(
  { broker, hostName }: Pick<Context, 'broker' | 'hostName'>,
  nodeId: number,
  { name, port }: { name: string; port: number },
): string {
  const endpoint = broker.services.advertisedEndpoint(nodeId, {
    listenerName: name,
    localAddress: hostName,
    localPort: port,
  });
  return endpoint === null ? '' : addressText(endpoint);
}

type Addressed = Pick<Context, 'broker' | 'hostName' | 'principal'>;

/** The options that make a command reach this cluster. */
export function connectionOptions(context: Addressed): string[] {
  const { broker, principal } = context;
  const listener = clientListenerOf(context);
  const address = advertisedAddress(context, broker.nodeId, listener);
  const protocol =
    broker.services.config.listeners.find(({ name }) => name === listener.name)?.securityProtocol ?? '';
  return [
    /^(?:(?:localhost|127\.0\.0\.1):9092)?$/.test(address) ? [] : ['-b', address],
    protocol.endsWith('SSL') ? '--tls' : [],
    protocol.startsWith('SASL') ? optionWith('--sasl', principal.replace(/^User:/, '')) : [],
  ].flat();
}

/** null if this broker serves no registry. `user` is there if the cluster asks for a password. */
export function registryOf(context: Addressed): { url: string; user: string | null } | null {
  const { apis } = context.broker as {
    readonly apis?: { readonly registry?: { port: number; url: string } };
  };
  if (apis?.registry === undefined) return null;
  const { port, url } = apis.registry;
  const hasLogin = connectionOptions(context).some((option) => option.startsWith('--sasl'));
  return {
    url: `${new URL(url).protocol}//${addressText({ host: context.hostName, port })}`,
    user: hasLogin ? context.principal.replace(/^User:/, '') : null,
  };
}

/** The options that make a command reach this broker's registry. */
export function registryOptions(context: Addressed): string[] | null {
  const registry = registryOf(context);
  return (
    registry && [
      '--registry',
      registry.url,
      ...(registry.user === null ? [] : optionWith('--registry-user', registry.user)),
    ]
  );
}

/** Logs a change, and returns the command that does the same. */
export function changedBy(
  context: Context,
  command: PyralogCommand,
  names: readonly string[],
  options: readonly (string | number)[] = [],
  subject?: Parameters<Context['changed']>[1],
): Change {
  context.changed(`run ${shownCommand(command, names, options)}`, subject);
  return { command: shownCommand(command, names, [...options, ...connectionOptions(context)]) };
}
