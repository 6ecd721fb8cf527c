/** A list of records with its panel and its status line, for a topic, a search and the history of a key. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { bytes, counted, dateTime, integer, isoTime } from '../core/format';
import { go, linkHere, parameter, replace } from '../core/router';
import { nowMs, sessionError } from '../core/session';
import { Bar } from '../ui/chart';
import { Button, Segments } from '../ui/controls';
import { Empty, Failed, Loading, Notice, Problems, ReadAt } from '../ui/states';
import { Table } from '../ui/table';
import { hasChanges, recordColumns, type View } from './columns';
import { DecodingChoice } from './decodings';
import { addressOf, type Feed, parseAddress } from './feed';
import { RecordPanel } from './record-panel';

function SearchStatus({ feed }: { feed: Feed }) {
  const { rows, progress, isLoading, hasMore, error, problems } = feed.state.value;
  if (error !== null && progress === null) return null;
  const fraction = hasMore ? (progress?.fraction ?? 0) : 1;
  return (
    <>
      <strong>{integer(rows.length)} found</strong>
      {hasMore && <Bar share={fraction} />}
      <span>
        {hasMore
          ? `${isLoading ? 'Searching' : 'Paused'} at ${Math.floor(100 * fraction)}%`
          : problems.length > 0
            ? 'Searched in part'
            : 'Search complete'}
        {progress && `: ${counted(progress.scannedRecords, 'record')}, ${bytes(progress.scannedBytes)}`}
      </span>
      {!!progress?.waitingPartitions && (
        <span class="caution">{counted(progress.waitingPartitions, 'partition')} not searched yet</span>
      )}
      {isLoading && <Button onClick={() => feed.stop()}>Stop</Button>}
      {!isLoading && hasMore && !feed.state.value.isCut && (
        <Button onClick={() => void feed.more()}>Continue search</Button>
      )}
    </>
  );
}

function Footer({ feed, view }: { feed: Feed; view: View }) {
  const { rows, canFollow, hasMore, hiddenCount, readAtMs, skipped } = feed.state.value;
  const views: [View, string][] = [
    ['values', 'Values'],
    ['fields', 'Fields'],
  ];
  if (view === 'changes' || hasChanges(rows)) views.push(['changes', 'Changes']);
  return (
    <footer class="status">
      {feed.source.kind === 'records' ? (
        <span>
          {counted(rows.length, 'record')}
          {hasMore && ' loaded'}
        </span>
      ) : (
        <SearchStatus feed={feed} />
      )}
      {readAtMs !== null && canFollow && <ReadAt atMs={readAtMs} />}
      {hiddenCount > 0 && (
        <a href={linkHere({ hidden: 1 })}>{integer(hiddenCount)} aborted or markers not shown</a>
      )}
      {skipped > 0 && (
        <span class="caution">{counted(skipped, 'offset')} skipped: records arrive too fast</span>
      )}
      <div class="actions">
        <DecodingChoice />
        <Segments
          label="Columns"
          value={view}
          options={views}
          onChange={(chosen) => replace(linkHere({ view: chosen }))}
        />
      </div>
    </footer>
  );
}

/** What follows the last row. */
function End({ feed, empty }: { feed: Feed; empty: ComponentChildren }) {
  const { rows, error, isLoading, isCut, hasMore, progress, problems } = feed.state.value;
  const last = rows.at(-1);
  if (error !== null) return <Failed error={error} retry={() => void feed.more()} />;
  if (last === undefined) {
    if (!hasMore && problems.length > 0) {
      return (
        <Empty icon="warning" title="The result is unknown">
          <p>Nothing was found in what could be read and compared. The notice above says what could not.</p>
        </Empty>
      );
    }
    if (!hasMore) return <>{empty}</>;
    if (isLoading || progress === null) return <Loading />;
    return (
      <Empty icon="search" title="No match so far">
        <p>The search has paused before the end. Continue it below.</p>
      </Empty>
    );
  }
  if (!isCut) return null;
  // Backwards, a time is exclusive, and other records may share its millisecond.
  const query = parameter('q');
  const older =
    query === ''
      ? { at: `@${isoTime(last.timestampMs + 1)}` }
      : { q: `${query} time<=${isoTime(last.timestampMs)}` };
  return (
    <p class="none">
      Live records have replaced the older rows.{' '}
      <a href={linkHere(older)}>Browse from {dateTime(last.timestampMs)}</a>
    </p>
  );
}

interface RecordListProps {
  feed: Feed;
  empty: ComponentChildren;
  showsTopic?: boolean;
  /** The link that searches for a term; by default it is added to this view's search. */
  searchLink?: (term: string) => string;
}

const withTerm = (term: string): string => {
  const query = parameter('q');
  return linkHere({
    q: ` ${query} `.includes(` ${term} `) ? query : `${query} ${term}`.trim(),
    at: null,
    order: null,
  });
};

export function RecordList({ feed, empty, showsTopic = false, searchLink = withTerm }: RecordListProps) {
  const { rows, waiting, problems, liveError, liveProblems, error } = feed.state.value;
  const address = parseAddress(parameter('record'));
  const [isAtTop, setAtTop] = useState(true);
  useLayoutEffect(() => feed.hold(!isAtTop || address !== null), [feed, isAtTop, address === null]);

  const chosen = (['values', 'fields', 'changes'] as const).find((each) => each === parameter('view'));
  const view = chosen ?? (!showsTopic && hasChanges(rows) ? 'changes' : 'values');
  const columns = useMemo(() => recordColumns(rows, view, showsTopic, nowMs.peek()), [rows, view]);
  const showNewest = (): void => {
    document.querySelector('.table.main')!.scrollTop = 0;
    feed.showWaiting();
  };
  return (
    <>
      <Problems of={[...new Set([...liveProblems, ...problems])]} />
      {liveError !== null && liveError.code !== 'conflict' && sessionError.value === null && (
        <Notice kind="outdated">This is not up to date: {liveError.message}</Notice>
      )}
      <div class="split">
        <div class="list">
          {waiting.length > 0 && (
            <button type="button" class="button primary newer" onClick={showNewest}>
              ↑ {counted(waiting.length, 'new record')}
            </button>
          )}
          <Table
            key={JSON.stringify(feed.source)}
            label="Records"
            rows={rows}
            columns={columns}
            keyOf={addressOf}
            hrefOf={(row) => linkHere({ record: addressOf(row) })}
            classOf={(row) => row.kind}
            selected={parameter('record')}
            onScroll={(position) => {
              setAtTop(position.isAtTop);
              if (position.isNearEnd && feed.source.kind === 'records' && error === null) void feed.more();
            }}
          >
            <End feed={feed} empty={empty} />
          </Table>
        </div>
        {address && <RecordPanel address={address} onSearch={(term) => go(searchLink(term))} />}
      </div>
      <Footer feed={feed} view={view} />
    </>
  );
}
