import type { Client } from '../../server/api';
import { bytes, counted, integer, NONE, sum } from '../core/format';
import { linkHere, parameter } from '../core/router';
import { useCall } from '../core/use-call';
import { Badge, FilterBox } from '../ui/controls';
import { Ago, Facts, Header, Panel, TopicLink } from '../ui/layout';
import { List } from '../ui/list';
import { Await, Empty } from '../ui/states';
import { type Column, numberColumn, Table } from '../ui/table';
import { Events } from '../ui/timeline';

const FAILS = 'fails on Kafka 4';

const keyOf = ({ clientId, principal, address }: Client): string => `${clientId},${principal},${address}`;
const nameOf = ({ clientId }: Client): string => clientId || '(no client id)';
const errorsOf = (client: Client): number => sum(client.requests, ({ errors }) => errors);
const requestsOf = (client: Client): number => sum(client.requests, ({ count }) => count);
const topicsOf = (traffic: Client['writes']): string => traffic.map(({ topic }) => topic).join(', ');

const COLUMNS: readonly Column<Client>[] = [
  {
    title: 'Client',
    sortBy: (row) => row.clientId,
    cell: (row) => (
      <>
        <b>{nameOf(row)}</b> {row.connections === 0 && <Badge>disconnected</Badge>}{' '}
        {row.removedVersions && <Badge tone="warning">{FAILS}</Badge>}
      </>
    ),
  },
  {
    title: 'Library',
    width: 170,
    isOptional: true,
    sortBy: (row) => row.software ?? '',
    cell: (row) => row.software ?? NONE,
  },
  {
    title: 'Principal',
    width: 150,
    isOptional: true,
    sortBy: (row) => row.principal,
    cell: (row) => row.principal,
  },
  {
    title: 'Address',
    width: 120,
    isOptional: true,
    sortBy: (row) => row.address,
    cell: (row) => row.address,
  },
  { title: 'Writes', width: 160, isOptional: true, cell: (row) => topicsOf(row.writes) },
  { title: 'Reads', width: 160, isOptional: true, cell: (row) => topicsOf(row.reads) },
  numberColumn('Requests', 92, requestsOf),
  numberColumn('Errors', 76, errorsOf, {
    cell: (row) => (errorsOf(row) === 0 ? 0 : <Badge tone="warning">{integer(errorsOf(row))}</Badge>),
  }),
  numberColumn('Last seen', 104, (row) => row.lastSeenMs, {
    isOptional: true,
    cell: (row) => <Ago atMs={row.lastSeenMs} />,
  }),
];

const REQUEST_COLUMNS: readonly Column<Client['requests'][number]>[] = [
  { title: 'API', width: 132, cell: (row) => row.api },
  { title: 'Count', width: 64, isNumber: true, cell: (row) => integer(row.count) },
  { title: 'Errors', width: 60, isNumber: true, cell: (row) => integer(row.errors) },
  { title: 'Last error', cell: (row) => <code title={row.lastError ?? undefined}>{row.lastError}</code> },
];

function Traffic({ title, rows }: { title: string; rows: Client['writes'] }) {
  if (rows.length === 0) return null;
  const columns: Column<Client['writes'][number]>[] = [
    { title, cell: (row) => <TopicLink topic={row.topic} /> },
    { title: 'Bytes', width: 90, isNumber: true, cell: (row) => bytes(row.bytes) },
    { title: 'Last', width: 104, isNumber: true, cell: (row) => <Ago atMs={row.lastAtMs} /> },
  ];
  return (
    <div class="card">
      <Table label={title} rows={rows} columns={columns} keyOf={(row) => row.topic} />
    </div>
  );
}

function ClientPanel({ client }: { client: Client }) {
  const { clientId, software, principal, address, connections, brokers, advertised, requests } = client;
  return (
    <Panel label="Client" parameter="client" title={nameOf(client)}>
      <Facts
        of={{
          Library: software ?? 'not reported',
          ...(client.removedVersions && { 'Removed in Kafka 4': client.removedVersions.join(', ') }),
          Principal: principal,
          Address: address,
          Connections: connections === 0 ? 'none' : `${connections} to broker ${brokers.join(', ')}`,
          'Told to use': advertised.join(', '),
          'First seen': <Ago atMs={client.firstSeenMs} />,
          'Last seen': <Ago atMs={client.lastSeenMs} />,
        }}
      />
      <Traffic title="Writes to" rows={client.writes} />
      <Traffic title="Reads from" rows={client.reads} />
      <div class="card">
        <Table
          label="Requests"
          rows={requests.toSorted((a, b) => b.count - a.count)}
          columns={REQUEST_COLUMNS}
          keyOf={(row) => row.api}
        />
      </div>
      <section aria-label="Events">
        <header>
          <h3>Rejected records and other events</h3>
        </header>
        <Events filter={{ clientId, limit: 50 }} empty="None." />
      </section>
    </Panel>
  );
}

function ClientList({ clients }: { clients: readonly Client[] }) {
  const selected = clients.find((row) => keyOf(row) === parameter('client'));
  return (
    <List
      noun="Client"
      all={clients}
      columns={COLUMNS}
      textOf={(row) =>
        `${keyOf(row)} ${row.software ?? ''} ${topicsOf(row.writes)} ${topicsOf(row.reads)} ${row.removedVersions ? FAILS : ''}`
      }
      keyOf={keyOf}
      hrefOf={(row) => linkHere({ client: keyOf(row) })}
      selected={selected ? keyOf(selected) : ''}
      empty={
        <Empty icon="clients" title="No client has connected">
          <p>Each producer and consumer appears here with its library, its requests and its errors.</p>
        </Empty>
      }
      totals={(rows) => [
        counted(
          sum(rows, (row) => row.connections),
          'connection',
        ),
      ]}
    >
      {selected && <ClientPanel client={selected} />}
    </List>
  );
}

export function Clients() {
  const loaded = useCall('clients', {}, 3000);
  return (
    <>
      <Header title="Clients" />
      <div class="toolbar">
        <FilterBox label="Filter by client id, library, principal, address or topic" />
      </div>
      <Await of={loaded}>{({ clients }) => <ClientList clients={clients} />}</Await>
    </>
  );
}
