/**
 * The client with which the controls inspect their own brokers. It needs no socket or credentials, and faults and
 * recordings ignore its requests, so inspecting a broker does not change the outcome of a test.
 */

import { ApiVersionsRequest } from '../../../protocol';
import type { RunningBroker } from '../../broker/broker';
import { Cluster } from '../../client/cluster';
import type { Address } from '../../client/connection';
import { BrokerConnectionError } from '../../client/errors';
import { InProcessSocket } from '../../client/in-process-socket';
import {
  IN_PROCESS_LISTENER,
  inProcessEndpoint,
  nodeIdOfInProcessHost,
} from '../../config/in-process-listener';
import type { RequestContext } from '../../handlers/common/handler';
import { brokerCaller } from '../../security/principal';
import { CONSOLE_CLIENT_ID } from '../../telemetry/reports';
import { TestControlError } from './errors';

const CLIENT_ID = 'pyralog-test-controls';
export const SEED_CLIENT_ID = 'pyralog-seed';

export const isRunning = (broker: RunningBroker): boolean => broker.notReadyReason() !== 'stopping';

/** The brokers that are not stopped. @throws TestControlError  if there are none */
export function runningOf(brokers: readonly RunningBroker[]): readonly RunningBroker[] {
  const running = brokers.filter(isRunning);
  if (running.length === 0) throw new TestControlError('every node is stopped');
  return running;
}

/** @throws TestControlError  if a leader may not do the work, because its settings are not confirmed */
export function checkNotHeldBack(
  brokers: readonly RunningBroker[],
  work: 'retention' | 'compaction',
  topic: string | null,
): void {
  for (const { upkeep } of brokers) {
    const replica = upkeep.findHeldBack(work, topic);
    if (replica !== undefined)
      throw new TestControlError(
        `${work} of ${replica.name} is suspended, because its leader, node ${replica.leaderId}, cannot confirm its settings with the controller or all other nodes`,
      );
  }
}

/** The console counts too: an open page must not use up a fault or appear in a recording. */
export const isControlRequest = ({ connection, header }: RequestContext): boolean =>
  connection.listenerName === IN_PROCESS_LISTENER &&
  (header.clientId === CLIENT_ID || header.clientId === CONSOLE_CLIENT_ID);

/** A client's request that another broker has received and forwarded. The broker's own clients always name their software. */
export const isForwarded = ({ connection, header }: RequestContext): boolean =>
  connection.listenerName === IN_PROCESS_LISTENER &&
  connection.client?.software === null &&
  header.apiKey !== ApiVersionsRequest.apiKey;

/** The caller closes the client. @param brokers  At least one, all running. */
export function controlClient(brokers: readonly RunningBroker[], timeoutMs: number): Cluster {
  const { endOfTurn, monotonic: clock } = brokers[0]!.services.host;
  const dial = async ({ host }: Address): Promise<InProcessSocket> => {
    const nodeId = nodeIdOfInProcessHost(host) ?? -1;
    // A broker of this process is reached directly, since a fault may have cut the link to it.
    const entry = brokers.find((broker) => broker.nodeId === nodeId) ?? brokers[0]!;
    try {
      return await InProcessSocket.open((stream) => entry.connect(nodeId, stream, brokerCaller), endOfTurn);
    } catch (error) {
      throw new BrokerConnectionError(
        'UNREACHABLE',
        `Cannot reach node ${nodeId}: ${(error as Error).message}`,
      );
    }
  };
  const bootstrap = brokers.map(({ nodeId }) => inProcessEndpoint(nodeId));
  return new Cluster({ bootstrap, clientId: CLIENT_ID, clock, dial, timeoutMs });
}

export async function withControlClient<T>(
  brokers: readonly RunningBroker[],
  timeoutMs: number,
  use: (cluster: Cluster) => Promise<T>,
): Promise<T> {
  const cluster = controlClient(runningOf(brokers), timeoutMs);
  return use(cluster).finally(() => cluster.close());
}
