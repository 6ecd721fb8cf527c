/** The overview's list of the groups that lag most. */
import type { GroupSummary } from '../../server/api';
import { NONE } from '../core/format';
import { link } from '../core/router';
import { rateText } from '../core/trend';
import { useCall } from '../core/use-call';
import { Card, GroupLink } from '../ui/layout';
import { Await } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { behindText, GroupState, lagText } from './groups';

const TITLE = 'Groups that lag most';

const COLUMNS: readonly Column<GroupSummary>[] = [
  { title: 'Group', cell: (row) => <GroupLink group={row.group} /> },
  { title: 'State', width: 168, isOptional: true, cell: (row) => <GroupState state={row.state} /> },
  { title: 'Lag', width: 110, isNumber: true, cell: (row) => <b>{lagText(row)}</b> },
  {
    title: 'Behind',
    hint: 'The age of the oldest unread record',
    width: 128,
    isNumber: true,
    cell: behindText,
  },
  { title: 'Trend', width: 180, isNumber: true, cell: ({ trend = [] }) => rateText(trend) ?? NONE },
];

export function LaggingGroups() {
  const loaded = useCall('groups', { mostLagging: true }, 3000);
  return (
    <Card title={TITLE} aside={<a href={link(['groups'])}>All groups</a>}>
      <Await of={loaded}>
        {({ groups, isIncomplete }) => (
          <>
            {groups.length > 0 && (
              <Table label={TITLE} rows={groups} columns={COLUMNS} keyOf={(row) => `:${row.group}`} />
            )}
            {isIncomplete ? (
              <p class="none">
                The lag of some groups is unknown, because a coordinator or a partition is unavailable.
              </p>
            ) : (
              groups.length === 0 && <p class="none">No group with committed offsets has lag.</p>
            )}
          </>
        )}
      </Await>
    </Card>
  );
}
