import { useRef, useState } from 'preact/hooks';
import type { TopicOutline } from '../../server/api';
import { shownProgram } from '../../server/shown-commands';
import { go, link, linkHere, parameter, replace } from '../core/router';
import { commandFor } from '../core/session';
import { useCall } from '../core/use-call';
import { decodings } from '../records/decodings';
import { DownloadDialog } from '../records/download';
import { type Feed, parseAddress, type Source, useFeed } from '../records/feed';
import { useFilterParameter } from '../records/filter-parameter';
import { RecordList } from '../records/record-list';
import { Box, Command, IconButton, Select, Toggle } from '../ui/controls';
import { openDialog } from '../ui/dialog';
import { Await, Empty } from '../ui/states';
import { NoMatch, QUERY_EXAMPLE } from './search';

function NoRecords({ topic, feed }: { topic: string; feed: Feed }) {
  const { hiddenCount } = feed.state.value;
  if (parameter('q') !== '') return <NoMatch feed={feed} />;
  if (hiddenCount > 0) {
    return (
      <Empty icon="topics" title="Only aborted records and markers">
        <p>Consumers that read committed records receive nothing here.</p>
        <a class="button" href={linkHere({ hidden: 1 })}>
          Show them
        </a>
      </Empty>
    );
  }
  if (parameter('at') !== '' || parameter('partition') !== '') {
    return (
      <Empty icon="topics" title="No records at this position">
        <a class="button" href={link(['topics', topic])}>
          Show the newest of all partitions
        </a>
      </Empty>
    );
  }
  return <EmptyTopic topic={topic} />;
}

function EmptyTopic({ topic }: { topic: string }) {
  const detail = useCall('topic', { topic }, 5000);
  const deletions = useCall('events', { topic, kinds: ['records-deleted', 'retention'], limit: 5 }, 5000);
  return (
    <Await of={detail}>
      {({ partitions }) =>
        partitions.some(({ startOffset }) => (startOffset ?? 0) > 0) ? (
          <Empty icon="topics" title="The records were deleted">
            <Await of={deletions}>
              {({ events }) =>
                events.length === 0 ? (
                  <p>The brokers remember why only until they restart. Their logs have the reason.</p>
                ) : (
                  events.map(({ message }) => <p key={message}>{message}</p>)
                )
              }
            </Await>
          </Empty>
        ) : (
          <Empty icon="topics" title="No records yet">
            <p>Records appear here as they arrive.</p>
            <Command text={`${shownProgram('echo', 'hello')} | ${commandFor('produce', [topic])}`} />
          </Empty>
        )
      }
    </Await>
  );
}

/** Backwards, the list includes the record at an offset, but a download ends before its last position. */
function endIncluding(position: string): string {
  const [, sign, digits] = /^([+-]?)(\d+)$/.exec(position === 'start' ? '+0' : position) ?? [];
  if (digits === undefined) return position;
  if (sign !== '-') return `${sign}${Number(digits) + 1}`;
  return Number(digits) <= 1 ? 'end' : `-${Number(digits) - 1}`;
}

export function TopicRecords({ topic, outline }: { topic: string; outline: TopicOutline | null }) {
  const partitionCount = outline?.partitionCount ?? 0;
  const [query, position, partition] = [
    useFilterParameter('q'),
    useFilterParameter('at'),
    parameter('partition'),
  ];
  const order = parameter('order') === 'oldest' ? 'oldest' : 'newest';
  const partitions = partition === '' ? {} : { partitions: [Number(partition)] };
  const selection = { ...partitions, ...decodings(), showHidden: parameter('hidden') !== '' };
  const search = query === '' ? {} : { query };
  const source: Source =
    query === ''
      ? { kind: 'records', request: { topic, ...selection, order, ...(position === '' ? {} : { position }) } }
      : { kind: 'search', request: { topics: [topic], ...selection, query } };
  const isAtEnd = query !== '' || (position === '' && order === 'newest');
  const isLive = isAtEnd && parameter('paused') === '';
  const [run, setRun] = useState(0);
  const feed = useFeed(source, { topic, ...selection, ...search, isPaused: !isLive }, run);
  const commit = (q: string): void =>
    q === query ? setRun(run + 1) : go(linkHere({ q, at: null, order: null, record: null }));
  const numbers = Array.from({ length: partitionCount }, (_, at) => [`${at}`, `Partition ${at}`] as const);
  const toolbar = useRef<HTMLDivElement>(null);
  // The boxes may show text that has not been submitted.
  const download = (): void => {
    const boxes = toolbar.current!.querySelectorAll<HTMLInputElement>('.box input');
    const [typedQuery, at = ''] = [...boxes].map(({ value }) => value.trim());
    const range = order === 'newest' && at === parameter('at') ? { to: endIncluding(at) } : { from: at };
    const request = {
      topic,
      ...partitions,
      ...(typedQuery && { query: typedQuery }),
      ...range,
      ...decodings(),
    };
    openDialog(<DownloadDialog request={request} />);
  };
  return (
    <>
      <div class="toolbar" ref={toolbar}>
        <Box
          isMain
          label="Search this topic"
          placeholder={QUERY_EXAMPLE}
          value={parameter('q')}
          onCommit={commit}
        />
        {partitionCount > 1 && (
          <Select
            label="Partition"
            value={partition}
            options={[['', 'All partitions'], ...numbers]}
            onChange={(chosen) => go(linkHere({ partition: chosen }))}
          />
        )}
        {query === '' && (
          <>
            <Select
              label="Order"
              value={order}
              options={[
                ['newest', 'Newest first'],
                ['oldest', 'Oldest first'],
              ]}
              onChange={(chosen) => go(linkHere({ order: chosen === 'newest' ? null : chosen }))}
            />
            <Box
              label="Position: an offset such as 42 or -10, or a time such as @-15m or @2026-05-01 12:00"
              placeholder="From 42, @-15m"
              value={parameter('at')}
              onCommit={(at) => go(linkHere({ at, order: at === '' || at === 'end' ? null : 'oldest' }))}
            />
          </>
        )}
        <Toggle name="hidden" label="Aborted" title="Show aborted records and transaction markers" />
        <button
          type="button"
          class="button live"
          aria-pressed={isLive}
          title={isLive ? 'Stop receiving new records' : 'Receive new records'}
          onClick={() => replace(linkHere({ paused: isLive ? 1 : null, at: null, order: null }))}
        >
          Live
        </button>
        <IconButton
          icon="download"
          label="Download records"
          denial={outline?.denials.download}
          onClick={download}
        />
      </div>
      <RecordList feed={feed} empty={<NoRecords topic={topic} feed={feed} />} />
    </>
  );
}

export function KeyHistory({ topic }: { topic: string }) {
  const address = parseAddress(parameter('of')) ?? { topic, partition: 0, offset: 0 };
  const feed = useFeed({ kind: 'history', request: { ...address, ...decodings() } }, null, 0);
  const [first] = feed.state.value.rows;
  return (
    <>
      <div class="toolbar">
        <h2>
          History of the key <code>{(first?.change?.key ?? first?.key?.text)?.slice(0, 200)}</code>
        </h2>
        <div class="actions">
          <a class="button" href={link(['topics', topic])}>
            All records
          </a>
        </div>
      </div>
      <RecordList
        feed={feed}
        empty={<Empty icon="search" title="No records of this key are left" />}
        searchLink={(q) => link(['topics', topic], { q, ...decodings() })}
      />
    </>
  );
}
