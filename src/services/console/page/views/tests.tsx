/** The test controls: time, faults, snapshots and recordings. */

import { useState } from 'preact/hooks';
import type { TestState } from '../../server/api';
import { shownCommand, type Verb } from '../../server/shown-commands';
import { call } from '../core/api';
import { counted, dateTime, duration, integer } from '../core/format';
import { link } from '../core/router';
import { saveFile } from '../core/save';
import { nowMs, session } from '../core/session';
import { useCall } from '../core/use-call';
import { Badge, ChangeButton, Command, Select } from '../ui/controls';
import {
  Confirm,
  Field,
  type Fields,
  FormDialog,
  followChange,
  openDialog,
  reportChange,
} from '../ui/dialog';
import { Card, Header, Scroller } from '../ui/layout';
import { Await, Empty, Notice } from '../ui/states';
import { type Column, Table } from '../ui/table';

type Args = Record<string, unknown>;

async function run(message: string, command: Verb<'test'>, args: Args = {}): Promise<void> {
  const response = await call('test', { command, args });
  const warnings = (response.result.warnings ?? []) as string[];
  reportChange([message, ...warnings].join('. '), response);
}

const onClick =
  (message: string, command: Verb<'test'>, args: Args = {}) =>
  () =>
    followChange(run(message, command, args));

/** Shown on every screen while the broker does not behave normally. */
export function TestBanner() {
  const tests = session.value?.testEffects;
  if (!tests) return null;
  const faults = tests.activeFaults;
  const parts = [
    tests.isFrozen && 'the clock is frozen',
    Math.abs(tests.movedMs) >= 1000 &&
      `the clock is ${duration(Math.abs(tests.movedMs))} ${tests.movedMs > 0 ? 'ahead' : 'behind'}`,
    ...tests.failedNodes.map((node) => `the disk of broker ${node} has failed, so it needs a restart`),
    tests.isRecording && 'requests are being recorded',
    faults > 0 && `${counted(faults, 'fault')} ${faults === 1 ? 'is' : 'are'} active`,
  ].filter(Boolean);
  if (parts.length === 0) return null;
  return (
    <Notice>
      Test controls: {parts.join(', ')}. {session.value?.tests && <a href={link(['tests'])}>Manage</a>}
    </Notice>
  );
}

/** Each kind of fault: its label, its fixed fields, and the field that the user fills in with its example. */
const FAULTS: Readonly<Record<string, { label: string; fixed?: Args; input?: readonly [string, string] }>> = {
  error: { label: 'Respond with an error', input: ['error', 'NOT_LEADER_OR_FOLLOWER'] },
  delay: { label: 'Delay requests', input: ['delay', '2s'] },
  throttle: { label: 'Throttle the client', input: ['throttle', '500ms'] },
  close: { label: 'Close the connection', fixed: { close: true } },
  silence: { label: 'Never respond', fixed: { silence: true } },
  loseAnswer: { label: 'Handle the request, but lose the response', fixed: { loseAnswer: true } },
  full: { label: 'Full disk', fixed: { disk: 'full' } },
  failing: { label: 'Failing disk', fixed: { disk: 'failing' } },
  slow: { label: 'Slow disk', fixed: { disk: 'slow' }, input: ['delay', '50ms'] },
};

function FaultDialog() {
  const [kind, setKind] = useState('error');
  const { fixed, input } = FAULTS[kind]!;
  const submit = (typed: Fields): Promise<void> => {
    const field: Fields = (name) => typed(name).trim();
    const args: Args = { ...fixed };
    for (const name of ['error', 'delay', 'throttle', 'topic', 'group', 'clientId'])
      if (field(name)) args[name] = field(name);
    for (const name of ['node', 'times']) if (field(name)) args[name] = Number(field(name));
    if (field('api'))
      args.api = field('api')
        .split(/[\s,]+/)
        .filter(Boolean);
    return run('Injected a fault', 'fault', args);
  };
  return (
    <FormDialog title="Inject a fault" action="Inject" submit={submit}>
      <Select
        label="Fault"
        value={kind}
        options={Object.entries(FAULTS).map(([name, { label }]) => [name, label])}
        onChange={setKind}
      />
      {input && (
        <Field
          key={kind}
          isRequired
          label={input[0] === 'error' ? 'Error' : 'Duration'}
          name={input[0]}
          initial={input[1]}
        />
      )}
      <div class="columns">
        {fixed?.disk === undefined && (
          <>
            <Field label="APIs" name="api" placeholder="all, or Produce, Fetch" />
            <Field label="Topic" name="topic" placeholder="any" />
            <Field label="Group" name="group" placeholder="any" />
            <Field label="Client id" name="clientId" placeholder="any" />
          </>
        )}
        <Field label="Broker" name="node" min={0} placeholder="all" />
        {kind !== 'full' && <Field label="Times" name="times" min={1} placeholder="until removed" />}
      </div>
    </FormDialog>
  );
}

const FAULT_COLUMNS: readonly Column<TestState['faults'][number]>[] = [
  { title: 'Id', width: 56, cell: (row) => row.id },
  {
    title: 'Rule',
    cell: ({ rule }) =>
      Object.entries(rule)
        .map(([name, value]) => (value === true ? name : `${name}=${value}`))
        .join(' '),
  },
  {
    title: 'State',
    width: 84,
    cell: ({ isOver }) => <Badge tone={isOver ? 'plain' : 'warning'}>{isOver ? 'expired' : 'active'}</Badge>,
  },
  { title: 'Matched', width: 84, isNumber: true, cell: (row) => integer(row.seen) },
  { title: 'Hit', width: 64, isNumber: true, cell: (row) => integer(row.hits) },
  {
    title: 'Change',
    width: 100,
    isNumber: true,
    cell: ({ id }) => (
      <ChangeButton
        kind="quiet"
        label={`Remove fault ${id}`}
        onClick={onClick(`Removed fault ${id}`, 'remove-fault', { id })}
      >
        Remove
      </ChangeButton>
    ),
  },
];

const ADVANCE_RISK =
  'Records beyond their retention, and the offsets of groups that have stopped, may be deleted for good.';

function Time({ tests: { isFrozen, movedMs } }: { tests: TestState }) {
  const advance = (by: string) => run(`Advanced the clock by ${by}`, 'advance', { duration: by });
  const confirm = (by: string) => (
    <Confirm title={`Advance the clock by ${by}`} action="Advance" run={() => advance(by)}>
      {ADVANCE_RISK}
    </Confirm>
  );
  const dialog = (
    <FormDialog
      isDangerous
      title="Advance the clock"
      action="Advance"
      submit={(field) => advance(field('duration'))}
    >
      <p>{ADVANCE_RISK}</p>
      <Field isRequired label="Duration" name="duration" placeholder="90s, 2h, 30d" />
    </FormDialog>
  );
  return (
    <Card title="Time">
      <div class="form">
        <p class="clock">
          {dateTime(nowMs.value)} {isFrozen && <Badge tone="warning">frozen</Badge>}
        </p>
        <div class="row">
          {['1m', '1h', '1d', '7d'].map((by) => (
            <ChangeButton key={by} onClick={() => openDialog(confirm(by))}>
              +{by}
            </ChangeButton>
          ))}
          <ChangeButton onClick={() => openDialog(dialog)}>Advance…</ChangeButton>
          <ChangeButton
            onClick={
              isFrozen ? onClick('The clock runs again', 'resume') : onClick('Froze the clock', 'freeze')
            }
          >
            {isFrozen ? 'Resume' : 'Freeze'}
          </ChangeButton>
          {(isFrozen || movedMs !== 0) && (
            <ChangeButton onClick={onClick('The clock shows real time again', 'reset-clock')}>
              Return to real time
            </ChangeButton>
          )}
        </div>
        <p class="muted">
          Advancing runs everything that becomes due: retention, compaction, session and transaction timeouts.
        </p>
      </div>
    </Card>
  );
}

function FailedNode({ node }: { node: number }) {
  return (
    <Notice tone="bad">
      The disk of broker {node} has failed. Remove the fault and restart the broker, which keeps its data.{' '}
      <ChangeButton onClick={onClick(`Restarted broker ${node}`, 'start-node', { node })}>
        Restart broker {node}
      </ChangeButton>
    </Notice>
  );
}

function Snapshots() {
  const loaded = useCall('test', { command: 'snapshots', args: {} }, 5000);
  const names = loaded.data?.result.snapshots as string[] | undefined;
  const save = (
    <FormDialog
      title="Save a snapshot"
      action="Save"
      risk={(field) =>
        names?.includes(field('name')) === false
          ? null
          : `This replaces ${names ? 'the' : 'any'} snapshot ${field('name')}.`
      }
      submit={(field) => run(`Saved ${field('name')}`, 'snapshot', { name: field('name') })}
    >
      <Field isRequired label="Name" name="name" />
    </FormDialog>
  );
  const restore = (name: string) => (
    <Confirm
      title={`Restore ${name}`}
      action="Restore"
      run={() => run(`Restored ${name}`, 'restore', { name })}
    >
      Everything that was written since the snapshot is lost. To clients it looks like a restart.
    </Confirm>
  );
  const columns: Column<string>[] = [
    { title: 'Name', cell: (name) => name },
    {
      title: 'Change',
      width: 100,
      isNumber: true,
      cell: (name) => (
        <ChangeButton kind="quiet" label={`Restore ${name}`} onClick={() => openDialog(restore(name))}>
          Restore
        </ChangeButton>
      ),
    },
  ];
  return (
    <Card
      title="Snapshots"
      aside={<ChangeButton onClick={() => openDialog(save)}>Save snapshot</ChangeButton>}
    >
      <Await of={loaded}>
        {({ result }) => {
          const rows = result.snapshots as string[];
          if (rows.length === 0)
            return <p class="none">A snapshot saves all data, so that each test can start from it.</p>;
          return <Table label="Snapshots" rows={rows} columns={columns} keyOf={(name) => name} />;
        }}
      </Await>
    </Card>
  );
}

const RECORDING_FILE = 'recording.jsonl';
const RECORDING_DOUBT = 'The recording may have been stopped, and is then lost.';

async function saveRecording(): Promise<void> {
  const response = await call('test', { command: 'recorded', args: {} });
  const lines = response.result.recording as unknown[];
  saveFile(
    RECORDING_FILE,
    lines.map((line) => `${JSON.stringify(line)}\n`),
  );
  reportChange(`Saved ${counted(lines.length, 'line')}`, {
    command: `${response.command} > ${RECORDING_FILE}`,
  });
}

export function Tests() {
  const tests = session.value?.tests;
  const reset = (
    <Confirm title="Reset the broker" action="Delete all data" run={() => run('Reset the broker', 'reset')}>
      All data except the seeds is deleted for good, all faults are removed, and the clock returns to real
      time.
    </Confirm>
  );
  if (!tests && session.value?.testEffects) {
    return (
      <>
        <Header title="Tests" />
        <Empty icon="lock" title="You may not use the test controls">
          <p>
            They need Alter on the cluster and a broker without admin.token. Other machines, and a container's
            published port, also need this flag:
          </p>
          <Command text={shownCommand('start', [], ['--test-controls', 'all'])} />
        </Empty>
      </>
    );
  }
  if (!tests) {
    return (
      <>
        <Header title="Tests" />
        <Empty icon="tests" title="Test controls are off">
          <p>
            They move the clock, inject faults and restore snapshots. By default they accept only localhost.
          </p>
          <Command text={shownCommand('start', [], ['--test-controls'])} />
        </Empty>
      </>
    );
  }
  return (
    <>
      <Header
        title="Tests"
        actions={
          <ChangeButton kind="danger" onClick={() => openDialog(reset)}>
            Reset broker
          </ChangeButton>
        }
      />
      <Scroller label="Test controls">
        <Time tests={tests} />
        <Card
          title="Faults"
          aside={
            <ChangeButton icon="plus" onClick={() => openDialog(<FaultDialog />)}>
              Inject fault
            </ChangeButton>
          }
        >
          {tests.failedNodes.map((node) => (
            <FailedNode key={node} node={node} />
          ))}
          {tests.faults.length === 0 ? (
            <p class="none">No faults. Inject errors, delays, lost responses or a full disk.</p>
          ) : (
            <Table label="Faults" rows={tests.faults} columns={FAULT_COLUMNS} keyOf={(row) => `${row.id}`} />
          )}
        </Card>
        <Snapshots />
        <Card title="Recording" aside={tests.isRecording && <Badge tone="warning">running</Badge>}>
          <div class="form">
            <p class="muted">
              Records the requests of all clients, to read them or to send them again with pyralog test
              replay.
            </p>
            <div class="row">
              {tests.isRecording ? (
                <ChangeButton
                  key="stop"
                  icon="download"
                  onClick={() => followChange(saveRecording(), RECORDING_DOUBT)}
                >
                  Stop and download
                </ChangeButton>
              ) : (
                <ChangeButton onClick={onClick('Recording requests', 'record')}>Start recording</ChangeButton>
              )}
            </div>
          </div>
        </Card>
      </Scroller>
    </>
  );
}
