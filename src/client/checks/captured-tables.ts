/** Finds the sources of Debezium that send heartbeats, but have never written a change of a table that they list. */
import { visibleName } from '../../text/printable';
import { compileJavaPattern, matchesCheaply } from '../../text/regex/re2';
import type { Connector } from '../cdc/connect-state';
import { readRanges } from '../cdc/connect-topics';
import { isRunning } from '../cdc/connector-flow';
import { heartbeatTopicOf, tableOfTopic, writesChangesTo } from '../cdc/connector-topics';
import { fieldsOf, parseOrNull, textOf } from '../cdc/json-fields';
import { historyTopicOf, includeListOf, isDebezium, readsOutbox, routesRecords } from '../cdc/source-classes';
import type { Check } from './check';
import { historyLogOf, isHistoryHere } from './schema-history';

const READ = { fetchBytes: 512 * 1024, sizeBytesMax: 4 * 1024 * 1024 };
const LIST_LENGTH_MAX = 32_768;
const ENTRIES_MAX = 200;
/** A topic has `_` in place of other characters, and a comma within braces separates no entries. */
const PLAIN_LIST = /^[\w\s,.\\*+?|()[\]^-]*$/;

interface Entry {
  readonly text: string;
  matches(table: string): boolean;
}

/** Empty if the list cannot be compared with names. Depending on the database, an entry leaves out a name's first part. */
function entriesOf(list: string): Entry[] {
  const texts = list.length <= LIST_LENGTH_MAX && PLAIN_LIST.test(list) ? (list.match(/[^,]+/g) ?? []) : [];
  const entries = texts.slice(0, ENTRIES_MAX).flatMap((text) => {
    const pattern = /\S\s+\S/.test(text) ? '' : compileJavaPattern(`(?i)(?:[^.]*\\.)?(?:${text.trim()})`);
    return typeof pattern === 'string'
      ? []
      : { text: text.trim(), matches: (table: string) => matchesCheaply(pattern, table) };
  });
  return entries.length === texts.length ? entries : [];
}

/** The tables that the connector has seen in its database; null if that is unknown. */
async function tablesInHistory(check: Check, { config }: Connector): Promise<string[] | null> {
  const history = historyTopicOf(config);
  if (history === null || !isHistoryHere(check, history.servers)) return null;
  const { topic } = history;
  if (check.options.mayRead?.(topic) === false) return null;
  const log = await historyLogOf(check, topic);
  if (log === undefined || log.startOffset > 0) return null;
  const tables = new Set<string>();
  await check.options.beforeReading?.();
  const isWhole = await readRanges(check.cluster, [log], READ, ({ value }) => {
    for (const change of fieldsOf(value && parseOrNull(value, 100_000)).get('tableChanges')?.children ?? [])
      tables.add(textOf(fieldsOf(change).get('id')).replaceAll('"', ''));
  });
  return isWhole && tables.size > 0 ? [...tables] : null;
}

async function checkSource(check: Check, source: Connector, existing: readonly string[]): Promise<void> {
  const config = source.config!;
  const list = includeListOf(config);
  const entries = entriesOf(list?.value ?? '');
  const written = existing.flatMap((topic) => tableOfTopic(source, topic) ?? []);
  const isRouted = routesRecords(config);
  const hasWritten = isRouted
    ? written.length > 0 || source.topics.some((topic) => writesChangesTo(source, topic))
    : written.some((table) => entries.length === 0 || entries.some(({ matches }) => matches(table)));
  const unwritten = entries.filter(({ matches }) => !written.some(matches));
  if (hasWritten && unwritten.length === 0) return;
  const hasHistory = unwritten.length > 0 && existing.includes(historyTopicOf(config)?.topic ?? '');
  const tables = hasHistory ? await tablesInHistory(check, source) : null;
  const unknown = unwritten.filter(({ matches }) => tables !== null && !tables.some(matches));
  // Their tables exist, and are empty.
  if (tables !== null && unknown.length === 0) return;
  if (tables === null && isRouted && hasWritten) return;
  const suspects = (tables === null ? unwritten : unknown).map(({ text }) => visibleName(text));
  const named = `${suspects.slice(0, 3).join(', ')}${suspects.length > 3 ? ' and others' : ''}`;
  check.found({
    code: 'connector-misses-tables',
    // Only a schema history tells a mistyped table from an empty one.
    severity: tables !== null ? 'warning' : 'note',
    subject: { type: 'connector', name: source.name },
    cause:
      tables !== null
        ? `${list!.key} has ${named}, but the connector has seen no such table in its database.`
        : `The connector sends heartbeats, but has never written a change of ${named === '' ? 'any table' : `${named}, which its ${list!.key} has`}. Either no table matches, or it has no rows yet.`,
    remedy: `Check the connector's include lists, and that its user may read the tables. ${readsOutbox(config) ? 'A corrected list' : 'Without a new snapshot, a corrected list'} delivers only later changes.`,
  });
}

export async function checkCapturedTables(check: Check, connectors: readonly Connector[]): Promise<void> {
  // The first heartbeat follows the snapshot.
  const sources = connectors.filter(
    (one) =>
      one.kind === 'source' &&
      isDebezium(one.config) &&
      isRunning(one) &&
      one.topics.includes(heartbeatTopicOf(one)),
  );
  if (sources.length === 0) return;
  const existing = (await check.cluster.describe(null)).topics.map(({ name }) => name);
  for (const source of sources) {
    await check.options.beforeReading?.();
    // The topics of its tables may be hidden from this client.
    if (source.topics.every((topic) => check.options.mayRead?.(topic) !== false))
      await checkSource(check, source, existing);
  }
}
