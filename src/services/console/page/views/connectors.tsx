import type { ConnectorHealth, ConnectorSummary } from '../../server/cdc-api';
import { counted, NONE } from '../core/format';
import { link } from '../core/router';
import { isRestricted } from '../core/session';
import { useCall } from '../core/use-call';
import { Badge, ChangeButton, FilterBox, type Tone } from '../ui/controls';
import { openDialog } from '../ui/dialog';
import { Header } from '../ui/layout';
import { List } from '../ui/list';
import { Await, Empty, Problems } from '../ui/states';
import { type Column, numberColumn } from '../ui/table';
import { CreateDialog } from './connector-dialogs';

const TONES: Readonly<Record<string, Tone>> = { RUNNING: 'good', FAILED: 'bad', LOST: 'bad' };

/** Connect reports a connector as RUNNING even if all its tasks have failed. */
export function RunBadge({
  state,
  failure = null,
  warning = null,
}: { state: string } & Partial<ConnectorHealth>) {
  if (state === 'RUNNING' && failure !== null) return <Badge tone="bad">TASK FAILED</Badge>;
  if (state === 'RUNNING' && warning !== null) return <Badge tone="warning">DEGRADED</Badge>;
  return <Badge tone={TONES[state] ?? 'warning'}>{state}</Badge>;
}

const COLUMNS: readonly Column<ConnectorSummary>[] = [
  {
    title: 'Connector',
    width: 220,
    isShrinkable: true,
    sortBy: (row) => row.name,
    cell: (row) => <b>{row.name}</b>,
  },
  { title: 'State', width: 120, sortBy: (row) => row.state, cell: (row) => <RunBadge {...row} /> },
  { title: 'Type', width: 76, sortBy: (row) => row.kind ?? '', cell: (row) => row.kind ?? NONE },
  { title: 'Class', width: 200, isOptional: true, cell: (row) => row.className?.split('.').at(-1) ?? NONE },
  numberColumn('Tasks running', 120, (row) => row.runningTasks, {
    cell: (row) => `${row.runningTasks} of ${row.tasks}`,
  }),
  numberColumn('Topics', 76, (row) => row.topics, { isOptional: true }),
  { title: 'Cause', cell: (row) => row.failure ?? row.warning },
];

const NO_CONNECTORS = (
  <Empty icon="connectors" title="No connectors yet">
    <p>
      The connectors of a distributed Kafka Connect appear here once it uses this broker. The console reads
      them from Connect's own topics, so it needs no setting.
    </p>
  </Empty>
);

export function Connectors() {
  const loaded = useCall('connectors', {}, 3000);
  const create = (
    <ChangeButton
      kind="primary"
      icon="plus"
      denial={loaded.data?.creationDenial}
      onClick={() => openDialog(<CreateDialog />)}
    >
      Create connector
    </ChangeButton>
  );
  return (
    <>
      <Header title="Connectors" actions={create} />
      <div class="toolbar">
        <FilterBox label="Filter by name, class or state" />
      </div>
      <Await of={loaded}>
        {({ connectors, problems, workers }) => (
          <>
            <Problems of={problems} />
            <List
              noun="Connector"
              all={connectors}
              columns={COLUMNS}
              textOf={(row) =>
                `${row.name} ${row.className} ${row.kind} ${row.state} ${row.failure ?? ''} ${row.warning === null ? '' : `DEGRADED ${row.warning}`}`
              }
              keyOf={(row) => `${row.statusTopic}:${row.name}`}
              hrefOf={(row) => link(['connectors', row.name], { in: row.statusTopic })}
              empty={
                problems.length > 0 ? (
                  <Empty icon="warning" title="The connectors are unknown" />
                ) : (
                  NO_CONNECTORS
                )
              }
              totals={() => [
                `${counted(workers.length, 'worker')}${isRestricted.value ? ' that you may see' : ''}`,
                ...workers.slice(0, 10).map(({ group, id }) => `${id || 'joining'} in ${group}`),
              ]}
            />
          </>
        )}
      </Await>
    </>
  );
}
