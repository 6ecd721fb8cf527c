/** The ACLs, and why one request is allowed or denied. */

import { useState } from 'preact/hooks';
import type { Acl } from '../../server/admin-api';
import type { Calls } from '../../server/api';
import { shownCommand } from '../../server/shown-commands';
import { call } from '../core/api';
import { go, link, parameter } from '../core/router';
import { useCall } from '../core/use-call';
import { AdminList } from '../ui/admin-list';
import { Badge, Command } from '../ui/controls';
import { Choice, Field, type Fields, FormDialog, fieldsOf, reportChange } from '../ui/dialog';
import { Card, Scroller } from '../ui/layout';
import { Await, Empty, Notice } from '../ui/states';
import { type Column, Table } from '../ui/table';

type Operations = Calls['acls']['response']['operations'];

const words = (constant: string): string => constant.toLowerCase().replaceAll('_', ' ');

const textOf = ({ permission, principal, operation, patternType, resourceType, name, host }: Acl): string =>
  `${words(permission)} ${principal} ${words(operation)} on ${words(patternType)} ${words(resourceType)} ${name} from ${host}`;

const COLUMNS: readonly Column<Acl>[] = [
  { title: 'Principal', cell: (row) => row.principal },
  {
    title: 'Permission',
    width: 96,
    cell: (row) => <Badge tone={row.permission === 'ALLOW' ? 'good' : 'bad'}>{words(row.permission)}</Badge>,
  },
  { title: 'Operation', width: 130, cell: (row) => words(row.operation) },
  { title: 'Resource', width: 130, cell: (row) => words(row.resourceType) },
  {
    title: 'Name',
    cell: (row) => (
      <>
        <code>{row.name}</code> {row.patternType === 'PREFIXED' && <Badge>prefix</Badge>}
      </>
    ),
  },
  { title: 'Host', width: 130, cell: (row) => row.host },
];

function AddDialog({ operations }: { operations: Operations }) {
  const [type, setType] = useState('TOPIC');
  const submit = async (field: Fields): Promise<void> => {
    const request = {
      principal: field('principal').trim(),
      permission: field('permission'),
      resourceType: type,
      name: field('name').trim(),
      patternType: field('patternType') || 'LITERAL',
      host: field('host').trim() || '*',
      operations: operations[type]!.filter((operation) => field(operation) !== ''),
    };
    reportChange(`Added the ACL for ${request.principal}`, await call('acl/add', request));
  };
  return (
    <FormDialog kind="wide" title="Add an ACL" action="Add" submit={submit}>
      <div class="columns">
        <Field isRequired label="Principal" name="principal" placeholder="User:alice, or User:* for all" />
        <Choice label="Permission" name="permission" options={['ALLOW', 'DENY']} textOf={words} />
      </div>
      <div class="columns">
        <Choice
          label="Resource"
          name="resourceType"
          options={Object.keys(operations)}
          textOf={words}
          onChange={setType}
        />
        <Field label="Host" name="host" placeholder="* for all, or an IP address" />
      </div>
      {type !== 'CLUSTER' && (
        <div class="columns">
          <Field isRequired label="Name" name="name" placeholder="* for all" />
          <Choice label="Pattern" name="patternType" options={['LITERAL', 'PREFIXED']} textOf={words} />
        </div>
      )}
      <fieldset class="row" aria-label="Operations">
        {operations[type]!.map((operation) => (
          <label key={operation} class="toggle">
            <input type="checkbox" name={operation} />
            {words(operation)}
          </label>
        ))}
      </fieldset>
    </FormDialog>
  );
}

const AUTHORIZER = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';

const NO_AUTHORIZER = (
  <Empty icon="access" title="ACLs are off">
    <p>
      Every client may do everything. To restrict clients, start the broker with an authorizer and a super
      user:
    </p>
    <Command
      text={shownCommand(
        'start',
        [],
        ['--override', `authorizer.class.name=${AUTHORIZER}`, '--override', 'super.users=User:admin'],
      )}
    />
  </Empty>
);

export function Acls() {
  const loaded = useCall('acls', {}, 5000);
  return (
    <Await of={loaded}>
      {({ acls, denial, hasAuthorizer, operations }) =>
        hasAuthorizer ? (
          <AdminList
            noun="ACL"
            rows={acls.toSorted(
              (a, b) => a.principal.localeCompare(b.principal) || textOf(a).localeCompare(textOf(b)),
            )}
            columns={COLUMNS}
            textOf={textOf}
            denial={denial}
            addDialog={<AddDialog operations={operations} />}
            remove={({ operation, ...acl }) => call('acl/remove', { ...acl, operations: [operation] })}
          />
        ) : (
          NO_AUTHORIZER
        )
      }
    </Await>
  );
}

const questionOf = (field: Fields): Calls['access']['request'] => ({
  principal: field('principal').trim(),
  host: field('host').trim(),
  resourceType: field('resourceType'),
  name: field('name').trim(),
  operation: field('operation'),
});

function Question({ operations }: { operations: Operations }) {
  // The result is for the values in the URL.
  const [isEdited, setIsEdited] = useState(false);
  const [type, setType] = useState(
    parameter('resourceType') in operations ? parameter('resourceType') : 'TOPIC',
  );
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    setIsEdited(false);
    go(link(['access', 'check'], questionOf(fieldsOf(event.currentTarget as HTMLFormElement))));
  };
  return (
    <>
      <Card
        title="Why was this denied?"
        aside={<a href={link(['events'], { kind: 'access-denied' })}>Recent denials</a>}
      >
        <form class="form" onSubmit={onSubmit} onInput={() => setIsEdited(true)}>
          <div class="columns">
            <Field
              isRequired
              label="Principal"
              name="principal"
              initial={parameter('principal')}
              placeholder="User:alice"
            />
            <Field isRequired label="Client address" name="host" initial={parameter('host') || '127.0.0.1'} />
          </div>
          <div class="columns">
            <Choice
              label="Resource"
              name="resourceType"
              options={Object.keys(operations)}
              initial={type}
              textOf={words}
              onChange={setType}
            />
            <Choice
              label="Operation"
              name="operation"
              options={operations[type]!.filter((operation) => operation !== 'ALL')}
              initial={parameter('operation')}
              textOf={words}
            />
          </div>
          {type !== 'CLUSTER' && <Field isRequired label="Name" name="name" initial={parameter('name')} />}
          <div>
            <button type="submit" class="button primary">
              Check
            </button>
          </div>
        </form>
      </Card>
      {parameter('principal') !== '' && !isEdited && <Answer />}
    </>
  );
}

function Answer() {
  const loaded = useCall('access', questionOf(parameter), 5000);
  return (
    <Await of={loaded}>
      {({ command, isAllowed, reason, rule }) => (
        <>
          <Notice tone={isAllowed ? 'good' : 'bad'}>
            <b>{isAllowed ? 'Allowed.' : 'Denied.'}</b> {reason}{' '}
            {command !== null && 'This command allows it:'}
          </Notice>
          {command !== null && <Command text={command} />}
          {rule !== null && (
            <div class="card">
              <Table label="The deciding ACL" rows={[rule]} columns={COLUMNS} keyOf={textOf} />
            </div>
          )}
        </>
      )}
    </Await>
  );
}

export function AccessCheck() {
  const loaded = useCall('acls', {}, 5000);
  return (
    <Await of={loaded}>
      {({ operations }) => (
        <Scroller label="Check of a request">
          <Question key={location.hash} operations={operations} />
        </Scroller>
      )}
    </Await>
  );
}
