/** Finds the schema histories of Debezium that are incomplete, or will be. The connector notices only at its next start. */
import { ErrorCode } from '../../../protocol';
import { canonicalHost } from '../../base/loopback';
import { remedyWith } from '../../telemetry/problem';
import { parseKafkaAddress } from '../../text/address';
import { visibleName } from '../../text/printable';
import { availableOffsets, type LogRange, logRanges } from '../admin/offsets';
import type { Connector } from '../cdc/connect-state';
import { readRanges } from '../cdc/connect-topics';
import { fieldsOf, parseOrNull } from '../cdc/json-fields';
import { historyTopicOf, snapshotModeOf } from '../cdc/source-classes';
import type { Check } from './check';
import { topicSettingsOf } from './connector-topics';

/** Debezium's own limit. It creates the topic with the largest number instead of -1. */
const RETENTION_MS_MIN = 5 * 365 * 24 * 3_600_000;
const SAFE_SETTINGS: readonly (readonly [key: string, value: string, isSafe: (value: string) => boolean])[] =
  [
    ['cleanup.policy', 'delete', (value) => !value.includes('compact')],
    ['retention.ms', '-1', (value) => Number(value) < 0 || Number(value) >= RETENTION_MS_MIN],
    ['retention.bytes', '-1', (value) => Number(value) < 0],
  ];
const TOPIC_NAME = /^[\w.-]{1,249}$/;

/** A new topic needs no deletion, and works whatever is left of the old one. */
export const historyRemedyOf = ({ config }: Connector): string =>
  `In the connector's file, give ${historyTopicOf(config)?.key ?? 'schema.history.internal.kafka.topic'} a new name, set snapshot.mode=recovery, and apply it with pyralog connector apply. When the task runs, set snapshot.mode back. That is safe only if no table's schema has changed since the connector's position. Otherwise take a new snapshot, as docs/operate/cdc-restore.md describes.`;

/**
 * The history has bootstrap servers of its own. With any others than this cluster's, a topic of its name may be missing
 * here, or be an old copy. They are never dialled, because any client may have written the settings.
 */
export function isHistoryHere({ addresses }: Check, servers: string): boolean {
  // The connector does not start without that setting.
  if (servers === '') return true;
  return servers.split(',').some((text) => {
    const server = parseKafkaAddress(text.trim(), null);
    return addresses.some(
      ({ host, port }) => port === server?.port && canonicalHost(host) === canonicalHost(server.host),
    );
  });
}

/** Debezium uses only this partition. */
export const historyLogOf = async ({ cluster }: Check, topic: string): Promise<LogRange | undefined> =>
  (await logRanges(cluster, [{ topic, partition: 0 }], availableOffsets))[0];

/** A history begins with a snapshot of all tables. A topic that was deleted, and then created by a later change, does not. */
async function lacksSnapshot(check: Check, log: LogRange): Promise<boolean> {
  let isLacking = false;
  await check.options.beforeReading?.();
  await readRanges(
    check.cluster,
    [{ ...log, endOffset: 1 }],
    { fetchBytes: 64 * 1024, sizeBytesMax: 1 },
    ({ value }) => {
      const position = fieldsOf(value && parseOrNull(value, 100_000)).get('position');
      isLacking = position !== undefined && !fieldsOf(position).has('snapshot');
    },
  );
  return isLacking;
}

async function lossOf(check: Check, { config }: Connector, topic: string): Promise<string | null> {
  const log = await historyLogOf(check, topic);
  if (log === undefined)
    check.skipped(`The schema history ${topic} was not checked, because it has no leader.`);
  else if (log.startOffset > 0) return 'has lost its first records';
  else if (log.endOffset === 0) return 'is empty';
  else if (snapshotModeOf(config!) !== 'never' && (await lacksSnapshot(check, log)))
    return 'does not begin with a snapshot, as after the topic was deleted';
  return null;
}

async function checkHistory(check: Check, connector: Connector, topic: string): Promise<void> {
  const { cluster, options } = check;
  const isAllowed =
    TOPIC_NAME.test(topic) &&
    options.mayRead?.(topic) !== false &&
    options.mayDescribeConfigs?.(topic) !== false;
  const errorCode = isAllowed ? (await cluster.describe([topic])).topics[0]?.errorCode : undefined;
  const keys = SAFE_SETTINGS.map(([key]) => key);
  const settings =
    errorCode === ErrorCode.NONE ? (await topicSettingsOf(check, [[topic, keys]])).get(topic) : undefined;
  const isMissing = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  if (settings === undefined && !isMissing)
    return check.skipped(
      `The schema history of connector ${visibleName(connector.name)} was not checked, because its topic cannot be read.`,
    );
  const about = { severity: 'warning', subject: { type: 'connector', name: connector.name }, topic } as const;
  // A connector writes its history before its first record.
  const hasStarted = connector.topics.some((one) => one !== topic);
  const loss = !hasStarted
    ? null
    : isMissing
      ? 'does not exist on this cluster'
      : await lossOf(check, connector, topic);
  if (loss !== null)
    return check.found({
      ...about,
      code: 'schema-history-lost',
      cause: `The connector's schema history, topic ${topic}, ${loss}. It cannot start again without the whole history.`,
      remedy: historyRemedyOf(connector),
    });
  const unsafe = SAFE_SETTINGS.flatMap(([key, safe, isSafe]) => {
    const value = settings?.find(({ name }) => name === key)?.value ?? safe;
    return isSafe(value) ? [] : { has: `${key}=${value}`, needs: `${key}=${safe}` };
  });
  if (unsafe.length > 0)
    check.found({
      ...about,
      code: 'schema-history-at-risk',
      cause: `The connector's schema history, topic ${topic}, has ${unsafe.map(({ has }) => has).join(' and ')}, so it does not keep every record. The connector cannot start again without the whole history.`,
      ...remedyWith('Run:', ['topic alter', [topic], unsafe.flatMap(({ needs }) => ['--set', needs])]),
    });
}

export async function checkSchemaHistories(check: Check, connectors: readonly Connector[]): Promise<void> {
  for (const connector of connectors) {
    const history = connector.kind === 'source' ? historyTopicOf(connector.config) : null;
    if (history === null) continue;
    if (isHistoryHere(check, history.servers)) await checkHistory(check, connector, history.topic);
    else
      check.skipped(
        `The schema history of connector ${visibleName(connector.name)} was not checked, because it may be on another cluster. If it is on this one, add an address that a broker advertises to its bootstrap servers, ${visibleName(history.servers)}.`,
      );
  }
}
