import { useMemo } from 'preact/hooks';
import type { TopicSummary } from '../../server/api';
import { call } from '../core/api';
import { atLeast, bytes, counted, integer, sum } from '../core/format';
import { go, link, parameter } from '../core/router';
import { creationRiskOf, parseSettings } from '../core/setting-values';
import { useCall } from '../core/use-call';
import { Badge, ChangeButton, FilterBox, Toggle } from '../ui/controls';
import { Field, type Fields, FormDialog, openDialog, reportChange } from '../ui/dialog';
import { Ago, Header } from '../ui/layout';
import { List } from '../ui/list';
import { Await, Empty } from '../ui/states';
import { type Column, numberColumn } from '../ui/table';
import { Connect } from './connect';

const isPartial = ({ unknownPartitions }: TopicSummary): boolean => unknownPartitions > 0;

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
  numberColumn('Partitions', 100, (row) => row.partitions),
  numberColumn('Replicas', 96, (row) => row.replicationFactor, { isOptional: true }),
  numberColumn('Offset span', 130, (row) => row.offsetSpan, {
    hint: 'End minus start offsets. Compaction and transaction markers leave fewer records than that.',
    cell: (row) => atLeast(row.offsetSpan, isPartial(row), integer),
  }),
  numberColumn('Size', 110, (row) => row.sizeBytes, {
    cell: (row) => atLeast(row.sizeBytes, isPartial(row), bytes),
  }),
  numberColumn('Newest record', 140, (row) => row.lastWriteMs, {
    hint: 'By the timestamps of the records',
    cell: (row) => (isPartial(row) ? 'unknown' : <Ago atMs={row.lastWriteMs} />),
  }),
];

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
    <FormDialog
      title="Create a topic"
      action="Create"
      submit={submit}
      risk={(field) => creationRiskOf(parseSettings(field('configs')))}
    >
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
            placeholder={'cleanup.policy=compact\nretention.ms=1d'}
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
      <p>The broker is ready.</p>
      {data && <Connect connect={data.connect} />}
    </Empty>
  );
}

function TopicList({ topics }: { topics: readonly TopicSummary[] }) {
  const showsInternal = parameter('internal') !== '';
  const all = useMemo(
    () => topics.filter(({ isInternal }) => showsInternal || !isInternal),
    [topics, showsInternal],
  );
  return (
    <List
      noun="Topic"
      all={all}
      columns={COLUMNS}
      textOf={(row) => row.topic}
      keyOf={(row) => row.topic}
      hrefOf={(row) => link(['topics', row.topic])}
      empty={<NoTopics />}
      totals={(rows) => [
        counted(
          sum(rows, (row) => row.partitions),
          'partition',
        ),
        atLeast(
          sum(rows, (row) => row.sizeBytes),
          rows.some(isPartial),
          bytes,
        ),
      ]}
    />
  );
}

export function Topics() {
  const loaded = useCall('topics', {}, 3000);
  const create = (
    <ChangeButton
      kind="primary"
      icon="plus"
      denial={loaded.data?.creationDenial}
      onClick={() => openDialog(<CreateDialog />)}
    >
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
      <Await of={loaded}>{({ topics }) => <TopicList topics={topics} />}</Await>
    </>
  );
}
