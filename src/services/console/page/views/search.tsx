import { useState } from 'preact/hooks';
import type { SearchRequest } from '../../server/api';
import { go, linkHere, parameter } from '../core/router';
import { decodings } from '../records/decodings';
import { type Feed, useFeed } from '../records/feed';
import { useFilterParameter } from '../records/filter-parameter';
import { RecordList } from '../records/record-list';
import { Box, Toggle } from '../ui/controls';
import { Header, Scroller } from '../ui/layout';
import { Empty } from '../ui/states';

export const QUERY_EXAMPLE = 'Search: text, key:7, value.total>10, header.trace:abc, /regex/';

const TERMS = [
  ['timeout "two words"', 'anywhere in the key, the value or a header'],
  ['key:7   key~7', 'the key is 7; the key contains 7'],
  ['value.customer.country:DE', 'a field of JSON, Avro or Protobuf'],
  ['value.items.sku:A7', 'in any element of an array; items[0] is the first'],
  ['value.total>10', 'also >=, <, <= and !=, and for offset and partition'],
  ['time>-15m   time<12:00', 'by timestamp'],
  ['header.trace:abc', 'a header'],
  ['value:/err(or)?/', 'a regular expression'],
  ['value:null', 'tombstones'],
  ['-key:7', 'records that do not match'],
] as const;

function QueryHelp() {
  return (
    <dl class="facts help">
      {TERMS.map(([term, meaning]) => (
        <div key={term}>
          <dt>
            <code>{term}</code>
          </dt>
          <dd>{meaning}</dd>
        </div>
      ))}
    </dl>
  );
}

export function NoMatch({ feed }: { feed: Feed }) {
  return (
    <Empty icon="search" title="No record matches">
      <ul aria-label="How the search was read">
        {feed.state.value.meanings.map((meaning, at) => (
          <li key={at}>
            {at === 0 ? 'Searched for records in which' : 'and'} <b>{meaning}</b>
          </li>
        ))}
      </ul>
      <QueryHelp />
    </Empty>
  );
}

function Results({ request, run }: { request: SearchRequest; run: number }) {
  const feed = useFeed({ kind: 'search', request }, null, run);
  return <RecordList showsTopic feed={feed} empty={<NoMatch feed={feed} />} />;
}

export function Search() {
  const [query, topics] = [useFilterParameter('q'), parameter('topics')];
  const [run, setRun] = useState(0);
  const request = {
    query,
    topics: topics.split(/[\s,]+/).filter(Boolean),
    ...decodings(),
    showHidden: parameter('hidden') !== '',
  };
  const commit = (q: string): void => (q === query ? setRun(run + 1) : go(linkHere({ q, record: null })));
  return (
    <>
      <Header title="Search" />
      <div class="toolbar roomy">
        <Box
          isMain
          label="Search records"
          placeholder={QUERY_EXAMPLE}
          value={parameter('q')}
          onCommit={commit}
        />
        <Box
          label="Topics, separated by commas"
          placeholder="In all topics"
          value={topics}
          onCommit={(text) => go(linkHere({ topics: text }))}
        />
        <Toggle name="hidden" label="Aborted" title="Include aborted records" />
      </div>
      {query === '' ? (
        <Scroller label="How to search">
          <Empty icon="search" title="Find a record in any topic">
            <p>
              The broker searches its own logs. A record must match every term. Internal topics and Connect's
              config and status topics are searched only if you name them.
            </p>
            <QueryHelp />
          </Empty>
        </Scroller>
      ) : (
        <Results request={request} run={run} />
      )}
    </>
  );
}
