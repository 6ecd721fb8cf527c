import type { SubjectDetail, SubjectSummary } from '../../server/api';
import { shownCommand } from '../../server/shown-commands';
import { link, linkHere, parameter, replace } from '../core/router';
import { commandFor, hasSchemas } from '../core/session';
import { useCall } from '../core/use-call';
import { Diff } from '../ui/code';
import { Badge, ChangeButton, Command, CopyButton, FilterBox, Select } from '../ui/controls';
import { openDialog } from '../ui/dialog';
import { Card, Header, Scroller } from '../ui/layout';
import { List } from '../ui/list';
import { Await, Empty } from '../ui/states';
import { type Column, numberColumn } from '../ui/table';
import { CompatibilityDialog, DeleteDialog, RegisterDialog, TYPE_NAMES } from './schema-dialogs';

const Level = ({ compatibility, isInherited }: Pick<SubjectSummary, 'compatibility' | 'isInherited'>) => (
  <Badge>
    {compatibility}
    {isInherited && ' (default)'}
  </Badge>
);

const COLUMNS: readonly Column<SubjectSummary>[] = [
  { title: 'Subject', sortBy: (row) => row.subject, cell: (row) => <b>{row.subject}</b> },
  { title: 'Type', width: 120, sortBy: (row) => row.type, cell: (row) => TYPE_NAMES[row.type] },
  {
    title: 'Compatibility',
    width: 250,
    sortBy: (row) => row.compatibility,
    cell: (row) => <Level {...row} />,
  },
  numberColumn('Versions', 96, (row) => row.versions),
  numberColumn('Latest', 88, (row) => row.latestVersion),
];

function SubjectList({ subjects }: { subjects: readonly SubjectSummary[] }) {
  return (
    <List
      noun="Subject"
      all={subjects}
      columns={COLUMNS}
      textOf={(row) => `${row.subject} ${row.type}`}
      keyOf={(row) => row.subject}
      hrefOf={(row) => link(['schemas', row.subject])}
      empty={
        <Empty icon="schemas" title="No schemas yet">
          <p>Serializers register theirs with the first record. You can also add one:</p>
          <Command text={commandFor('schema add', ['orders-value', 'order.avsc'])} />
        </Empty>
      }
    />
  );
}

export function Schemas() {
  const loaded = useCall('subjects', hasSchemas.value ? {} : null, 5000);
  const register = hasSchemas.value && (
    <ChangeButton kind="primary" icon="plus" onClick={() => openDialog(<RegisterDialog />)}>
      Register schema
    </ChangeButton>
  );
  return (
    <>
      <Header title="Schemas" actions={register} />
      {hasSchemas.value ? (
        <>
          <div class="toolbar">
            <FilterBox label="Filter subjects" />
          </div>
          <Await of={loaded}>{({ subjects }) => <SubjectList subjects={subjects} />}</Await>
        </>
      ) : (
        <Empty icon="schemas" title="The schema registry is off">
          <p>With it, the console decodes Avro and Protobuf records and compares versions.</p>
          <Command text={shownCommand('start', [], ['--registry-port', 8081])} />
        </Empty>
      )}
    </>
  );
}

function Versions({ detail: { subject, versions, denials } }: { detail: SubjectDetail }) {
  const named = (name: string) => versions.find(({ version }) => `${version}` === parameter(name));
  const shown = named('version') ?? versions.at(-1);
  if (shown === undefined) return <Empty icon="schemas" title="This subject has no versions" />;
  const missing = ['version', 'compare'].find(
    (name) => !['', 'none'].includes(parameter(name)) && !named(name),
  );
  if (missing !== undefined) {
    return (
      <Empty icon="schemas" title={`This subject has no version ${parameter(missing)}`}>
        <p>It may have been deleted.</p>
        <a class="button" href={link(['schemas', subject])}>
          Show the latest version
        </a>
      </Empty>
    );
  }
  const base =
    parameter('compare') === 'none' ? undefined : (named('compare') ?? versions[versions.indexOf(shown) - 1]);
  const options = versions.toReversed().map(({ version }) => [`${version}`, `Version ${version}`] as const);
  const others = options.filter(([version]) => version !== `${shown.version}`);
  return (
    <>
      <div class="toolbar">
        <Select
          label="Version"
          value={`${shown.version}`}
          options={options}
          onChange={(version) => replace(linkHere({ version, compare: null }))}
        />
        {others.length > 0 && (
          <>
            <span class="muted">compared with</span>
            <Select
              label="Compare with"
              value={`${base?.version ?? 'none'}`}
              options={[['none', 'Nothing'], ...others]}
              onChange={(compare) => replace(linkHere({ compare }))}
            />
          </>
        )}
        <div class="actions">
          <ChangeButton
            kind="danger"
            denial={denials.delete}
            onClick={() =>
              openDialog(
                <DeleteDialog subject={subject} version={shown.version} isLast={others.length === 0} />,
              )
            }
          >
            Delete version
          </ChangeButton>
        </div>
      </div>
      <Scroller label="Schema" kind="page tall">
        <Card
          title={`${TYPE_NAMES[shown.type]} · schema id ${shown.id}`}
          aside={<CopyButton text={shown.schema} label="Copy the schema" />}
        >
          <Diff before={(base ?? shown).schema.trimEnd()} after={shown.schema.trimEnd()} />
        </Card>
        {shown.references.length > 0 && (
          <Card title="References">
            <ul class="notes">
              {shown.references.map(({ name, subject: other, version }) => (
                <li key={name}>
                  <code>{name}</code>{' '}
                  <a href={link(['schemas', other], { version })}>
                    {other}, version {version}
                  </a>
                </li>
              ))}
            </ul>
          </Card>
        )}
      </Scroller>
    </>
  );
}

export function Subject({ subject }: { subject: string }) {
  const loaded = useCall('subject', { subject }, 5000);
  const { data } = loaded;
  const actions = data && (
    <>
      <ChangeButton
        kind="danger"
        denial={data.denials.delete}
        onClick={() => openDialog(<DeleteDialog isLast subject={subject} />)}
      >
        Delete subject
      </ChangeButton>
      <ChangeButton
        denial={data.denials.configure}
        onClick={() => openDialog(<CompatibilityDialog {...data} />)}
      >
        Set compatibility
      </ChangeButton>
      <ChangeButton
        kind="primary"
        icon="plus"
        denial={data.denials.register}
        onClick={() => openDialog(<RegisterDialog subject={subject} from={data.versions.at(-1)} />)}
      >
        New version
      </ChangeButton>
    </>
  );
  return (
    <>
      <Header parent="Schemas" title={subject} actions={actions}>
        {data && <Level {...data} />}
      </Header>
      <Await of={loaded}>{(detail) => <Versions detail={detail} />}</Await>
    </>
  );
}
