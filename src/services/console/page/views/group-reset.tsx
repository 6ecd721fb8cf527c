import { useState } from 'preact/hooks';
import type { GroupDetail, ResetResult } from '../../server/api';
import { call } from '../core/api';
import { dateTime, integer, NONE } from '../core/format';
import { useCall } from '../core/use-call';
import { Command, Segments, Select } from '../ui/controls';
import { FormDialog, reportChange } from '../ui/dialog';
import { Loading, Notice } from '../ui/states';
import { type Column, Table } from '../ui/table';

const OTHER_TOPICS_MAX = 1000;

const POSITIONS = [
  ['start', 'Start'],
  ['@-1d', '1 day ago'],
  ['@-1h', '1 hour ago'],
  ['end', 'End'],
] as const;

function effect({ from, to }: ResetResult['partitions'][number]): string {
  if (from === null) return 'first offset';
  if (from === to) return 'unchanged';
  return to < from ? `rereads ${integer(from - to)}` : `skips ${integer(to - from)}`;
}

const COLUMNS: readonly Column<ResetResult['partitions'][number]>[] = [
  { title: 'Topic', cell: (row) => row.topic },
  { title: 'Partition', width: 76, isNumber: true, cell: (row) => row.partition },
  { title: 'Now', width: 96, isNumber: true, cell: (row) => row.from ?? NONE },
  { title: 'New', width: 96, isNumber: true, cell: (row) => <b>{row.to}</b> },
  { title: 'Effect', width: 150, isNumber: true, cell: effect },
  { title: 'New lag', width: 100, isNumber: true, cell: (row) => integer(row.endOffset - row.to) },
];

export function ResetDialog({ detail: { group, partitions } }: { detail: GroupDetail }) {
  const [to, setTo] = useState('start');
  /** The empty string, `TOPIC` or `TOPIC:PARTITION`. */
  const [scope, setScope] = useState('');
  const [topic, partition] = scope.split(':');
  const request = {
    group,
    to: to.trim(),
    ...(topic ? { topic } : {}),
    ...(partition ? { partitions: [Number(partition)] } : {}),
  };
  const { data, error } = useCall(
    'group/reset',
    request.to === '' ? null : { ...request, execute: false },
    2000,
  );
  const others = useCall('topics', {}).data?.topics ?? [];
  const scopes = [...Map.groupBy(partitions, (row) => row.topic)].flatMap(([name, rows]) => [
    [name, name] as const,
    ...rows.map((row) => [`${name}:${row.partition}`, `${name}, partition ${row.partition}`] as const),
  ]);
  const own = new Set(partitions.map((row) => row.topic));
  for (const { topic: name, isInternal } of others.slice(0, OTHER_TOPICS_MAX))
    if (!isInternal && !own.has(name)) scopes.push([name, `${name} (not read yet)`]);
  const submit = async () =>
    reportChange(`Reset the offsets of ${group}`, await call('group/reset', { ...request, execute: true }));
  return (
    <FormDialog
      kind="wide"
      title={`Reset the offsets of ${group}`}
      action="Reset"
      isBlocked={data === null || data.obstacle !== null}
      submit={submit}
    >
      <div class="row">
        <Segments<string> label="Common positions" value={to} options={POSITIONS} onChange={setTo} />
        <input
          aria-label="Position"
          value={to}
          spellcheck={false}
          onInput={(event) => setTo(event.currentTarget.value)}
        />
        <Select
          label="Partitions"
          value={scope}
          options={[['', "The group's topics"], ...scopes]}
          onChange={setScope}
        />
      </div>
      <small>
        An offset (42), a distance from the start or the end (+10, -10), a shift (current+10, current-10), or
        a time (@-15m, @12:00, @2026-05-01 12:00).
        {typeof data?.timestampMs === 'number' && (
          <b> Moves to the first record from {dateTime(data.timestampMs)}.</b>
        )}
      </small>
      <div class="preview">
        {error !== null && <Notice tone="bad">{error.message}</Notice>}
        {data === null && error === null && request.to !== '' && <Loading />}
        {data?.obstacle && <Notice>{data.obstacle}</Notice>}
        {data?.warnings[0] && (
          <Notice>
            {data.warnings[0]}
            {data.warnings.length > 1 && `. The offset is outside ${data.warnings.length} partitions in all`}.
          </Notice>
        )}
        {data && (
          <div class="card">
            <Table
              label="Preview"
              rows={data.partitions}
              columns={COLUMNS}
              keyOf={(row) => `${row.topic}:${row.partition}`}
            />
          </div>
        )}
        {data && <Command text={data.command} />}
      </div>
    </FormDialog>
  );
}
