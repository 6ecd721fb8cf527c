import { useMemo } from 'preact/hooks';
import type { TopicSummary } from '../../console/api';
import { ApiError, call } from '../core/api';
import { bytes, counted, integer, sum } from '../core/format';
import { go, link, parameter } from '../core/router';
import { useCall } from '../core/use-call';
import { Badge, ChangeButton, FilterBox, filtered, Toggle } from '../ui/controls';
import { Field, type Fields, FormDialog, openDialog, reportChange } from '../ui/dialog';
import { Ago, Header } from '../ui/layout';
import { Await, Empty } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { Connect } from './connect';

const COLUMNS: readonly Column<TopicSummary>[] = [
  {
    title: 'Topic',
    sortBy: (row) => row.topic,
    cell: (row) => (
      <>
        <b>{row.topic}</b> {row.isInternal && <Badge>internal</Badge>}{' '}
        {row.isCompacted && <Badge>compacted</Badge>}{' '}
        {row.unhealthyPartitions > 0 && (
          <Badge tone="bad">{integer(row.unhealthyPartitions)} unhealthy</Badge>
        )}
      </>
    ),
  },
  {
    title: 'Partitions',
    width: 100,
    isNumber: true,
    sortBy: (row) => row.partitions,
    cell: (row) => integer(row.partitions),
  },
  {
    title: 'Replicas',
    width: 96,
    isNumber: true,
    isOptional: true,
    sortBy: (row) => row.replicationFactor,
    cell: (row) => row.replicationFactor,
  },
  {
    title: 'Offset span',
    hint: 'End minus start offsets. Compaction and transaction markers leave fewer records than that.',
    width: 130,
    isNumber: true,
    sortBy: (row) => row.offsetSpan,
    cell: (row) => integer(row.offsetSpan),
  },
  {
    title: 'Size',
    width: 110,
    isNumber: true,
    sortBy: (row) => row.sizeBytes,
    cell: (row) => bytes(row.sizeBytes),
  },
  {
    title: 'Last write',
    width: 130,
    isNumber: true,
    sortBy: (row) => row.lastWriteMs ?? 0,
    cell: (row) => <Ago atMs={row.lastWriteMs} />,
  },
];

function parseSettings(text: string): Record<string, string> {
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  return Object.fromEntries(
    lines.map((line) => {
      const match = /^([^=]+)=(.*)$/.exec(line.trim());
      if (match === null) throw new ApiError('invalid', `Write each setting as name=value, not "${line}".`);
      return [match[1]!.trim(), match[2]!.trim()];
    }),
  );
}

function CreateDialog() {
  const submit = async (field: Fields): Promise<void> => {
    const topic = field('topic').trim();
    const number = (name: string) => (field(name) === '' ? {} : { [name]: Number(field(name)) });
    const request = {
      topic,
      ...number('partitions'),
      ...number('replicationFactor'),
      configs: parseSettings(field('configs')),
    };
    reportChange(`Created ${topic}`, await call('topic/create', request));
    go(link(['topics', topic]));
  };
  return (
    <FormDialog title="Create a topic" action="Create" submit={submit}>
      <Field isRequired label="Name" name="topic" />
      <div class="columns">
        <Field label="Partitions" name="partitions" min={1} placeholder="default" />
        <Field label="Replicas" name="replicationFactor" min={1} placeholder="default" />
      </div>
      <div class="field">
        <label>
          Settings
          <textarea
            name="configs"
            rows={3}
            spellcheck={false}
            placeholder={'cleanup.policy=compact\nretention.ms=86400000'}
          />
        </label>
      </div>
    </FormDialog>
  );
}

function NoTopics() {
  const { data } = useCall('overview', {});
  return (
    <Empty icon="topics" title="No topics yet">
      <p>The broker is ready. Topics that you may see appear here.</p>
      {data && <Connect connect={data.connect} />}
    </Empty>
  );
}

function List({ topics }: { topics: readonly TopicSummary[] }) {
  const [query, showsInternal] = [parameter('q'), parameter('internal') !== ''];
  const all = useMemo(
    () => topics.filter(({ isInternal }) => showsInternal || !isInternal),
    [topics, showsInternal],
  );
  const rows = useMemo(() => filtered(all, query, (row) => row.topic), [all, query]);
  return (
    <>
      <Table
        label="Topics"
        rows={rows}
        columns={COLUMNS}
        sort="Topic"
        keyOf={(row) => row.topic}
        hrefOf={(row) => link(['topics', row.topic])}
      >
        {rows.length === 0 &&
          (all.length === 0 ? <NoTopics /> : <Empty icon="search" title="No topic matches" />)}
      </Table>
      <footer class="status">
        {counted(rows.length, 'topic')} ·{' '}
        {counted(
          sum(rows, (row) => row.partitions),
          'partition',
        )}{' '}
        · {bytes(sum(rows, (row) => row.sizeBytes))}
      </footer>
    </>
  );
}

export function Topics() {
  const loaded = useCall('topics', {}, 3000);
  const create = (
    <ChangeButton kind="primary" icon="plus" onClick={() => openDialog(<CreateDialog />)}>
      Create topic
    </ChangeButton>
  );
  return (
    <>
      <Header title="Topics" actions={create} />
      <div class="toolbar">
        <FilterBox label="Filter topics" />
        <Toggle name="internal" label="Internal topics" />
      </div>
      <Await of={loaded}>{({ topics }) => <List topics={topics} />}</Await>
    </>
  );
}
