import { useMemo } from 'preact/hooks';
import type { GroupSummary } from '../../console/api';
import { counted, integer } from '../core/format';
import { link, parameter } from '../core/router';
import { useCall } from '../core/use-call';
import { Badge, Command, FilterBox, filtered } from '../ui/controls';
import { Header } from '../ui/layout';
import { Await, Empty } from '../ui/states';
import { type Column, Table } from '../ui/table';

export function GroupState({ state }: { state: string }) {
  return (
    <Badge tone={state === 'Stable' ? 'good' : state === 'Empty' || state === 'Dead' ? 'plain' : 'warning'}>
      {state}
    </Badge>
  );
}

const COLUMNS: readonly Column<GroupSummary>[] = [
  { title: 'Group', sortBy: (row) => row.group, cell: (row) => <b>{row.group || '""'}</b> },
  { title: 'State', width: 168, sortBy: (row) => row.state, cell: (row) => <GroupState state={row.state} /> },
  { title: 'Type', width: 100, sortBy: (row) => row.type, cell: (row) => row.type },
  { title: 'Topics', isOptional: true, cell: (row) => row.topics.slice(0, 20).join(', ') },
  {
    title: 'Members',
    width: 96,
    isNumber: true,
    sortBy: (row) => row.members,
    cell: (row) => integer(row.members),
  },
  {
    title: 'Lag',
    width: 120,
    isNumber: true,
    sortBy: (row) => row.lag ?? -1,
    cell: ({ lag }) => (lag ? <b>{integer(lag)}</b> : integer(lag)),
  },
];

function List({ groups }: { groups: readonly GroupSummary[] }) {
  const query = parameter('q');
  const rows = useMemo(
    () => filtered(groups, query, (row) => [row.group, row.type, row.state, ...row.topics].join(' ')),
    [groups, query],
  );
  return (
    <>
      <Table
        label="Groups"
        rows={rows}
        columns={COLUMNS}
        sort="Group"
        keyOf={(row) => `:${row.group}`}
        hrefOf={(row) => link(['groups', row.group])}
      >
        {groups.length > 0 && rows.length === 0 && <Empty icon="search" title="No group matches" />}
        {groups.length === 0 && (
          <Empty icon="groups" title="No groups yet">
            <p>Classic, consumer, share and streams groups appear here when a member joins.</p>
            <Command text="pyralog consume TOPIC -g my-group" />
          </Empty>
        )}
      </Table>
      <footer class="status">{counted(rows.length, 'group')}</footer>
    </>
  );
}

export function Groups() {
  const loaded = useCall('groups', {}, 3000);
  return (
    <>
      <Header title="Groups" />
      <div class="toolbar">
        <FilterBox label="Filter by name, topic, type or state" />
      </div>
      <Await of={loaded}>{({ groups }) => <List groups={groups} />}</Await>
    </>
  );
}
