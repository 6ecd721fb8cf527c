import { lagRange } from '../../../../text/lag-range';
import type { Calls, GroupSummary } from '../../server/api';
import { duration, integer, NONE } from '../core/format';
import { link } from '../core/router';
import { commandFor } from '../core/session';
import { useCall } from '../core/use-call';
import { Badge, Command, FilterBox } from '../ui/controls';
import { Header } from '../ui/layout';
import { List } from '../ui/list';
import { Await, Empty, Notice } from '../ui/states';
import { type Column, numberColumn } from '../ui/table';

export function GroupState({ state }: { state: string }) {
  return (
    <Badge tone={state === 'Stable' ? 'good' : state === 'Empty' || state === 'Dead' ? 'plain' : 'warning'}>
      {state}
    </Badge>
  );
}

export const lagText = ({
  isLagEstimate,
  lag,
  uncommitted = 0,
}: Pick<GroupSummary, 'lag' | 'uncommitted'> & { isLagEstimate?: boolean }): string =>
  `${isLagEstimate && lag !== null ? '≈ ' : ''}${lagRange(lag, uncommitted, integer) ?? NONE}`;

export const behindText = ({ lagMs, isLagMsPartial }: GroupSummary): string =>
  `${lagMs && isLagMsPartial ? '≥ ' : ''}${duration(lagMs)}`;

const COLUMNS: readonly Column<GroupSummary>[] = [
  { title: 'Group', sortBy: (row) => row.group, cell: (row) => <b>{row.group || '""'}</b> },
  { title: 'State', width: 168, sortBy: (row) => row.state, cell: (row) => <GroupState state={row.state} /> },
  { title: 'Type', width: 100, isOptional: true, sortBy: (row) => row.type, cell: (row) => row.type },
  { title: 'Topics', isOptional: true, cell: (row) => row.topics.slice(0, 20).join(', ') },
  numberColumn('Members', 96, (row) => row.members),
  numberColumn('Lag', 140, (row) => row.lag, {
    hint: 'A range if a partition has no committed offset, because only the consumer knows where it has begun',
    cell: (row) => (row.lag ? <b>{lagText(row)}</b> : lagText(row)),
  }),
  numberColumn('Behind', 128, (row) => row.lagMs, {
    hint: 'The age of the oldest unread record',
    cell: behindText,
  }),
];

function GroupList({ groups, isIncomplete, missingBrokers }: Calls['groups']['response']) {
  if (groups.length === 0 && (isIncomplete || missingBrokers.length > 0)) {
    return (
      <Empty icon="warning" title="The groups are unknown">
        <p>Not all of their coordinators are available.</p>
      </Empty>
    );
  }
  return (
    <List
      noun="Group"
      all={groups}
      columns={COLUMNS}
      textOf={(row) => [row.group, row.type, row.state, ...row.topics].join(' ')}
      keyOf={(row) => `:${row.group}`}
      hrefOf={(row) => link(['groups', row.group])}
      empty={
        <Empty icon="groups" title="No groups yet">
          <p>Classic, consumer, share and streams groups appear here when a member joins.</p>
          <Command text={commandFor('consume', ['TOPIC'], ['-g', 'my-group'])} />
        </Empty>
      }
    />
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
      {loaded.data?.isIncomplete && (
        <Notice>Groups may be missing, because a coordinator is unavailable.</Notice>
      )}
      <Await of={loaded}>{(data) => <GroupList {...data} />}</Await>
    </>
  );
}
