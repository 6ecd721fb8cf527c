import type { ConnectorDetail, ConnectorHealth, RunState, TableSummary } from '../../server/cdc-api';
import { call } from '../core/api';
import { compact, duration, NONE } from '../core/format';
import { link, parameter } from '../core/router';
import { useCall } from '../core/use-call';
import { InlineJson, LongText } from '../ui/code';
import { Badge, ChangeButton, CopyButton, FOCUSABLE } from '../ui/controls';
import { followChange, openDialog, reportChange } from '../ui/dialog';
import { Ago, Card, Facts, GroupLink, Header, Scroller, TopicLink } from '../ui/layout';
import { Await, Notice, Problems } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { DeleteDialog, EditDialog, SnapshotDialog } from './connector-dialogs';
import { RunBadge } from './connectors';

const TABLE_COLUMNS: readonly Column<TableSummary>[] = [
  {
    title: 'Table',
    width: 170,
    isShrinkable: true,
    cell: ({ table, topic }) =>
      table === null ? (
        NONE
      ) : (
        <a href={link(['topics', topic, 'rows'])} title="Show its rows">
          {table}
        </a>
      ),
  },
  { title: 'Topic', width: 240, isShrinkable: true, cell: (row) => <TopicLink topic={row.topic} /> },
  {
    title: 'Changes/s',
    hint: 'In the last minute',
    width: 90,
    isNumber: true,
    cell: ({ changesPerSecond: rate }) =>
      rate === null ? NONE : rate > 0 && rate < 0.1 ? '< 0.1' : compact(rate),
  },
  {
    title: 'Delay',
    hint: "From the database's commit to the record, for the newest change. It includes the difference of their clocks.",
    width: 96,
    isNumber: true,
    cell: (row) => duration(row.delayMs),
  },
  {
    title: 'Last change',
    width: 104,
    isNumber: true,
    isOptional: true,
    cell: (row) => <Ago atMs={row.lastChangeMs} />,
  },
];

const isUnhealthy = ({ failure, warning }: ConnectorHealth): boolean => (failure ?? warning) !== null;

const SinkLink = ({ name, statusTopic }: ConnectorHealth) => (
  <a href={link(['connectors', name], { in: statusTopic })}>{name}</a>
);

/** The lag of a broken sink says nothing, so its state is shown instead. Those come first, since the cell may be cut. */
const sinksColumn = (broken: readonly ConnectorHealth[]): Column<TableSummary> => ({
  title: 'Sinks',
  hint: 'Each broken sink with its state, and each other group with the age of its oldest unread record',
  cell: ({ sinks }) => [
    ...broken
      .filter(({ name }) => sinks.some(({ connector }) => connector === name))
      .map((sink) => (
        <span key={`${sink.statusTopic}:${sink.name}`}>
          <SinkLink {...sink} /> <RunBadge {...sink} />{' '}
        </span>
      )),
    ...sinks
      .filter(({ connector }) => !broken.some(({ name }) => name === connector))
      .map(({ group, lagMs }) => (
        <span key={group}>
          <GroupLink group={group} />{' '}
          <Badge tone={lagMs ? 'warning' : 'plain'}>
            {lagMs === null ? 'lag unknown' : lagMs === 0 ? 'up to date' : `${duration(lagMs)} behind`}
          </Badge>{' '}
        </span>
      )),
  ],
});

const TASK_COLUMNS: readonly Column<ConnectorDetail['tasks'][number]>[] = [
  { title: 'Task', width: 70, cell: (row) => row.id },
  { title: 'State', width: 120, cell: (row) => <RunBadge state={row.state} /> },
  { title: 'Worker', cell: (row) => row.worker },
];

function Trace({ title, run: { trace } }: { title: string; run: RunState }) {
  if (trace === null) return null;
  return (
    <Card title={title} aside={<CopyButton text={trace} label="Copy the trace" />}>
      <div class="code" {...FOCUSABLE}>
        <LongText text={trace} limit={40_000} />
      </div>
    </Card>
  );
}

function Config({ config }: Pick<ConnectorDetail, 'config'>) {
  if (config === null)
    return <p class="none">Connect's config topic cannot be read, or lacks this connector.</p>;
  const hidden = (
    <span class="absent" title="It is a secret">
      hidden
    </span>
  );
  const entries = Object.entries(config).sort(([left], [right]) => left.localeCompare(right));
  return <Facts of={Object.fromEntries(entries.map(([key, value]) => [key, value ?? hidden]))} />;
}

function Health({ failure, warning, deadLetterTopic, kind, sinks }: ConnectorDetail) {
  return (
    <>
      {failure !== null && <Notice tone="bad">This connector has stopped: {failure}</Notice>}
      {warning !== null && (
        <Notice>
          This connector is degraded: {warning.replace(/\.?$/, '.')}{' '}
          {deadLetterTopic !== null && <TopicLink topic={deadLetterTopic} />}
        </Notice>
      )}
      {kind !== 'sink' &&
        sinks.filter(isUnhealthy).map((sink) => (
          <Notice key={`${sink.statusTopic}:${sink.name}`} tone={sink.failure === null ? 'warning' : 'bad'}>
            Sink <SinkLink {...sink} />: {sink.failure ?? sink.warning}
          </Notice>
        ))}
    </>
  );
}

function Details({ detail }: { detail: ConnectorDetail }) {
  const { problems, sinks, tables, tasks, positions, group, config } = detail;
  const columns = [...TABLE_COLUMNS, sinksColumn(sinks.filter(isUnhealthy))];
  return (
    <Scroller label="Connector">
      <Health {...detail} />
      <Problems of={problems} />
      <Card title="Tables and topics">
        {tables.length === 0 ? (
          <p class="none">This connector has no topic yet that you may see.</p>
        ) : (
          <Table label="Tables" rows={tables} columns={columns} keyOf={(row) => row.topic} />
        )}
      </Card>
      <Trace title="Error of the connector" run={detail} />
      {tasks.map((task) => (
        <Trace key={task.id} title={`Error of task ${task.id}`} run={task} />
      ))}
      <div class="two even">
        <div class="stack">
          <Card title="Tasks" aside={group !== null && <GroupLink group={group} />}>
            <Table label="Tasks" rows={tasks} columns={TASK_COLUMNS} keyOf={(row) => `${row.id}`} />
          </Card>
          {detail.kind !== 'sink' && (
            <Card title="Position in the source">
              {positions.length === 0 && (
                <p class="none">None was found in an offsets topic that you may read.</p>
              )}
              <Facts
                of={Object.fromEntries(
                  positions.map(({ offset, partition }) => [
                    partition,
                    <InlineJson key={partition} text={offset} />,
                  ]),
                )}
              />
            </Card>
          )}
        </div>
        <Card title="Configuration">
          <Config config={config} />
        </Card>
      </div>
    </Scroller>
  );
}

const ACTIONS = { pause: 'Pause', resume: 'Resume', restart: 'Restart' } as const;

function Controls({ detail }: { detail: ConnectorDetail }) {
  const { name, worker, state, denial, editDenial } = detail;
  const run = async (action: keyof typeof ACTIONS): Promise<void> =>
    reportChange(
      `Connect will ${action} ${name}`,
      await call('connector/control', { connector: name, worker, action }),
    );
  return (
    <>
      {([['PAUSED', 'STOPPED'].includes(state) ? 'resume' : 'pause', 'restart'] as const).map((action) => (
        <ChangeButton key={action} denial={denial} onClick={() => followChange(run(action))}>
          {ACTIONS[action]}
        </ChangeButton>
      ))}
      <ChangeButton denial={editDenial} onClick={() => openDialog(<EditDialog detail={detail} />)}>
        Edit
      </ChangeButton>
      {detail.kind === 'source' && (
        <ChangeButton denial={editDenial} onClick={() => openDialog(<SnapshotDialog detail={detail} />)}>
          Snapshot again
        </ChangeButton>
      )}
      <ChangeButton
        kind="danger"
        denial={editDenial}
        onClick={() => openDialog(<DeleteDialog detail={detail} />)}
      >
        Delete
      </ChangeButton>
    </>
  );
}

export function Connector({ connector }: { connector: string }) {
  const statusTopic = parameter('in');
  const loaded = useCall('connector', { connector, ...(statusTopic && { statusTopic }) }, 3000);
  const { data } = loaded;
  return (
    <>
      <Header parent="Connectors" title={connector} actions={data && <Controls detail={data} />}>
        {data && <RunBadge {...data} />}
        {data?.kind && <Badge>{data.kind}</Badge>}
      </Header>
      <Await of={loaded}>{(detail) => <Details detail={detail} />}</Await>
    </>
  );
}
