import type { GroupDetail, GroupPartition } from '../../server/api';
import { call } from '../core/api';
import { duration, integer, NONE, ranges, sum } from '../core/format';
import { go, link } from '../core/router';
import { rateText } from '../core/trend';
import { useCall } from '../core/use-call';
import { addressOf } from '../records/feed';
import { Bar, Chart } from '../ui/chart';
import { Badge, ChangeButton } from '../ui/controls';
import { Confirm, openDialog, reportChange } from '../ui/dialog';
import { Card, ClientLink, Facts, Header, Scroller, TopicLink } from '../ui/layout';
import { Await } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { shortIds, Timeline } from '../ui/timeline';
import { ResetDialog } from './group-reset';
import { GroupState, lagText } from './groups';

type Member = GroupDetail['members'][number];

const assignment = (topics: Member['assigned']): string =>
  topics.map(({ topic, partitions }) => `${topic} ${ranges(partitions)}`).join('; ') || 'nothing';

const nameOf = ({ instanceId, memberId }: Member): string =>
  instanceId === null ? shortIds(memberId) : `${instanceId} (static)`;

const MEMBER_COLUMNS: readonly Column<Member>[] = [
  { title: 'Member', width: 190, cell: (row) => <span title={row.memberId}>{nameOf(row)}</span> },
  { title: 'Client', width: 140, cell: (row) => <ClientLink clientId={row.clientId} /> },
  {
    title: 'Assigned',
    cell: ({ assigned, target }) =>
      `${assignment(assigned)}${target === null ? '' : ` → ${assignment(target)}`}`,
  },
  { title: 'Host', width: 120, cell: (row) => row.host },
];

/** The committed offset, as a link to the first unread record. */
function Position({ row: { topic, partition, offset, nextOffset } }: { row: GroupPartition }) {
  if (nextOffset === null) return <>{offset ?? NONE}</>;
  const record = addressOf({ topic, partition, offset: nextOffset });
  return (
    <a
      href={link(['topics', topic], { partition, at: nextOffset, order: 'oldest', record })}
      title="Show the first unread record"
    >
      {offset ?? 'none'}
    </a>
  );
}

function Partitions({ detail: { partitions, members } }: { detail: GroupDetail }) {
  const largest = partitions.reduce((max, { lag }) => Math.max(max, lag ?? 0), 1);
  const areDistinct = new Set(members.map(({ clientId }) => clientId)).size === members.length;
  const clients = new Map(
    members.map((member) => [member.memberId, areDistinct ? member.clientId : nameOf(member)]),
  );
  const offsetWidth =
    24 + 8 * partitions.reduce((max, { endOffset }) => Math.max(max, `${endOffset}`.length), 5);
  const columns: Column<GroupPartition>[] = [
    { title: 'Topic', cell: (row) => <TopicLink topic={row.topic} /> },
    { title: 'Partition', width: 76, isNumber: true, cell: (row) => row.partition },
    {
      title: 'Committed',
      hint: 'Links to the first unread record',
      width: Math.max(88, offsetWidth),
      isNumber: true,
      cell: (row) => <Position row={row} />,
    },
    { title: 'End', width: offsetWidth, isNumber: true, cell: (row) => row.endOffset ?? NONE },
    {
      title: 'Lag',
      width: 96 + 8 * partitions.reduce((max, row) => Math.max(max, lagText(row).length), 4),
      isNumber: true,
      cell: (row) => (
        <>
          {lagText(row)} <Bar share={(row.lag ?? 0) / largest} />
        </>
      ),
    },
    {
      title: 'Behind',
      hint: 'The age of the first unread record',
      width: 104,
      isNumber: true,
      cell: (row) => duration(row.lagMs),
    },
    {
      title: 'Read by',
      width: Math.min(320, 40 + 7 * Math.max(8, ...[...clients.values()].map(({ length }) => length))),
      isShrinkable: true,
      cell: (row) => row.memberIds.map((id) => clients.get(id) ?? id).join(', ') || NONE,
    },
  ];
  const notes = partitions.filter(({ note }) => note !== null);
  if (partitions.length === 0) return <p class="none">The group has no offsets and no assignment.</p>;
  return (
    <>
      <Table
        label="Partitions"
        rows={partitions}
        columns={columns}
        keyOf={(row) => `${row.topic}:${row.partition}`}
      />
      {notes.length > 0 && (
        <ul class="notes">
          {[...Map.groupBy(notes, ({ topic, note }) => `${topic} ${note}`)]
            .slice(0, 20)
            .map(([key, rows]) => (
              <li key={key}>
                <b>
                  {rows[0]!.topic} {ranges(rows.map(({ partition }) => partition))}
                </b>{' '}
                {rows[0]!.note}
              </li>
            ))}
        </ul>
      )}
    </>
  );
}

function Details({ detail }: { detail: GroupDetail }) {
  const { group, members, lag, lagMs, isLagPartial, trend, timeline, assignor, epoch, coordinator, type } =
    detail;
  const atLeast = isLagPartial ? '≥ ' : '';
  const uncommitted = sum(detail.partitions, (row) => row.uncommitted ?? 0);
  const single = lag === null ? [] : [{ atMs: 0, value: lag }];
  return (
    <Scroller label="Group" kind="page two">
      <div class="stack">
        <div class="card summary">
          <Chart
            title="Lag"
            points={trend.length < 2 ? single : trend.map(({ atMs, lag: value }) => ({ atMs, value }))}
            format={(value) => `${atLeast}${integer(value)}`}
            current={uncommitted > 0 ? lagText({ lag, uncommitted }) : undefined}
            placeholder={
              lag !== null
                ? undefined
                : uncommitted > 0
                  ? 'Without a commit, only the consumer knows where it has begun.'
                  : 'Unknown: nothing is committed, or a partition has no leader.'
            }
          />
          <Facts
            of={{
              Behind: lag === 0 ? 'up to date' : lagMs === null ? 'unknown' : `${atLeast}${duration(lagMs)}`,
              Trend: rateText(trend),
              Members: integer(members.length),
              [type === 'classic' ? 'Generation' : 'Epoch']: epoch,
              Assignor: assignor || NONE,
              Coordinator: `broker ${coordinator}`,
            }}
          />
        </div>
        <Card title="Partitions">
          <Partitions detail={detail} />
        </Card>
        <Card title="Members">
          {members.length === 0 ? (
            <p class="none">No member is connected.</p>
          ) : (
            <Table label="Members" rows={members} columns={MEMBER_COLUMNS} keyOf={(row) => row.memberId} />
          )}
        </Card>
      </div>
      <Card title="Rebalances and their causes">
        <Timeline
          events={timeline}
          about={{ group }}
          empty="Nothing has happened since the broker started."
        />
      </Card>
    </Scroller>
  );
}

export function Group({ group }: { group: string }) {
  const loaded = useCall('group', { group }, 2000);
  const { data } = loaded;
  const remove = async (): Promise<void> => {
    const change = await call('group/delete', { group });
    go(link(['groups']));
    reportChange(`Deleted the group ${group}`, change);
  };
  const confirm = (
    <Confirm title={`Delete ${group}`} action="Delete group" run={remove}>
      Its committed offsets are deleted for good. A consumer that joins later starts at its auto.offset.reset.
    </Confirm>
  );
  const actions = data && (
    <>
      <ChangeButton kind="danger" denial={data.denials.delete} onClick={() => openDialog(confirm)}>
        Delete
      </ChangeButton>
      <ChangeButton
        kind="primary"
        denial={data.denials.reset}
        onClick={() => openDialog(<ResetDialog detail={data} />)}
      >
        Reset offsets
      </ChangeButton>
    </>
  );
  return (
    <>
      <Header parent="Groups" title={group || '""'} actions={actions}>
        {data && <GroupState state={data.state} />}
        {data && <Badge>{data.type}</Badge>}
      </Header>
      <Await of={loaded}>{(detail) => <Details detail={detail} />}</Await>
    </>
  );
}
