/** What a route of the console may use. */
import type { RunningBroker } from '../broker/broker';
import type { Cluster } from '../client/cluster';
import { CLUSTER_NAME, Operation, Resource } from '../security/authorizer/actions';
import type { Permissions } from '../security/authorizer/permissions';
import type { EventSubject } from '../telemetry/events';
import type { Samples } from './samples';

export type Apis = typeof import('../apis/apis');

export interface Context {
  readonly broker: RunningBroker;
  /** Has the ACLs and quotas of the principal. It is closed when the request ends. */
  readonly cluster: Cluster;
  readonly permissions: Permissions;
  readonly principal: string;
  /** The name by which the browser reached this machine. */
  readonly hostName: string;
  readonly samples: Samples;
  readonly nowMs: number;
  loadApis(): Promise<Apis>;
  /** Whether the request has used its slice of the event loop, and should call `pause`. */
  isSliceOver(): boolean;
  /** Lets Kafka requests run. Rejects if the page has left or the login has ended. */
  pause(delayMs?: number): Promise<void>;
  /** Takes one of the few slots for large batches, until the request ends or pauses with a delay. @throws ConsoleError */
  reserveLargeBatch(): void;
  /** Logs a change with its principal. */
  changed(what: string, subject?: Pick<EventSubject, 'group' | 'topic'>): void;
}

export const seesCluster = ({ permissions }: Context): boolean =>
  permissions.sees(Operation.describe, Resource.cluster, CLUSTER_NAME);

export const seesTopic = (
  { permissions }: Context,
  topic: string,
  operation: number = Operation.describe,
): boolean => permissions.sees(operation, Resource.topic, topic);

/** A command line for a POSIX shell. */
export const commandOf = (...args: readonly (string | number)[]): string =>
  ['pyralog', ...args]
    .map((arg) => (/^[\w@%+=:,./-]+$/.test(`${arg}`) ? arg : `'${`${arg}`.replaceAll("'", `'\\''`)}'`))
    .join(' ');
