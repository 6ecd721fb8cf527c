/** Requests before the scenarios: finds the served APIs, and creates the internal topics. */
import {
  ApiVersionsRequest,
  ApiVersionsResponse,
  apiByKey,
  DescribeTransactionsRequest,
  DescribeTransactionsResponse,
  decode,
  ErrorCode,
  encodeRequest,
  type Fields,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  InitProducerIdRequest,
  InitProducerIdResponse,
  type InputOf,
  type Message,
  MetadataRequest,
  MetadataResponse,
  responseHeaderVersion,
  type ValueOf,
} from '../../protocol';
import { WAIT_TIMEOUT_MS, waitUntil } from '../support/wait';
import type { Connection } from './client';

const header = { correlationId: 1, clientId: 'differential' };

/** The names of the served APIs; closes the connection. */
export async function servedBy(connection: Connection): Promise<ReadonlySet<string>> {
  connection.send(Buffer.concat(encodeRequest(ApiVersionsRequest, 0, header, {})));
  const outcome = await connection.receive(WAIT_TIMEOUT_MS);
  connection.close();
  if (outcome.kind !== 'answer') throw new Error(`ApiVersions was answered by: ${outcome.kind}`);
  const { apiKeys } = decode(ApiVersionsResponse, 0, outcome.payload, 4);
  return new Set(apiKeys.map(({ apiKey }) => apiByKey(apiKey)?.name ?? String(apiKey)));
}

/** So many that each partition of `__transaction_state` has some. */
const TRANSACTIONAL_IDS = Array.from({ length: 300 }, (_, at) => `any-${at}`);

/** Repeats a request until the answer is as expected. */
async function sendUntil<Request extends Fields, Response extends Fields>(
  connection: Connection,
  request: Message<Request>,
  response: Message<Response>,
  body: InputOf<Message<Request>>,
  isReady: (response: ValueOf<Message<Response>>) => boolean,
): Promise<void> {
  const [version] = request.versions;
  const bodyOffset = responseHeaderVersion(response, version) === 0 ? 4 : 5;
  let last: ValueOf<Message<Response>> | undefined;
  const send = async (): Promise<boolean> => {
    connection.send(Buffer.concat(encodeRequest(request, version, header, body)));
    const outcome = await connection.receive(WAIT_TIMEOUT_MS);
    if (outcome.kind !== 'answer') throw new Error(`${request.name} was answered by: ${outcome.kind}`);
    last = decode(response, version, outcome.payload, bodyOffset);
    return isReady(last);
  };
  await waitUntil(`the expected response to ${request.name}`, send, { intervalMs: 50, state: () => last });
}

/** Waits until a node knows all nodes of its cluster; closes the connection. */
export async function untilTogether(connection: Connection, nodeCount: number): Promise<void> {
  const isWhole = ({ brokers }: ValueOf<typeof MetadataResponse>): boolean => brokers.length === nodeCount;
  await sendUntil(connection, MetadataRequest, MetadataResponse, { topics: [] }, isWhole);
  connection.close();
}

/**
 * The first FindCoordinator creates the topic for groups or transactions, and Kafka loads its partitions a
 * moment later. Closes the connection.
 */
export async function untilCoordinators(connection: Connection): Promise<void> {
  const isFound = ({ errorCode }: { readonly errorCode: number }): boolean => errorCode === ErrorCode.NONE;
  await sendUntil(connection, FindCoordinatorRequest, FindCoordinatorResponse, { key: 'any' }, isFound);
  const find = { ...FindCoordinatorRequest, versions: [1, 1] as const };
  await sendUntil(connection, find, FindCoordinatorResponse, { key: 'any', keyType: 1 }, isFound);
  await sendUntil(
    connection,
    DescribeTransactionsRequest,
    DescribeTransactionsResponse,
    { transactionalIds: TRANSACTIONAL_IDS },
    ({ transactionStates }) =>
      transactionStates.every(({ errorCode }) => errorCode === ErrorCode.TRANSACTIONAL_ID_NOT_FOUND),
  );
  // Kafka fetches its first block of producer ids on demand.
  await sendUntil(
    connection,
    InitProducerIdRequest,
    InitProducerIdResponse,
    { transactionalId: null, transactionTimeoutMs: 1 },
    isFound,
  );
  connection.close();
}
