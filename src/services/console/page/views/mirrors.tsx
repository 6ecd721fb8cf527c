import type { MirrorSummary } from '../../server/admin-api';
import { shownCommand } from '../../server/shown-commands';
import { integer } from '../core/format';
import { useCall } from '../core/use-call';
import { Badge, Command } from '../ui/controls';
import { Card, Facts, Header, Scroller, TopicLink } from '../ui/layout';
import { Await, Empty, Problems } from '../ui/states';
import { type Column, Table } from '../ui/table';

const COLUMNS: readonly Column<MirrorSummary['partitions'][number]>[] = [
  { title: 'Topic', cell: (row) => <TopicLink topic={row.topic} /> },
  { title: 'Partition', width: 80, isNumber: true, cell: (row) => row.partition },
  {
    title: 'State',
    width: 120,
    cell: (row) => <Badge tone={row.reason === null ? 'plain' : 'bad'}>{row.state}</Badge>,
  },
  { title: 'Lag', width: 110, isNumber: true, cell: (row) => integer(row.lag) },
  { title: 'Cause', cell: (row) => row.reason },
];

function Mirror({ name, state, settings, problems, partitions, partitionCount }: MirrorSummary) {
  return (
    <Card title={name} aside={<Badge>{state}</Badge>}>
      <Problems of={problems} />
      <Facts
        of={Object.fromEntries(Object.entries(settings).map(([key, value]) => [key, value ?? 'hidden']))}
      />
      <Table
        label={`Partitions of ${name}`}
        rows={partitions}
        columns={COLUMNS}
        keyOf={(row) => `${row.topic}:${row.partition}`}
      />
      {partitions.length < partitionCount && (
        <p class="none">
          These are the {partitions.length} of {integer(partitionCount)} partitions that are furthest behind.
        </p>
      )}
    </Card>
  );
}

export function Mirrors() {
  const loaded = useCall('mirrors', {}, 3000);
  return (
    <>
      <Header title="Mirrors" />
      <Await of={loaded}>
        {({ mirrors }) =>
          mirrors.length === 0 ? (
            <Empty icon="mirrors" title="No mirrors">
              <p>A mirror copies the topics and groups of another cluster, with their offsets.</p>
              <Command text={shownCommand('mirror', [], ['--help'])} />
            </Empty>
          ) : (
            <Scroller label="Mirrors">
              {mirrors.map((mirror) => (
                <Mirror key={mirror.name} {...mirror} />
              ))}
            </Scroller>
          )
        }
      </Await>
    </>
  );
}
