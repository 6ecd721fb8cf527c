/** Checks that the address which a broker advertises leads back to that broker. */
import { addressText } from '../../../protocol';
import { currentProblem, type Problem } from '../../telemetry/problem';
import type { IdentityReport } from '../../telemetry/reports';
import { sendReportQuery } from '../admin/reports';
import type { Cluster, ClusterView } from '../cluster';
import type { Address, ClientConnection } from '../connection';
import { AuthenticationError, BrokerConnectionError } from '../errors';

export interface WrongAddress {
  readonly advertised: Address;
  readonly problem: Problem;
}

/**
 * null if the address is right, and also if that is unknown: the broker is not Pyralog, or is too slow to tell.
 *
 * @param connection  To a bootstrap server.
 * @throws BrokerConnectionError  of `connection`
 */
export async function checkAdvertisedAddress(
  cluster: Cluster,
  connection: ClientConnection,
  brokers: ClusterView['brokers'],
  timeoutMs: number,
  mayLookUp: (host: string) => Promise<boolean> = async () => true,
): Promise<WrongAddress | null> {
  const identity = await sendReportQuery(connection, 'identity', {});
  const advertised = brokers.find(({ id }) => id === identity?.nodeId);
  if (identity === undefined || advertised === undefined) return null;
  const [usedText, advertisedText] = [addressText(connection.address), addressText(advertised)];
  if (usedText === advertisedText || !(await mayLookUp(advertised.host))) return null;
  const failure = await failureAt(advertised, identity, cluster, timeoutMs);
  if (failure === null) return null;
  const { listener, nodeId } = identity;
  const problem = currentProblem(Date.now(), {
    code: 'wrong-advertised-address',
    severity: 'error',
    subject: { type: 'listener', name: listener },
    nodeIds: [nodeId],
    cause: `Broker ${nodeId} responds at ${usedText}, but it tells clients to connect to ${advertisedText}, which fails from here (${failure}).`,
    remedy: `If clients connect from here, set advertised.listeners to an address that they can reach, such as ${listener}://${usedText}.`,
  });
  return { advertised, problem };
}

async function failureAt(
  address: Address,
  expected: IdentityReport,
  cluster: Cluster,
  timeoutMs: number,
): Promise<string | null> {
  let connection: ClientConnection | undefined;
  try {
    connection = await cluster.open(address, timeoutMs);
    const found = await sendReportQuery(connection, 'identity', {});
    if (found?.clusterId !== expected.clusterId) return 'another cluster responds there';
    return found.nodeId === expected.nodeId ? null : `broker ${found.nodeId} responds there`;
  } catch (error) {
    if (error instanceof AuthenticationError) return error.words;
    if (!(error instanceof BrokerConnectionError)) throw error;
    // A broker that is busy, or at its connection limit, accepts the connection and responds late.
    return error.code === 'TIMED_OUT' ? null : error.message.replace(/^(?:Cannot reach )?\S+: /, '');
  } finally {
    connection?.close();
  }
}

/**
 * Checks each bootstrap server that responds. Where a broker's advertised address is wrong, `cluster` uses the bootstrap
 * address from now on. @throws BrokerConnectionError, AuthenticationError
 */
export async function bypassWrongAddresses(cluster: Cluster, timeoutMs: number): Promise<Problem[]> {
  const { brokers } = await cluster.describe([]);
  const check = async (address: Address): Promise<Problem[]> => {
    let connection: ClientConnection | undefined;
    try {
      connection = await cluster.open(address, timeoutMs);
      const wrong = await checkAdvertisedAddress(cluster, connection, brokers, timeoutMs);
      if (wrong === null) return [];
      // An address that several brokers advertise may be right for one of them.
      const sharing = brokers.filter((broker) => addressText(broker) === addressText(wrong.advertised));
      if (sharing.length === 1) cluster.redirect(wrong.advertised, address);
      return [wrong.problem];
    } catch (error) {
      if (error instanceof BrokerConnectionError || error instanceof AuthenticationError) return [];
      throw error;
    } finally {
      connection?.close();
    }
  };
  return (await Promise.all(cluster.bootstrap.map(check))).flat();
}
