/**
 * Makes clients leave a broker with outdated metadata. Most clients request metadata over a connection that they
 * already have for as long as it works, whichever brokers the responses list.
 */
import { ErrorCode, type InputOf, type MetadataResponse } from '../../protocol';
import { IN_PROCESS_LISTENER } from '../config/in-process-listener';
import type { RequestContext } from './handler';

type Response = InputOf<typeof MetadataResponse>;

/** A new connection gets responses for this long: its client needs the list of brokers, or is a diagnostic tool. */
const GRACE_MS = 1_000;

const isMissing = ({ errorCode }: { readonly errorCode?: number | undefined }): boolean =>
  errorCode === ErrorCode.LEADER_NOT_AVAILABLE || errorCode === ErrorCode.UNKNOWN_TOPIC_ID;

/** Closes the connection of a client that keeps requesting a topic, leader or controller that this broker does not know. */
export function turnAway(response: Response, { broker, connection }: RequestContext): Response | 'close' {
  if (!broker.fitness.isOutdated || connection.listenerName === IN_PROCESS_LISTENER) return response;
  const { controllerId, topics } = response;
  const lacksController = topics.length === 0 && controllerId === broker.nodeId;
  if (!lacksController && !topics.some((topic) => isMissing(topic) || topic.partitions.some(isMissing)))
    return response;
  const nowMs = broker.host.monotonic.nowMs();
  connection.turnAwayAtMs ??= nowMs + GRACE_MS;
  return nowMs < connection.turnAwayAtMs ? response : 'close';
}
