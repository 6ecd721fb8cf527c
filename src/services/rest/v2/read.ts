/** Reads a topic or a partition without a group: one page, or a stream of events. The client keeps the position. */

import { ErrorCode } from '../../../../protocol';
import { firstReadOffsets, latestTimestamp, partitionKey } from '../../../client/admin/offsets';
import type { Cluster } from '../../../client/cluster';
import type { PartitionOffset } from '../../../client/consume/assignment';
import { offsetsAt } from '../../../client/consume/start-offsets';
import { ResponseError } from '../../../client/errors';
import { type ApiResponse, whenEnded } from '../../../http/api';
import { principalText } from '../../../security/principal';
import { newClient } from '../client-pool';
import { EVENT_STREAM, eventStream, eventsOf, KEEP_ALIVE_MS } from '../consumer/events';
import {
  ISOLATION_LEVELS,
  jsonList,
  type Page,
  type PageOptions,
  READ_TIMEOUT_MS_MAX,
  readPage,
  rotated,
} from '../consumer/page';
import { readDenial } from '../denials';
import { badRequest, RestError, RestErrorCode } from '../errors';
import { integerOf, recordCountMaxOf, timestampOf } from '../fields';
import { FORMATS, JSON_TYPE, mediaTypeFor, V2_FORMATS, V2_JSON } from '../formats';
import { type Call, type RestRoute, responseOf } from '../routing/route';
import { describeTopic, findPartition, partitionNotFound } from '../topic-info';

/** The timeout of a read that is repeated because a partition was unavailable. The caller's own has been used once. */
const REPEATED_READ_MS = 1_000;

export const readRoutes: readonly RestRoute[] = [
  '/topics/:topic/records',
  '/topics/:topic/partitions/:partition/records',
].map((path) => ({
  method: 'GET',
  path,
  consumes: [],
  produces: [JSON_TYPE, V2_JSON, ...V2_FORMATS.map(mediaTypeFor), EVENT_STREAM],
  handle: read,
}));

/** `PARTITION:OFFSET` of the next record of each partition. A read begins with the first. */
const cursorOf = (positions: Iterable<Pick<PartitionOffset, 'offset' | 'partition'>>): string =>
  Array.from(positions, ({ offset, partition }) => `${partition}:${offset}`).join();

const formatAccepted = (accepted: string) => V2_FORMATS.find((format) => mediaTypeFor(format) === accepted);

async function read(call: Call): Promise<ApiResponse> {
  const { accepted, context, query, request } = call;
  const { signal } = request;
  const options = pageOptionsOf(call);
  const timeoutMs = query.integer('timeout', 0, READ_TIMEOUT_MS_MAX) ?? context.settings.readTimeoutMs;
  // Redpanda's HTTP Proxy has this route, and its clients accept a format's media type.
  const isPlainList = call.params.partition !== undefined && formatAccepted(accepted) !== undefined;
  // By default, a page may leave out a partition only if the caller has named a position and gets a cursor that keeps it.
  const allowsPartial = query.boolean('allow_partial') ?? (namesPosition(call) && !isPlainList);
  const denial = readDenial(call.permissions, 'topic', call.params.topic!);
  if (denial !== null) throw denial;
  const cluster = openReader(call);
  const next = (from: readonly PartitionOffset[], waitMs: number): Promise<Page> =>
    readPage(cluster, from, { ...options, deadlineMs: performance.now() + waitMs }).catch((error) => {
      if (error?.code !== 'OFFSET_OUT_OF_RANGE') throw error;
      throw new RestError(RestErrorCode.KAFKA_BAD_REQUEST, error.message);
    });
  let positions = await startOf(call, cluster);
  if (accepted !== EVENT_STREAM) {
    let page = await next(positions, timeoutMs);
    if (page.unavailable.length > 0 && !allowsPartial)
      await cluster.retrying(async () => {
        page = await next(positions, REPEATED_READ_MS);
        if (page.unavailable.length > 0) throw unavailableError(page.unavailable[0]!);
      });
    if (isPlainList) return responseOf(200, accepted, [jsonList(page.records)]);
    const unavailable = page.unavailable.map(({ partition }) => partition).sort((one, other) => one - other);
    const gaps = unavailable.length === 0 ? '' : `,"unavailable_partitions":[${unavailable.join()}]`;
    const suffix = `,"cursor":"${cursorOf(rotated(page.positions, 1))}"${gaps}}`;
    return responseOf(200, accepted, [jsonList(page.records, '{"records":', suffix)]);
  }
  let describedMs = performance.now();
  const nextEvents = async (waitMs: number): Promise<string> => {
    if (performance.now() - describedMs >= KEEP_ALIVE_MS) {
      positions = withNewPartitions(call, positions, await partitionsOf(call, cluster));
      describedMs = performance.now();
    }
    const page = await next(positions, waitMs);
    await call.checkCredentials();
    const events = eventsOf(positions, page, cursorOf);
    positions = rotated(page.positions, 1);
    return events;
  };
  // The first id lets a client that reconnects before any record continue from here. The first read comes before
  // the headers, so that a missing permission has its status.
  const first = `id: ${cursorOf(positions)}\n\n`;
  return eventStream(signal, first + (await nextEvents(0)), () => nextEvents(KEEP_ALIVE_MS));
}

const unavailableError = ({ partition, topic }: PartitionOffset): ResponseError =>
  new ResponseError(
    ErrorCode.LEADER_NOT_AVAILABLE,
    `Topic ${topic}, partition ${partition}`,
    'The partition is unavailable. To read only the available partitions, set allow_partial=true',
  );

/** A browser reconnects to the same URL, so the header has priority. */
const cursorIn = ({ query, request }: Call): string | null =>
  request.headers['last-event-id']?.toString() || query.text('cursor');

const namesPosition = (call: Call): boolean =>
  cursorIn(call) !== null ||
  call.query.text('timestamp') !== null ||
  (call.query.text('offset') ?? 'earliest') !== 'earliest';

function pageOptionsOf({
  accepted,
  caller,
  context,
  pages,
  query,
  request,
}: Call): Omit<PageOptions, 'deadlineMs'> {
  const { isolation, readSizeBytesMax } = context.settings;
  const value = query.choice('format', FORMATS) ?? formatAccepted(accepted) ?? 'binary';
  const shape = {
    key: query.choice('key_format', FORMATS) ?? value,
    value,
    hasHeaders: true,
    hasTimestamp: true,
  };
  return {
    memory: request.memory,
    caller,
    shape,
    resources: pages,
    isolation: query.choice('isolation_level', ISOLATION_LEVELS) ?? isolation,
    sizeBytesMin: 0,
    sizeBytesMax: query.integer('max_bytes', 1, Number.MAX_SAFE_INTEGER) ?? readSizeBytesMax,
    lengthMax: readSizeBytesMax,
    recordLengthMax: Number.POSITIVE_INFINITY,
    countMax: recordCountMaxOf(query),
    isCancelled: () => request.signal.aborted,
  };
}

/** Returns a client that lasts as long as the request. */
function openReader({ caller, context, readerShares, readers, request }: Call): Cluster {
  const { consumersMax } = context.settings;
  const principal = principalText(caller.principal);
  if (!readerShares.maybeTake(principal)) {
    const message = `There are already ${consumersMax} reads without a group in progress (rest.consumers.max)`;
    throw new RestError(RestErrorCode.TOO_MANY_REQUESTS, message);
  }
  const cluster = newClient(context, caller);
  readers.add(cluster);
  whenEnded(request, () => {
    readerShares.release(principal);
    readers.delete(cluster);
    cluster.destroy();
  });
  return cluster;
}

async function partitionsOf({ params }: Call, cluster: Cluster): Promise<readonly number[]> {
  const topic = await describeTopic(cluster, params.topic!);
  const partitions =
    params.partition === undefined ? topic.partitions : [findPartition(topic, params.partition)];
  return partitions.map(({ index }) => index);
}

/** A partition that the positions lack is new, so all of it is unread. */
function withNewPartitions(
  { params }: Call,
  positions: readonly PartitionOffset[],
  partitions: readonly number[],
): readonly PartitionOffset[] {
  const known = new Set(positions.map(({ partition }) => partition));
  const added = partitions.filter((partition) => !known.has(partition));
  return [...positions, ...added.map((partition) => ({ topic: params.topic!, partition, offset: 0 }))];
}

async function startOf(call: Call, cluster: Cluster): Promise<readonly PartitionOffset[]> {
  const { accepted, params, query } = call;
  const topic = params.topic!;
  if (['cursor', 'offset', 'timestamp'].filter((name) => query.value(name) !== null).length > 1)
    throw badRequest('Set only one of cursor, offset and timestamp');
  const indexes = await partitionsOf(call, cluster);
  const cursor = cursorIn(call);
  if (cursor !== null) return withNewPartitions(call, parseCursor(topic, cursor, new Set(indexes)), indexes);
  const partitions = indexes.map((partition) => ({ topic, partition }));
  // The unescaped plus sign of a time zone arrives as a space.
  const time = query.text('timestamp')?.replace(/(?<=:\d\d(?:\.\d{1,9})?) (?=\d\d(?::?\d\d)?$)/, '+');
  if (time !== undefined) return offsetsAt(cluster, partitions, timestampOf(time, 'timestamp'));
  const text = query.text('offset') ?? (accepted === EVENT_STREAM ? 'latest' : 'earliest');
  if (text === 'earliest') {
    const offsets = await firstReadOffsets(cluster, partitions);
    return partitions.map((one) => ({ ...one, offset: offsets.get(partitionKey(one))! }));
  }
  if (text === 'latest') return offsetsAt(cluster, partitions, latestTimestamp);
  const limit = Number.MAX_SAFE_INTEGER;
  const offset = integerOf(text, 'offset, unless it is earliest or latest,', -limit, limit);
  if (offset >= 0) return partitions.map((partition) => ({ ...partition, offset }));
  const ends = await offsetsAt(cluster, partitions, latestTimestamp);
  return ends.map((end) => ({ ...end, offset: Math.max(0, end.offset + offset) }));
}

function parseCursor(topic: string, cursor: string, unseen: Set<number>): readonly PartitionOffset[] {
  return cursor.split(',').map((part) => {
    const [, partition, offset] = /^(\d{1,9}):(\d{1,15})$/.exec(part) ?? [];
    if (offset === undefined) throw badRequest('A cursor is a list of PARTITION:OFFSET, separated by commas');
    if (!unseen.delete(Number(partition)))
      throw partitionNotFound(topic, `${partition} left to read for this cursor`);
    return { topic, partition: Number(partition), offset: Number(offset) };
  });
}
