/** `kafka-acls`: lists, adds and removes ACLs. */
import {
  type Acl,
  type AclEntry,
  type AclOperation,
  type AclPatternType,
  type AclResource,
  aclKey,
  clusterResource,
  createAcls,
  deleteAcls,
  describeAcls,
  distinctAcls,
  parseOperation,
  roleOperations,
  supportedOperations,
} from '../../../client/admin/acls';
import type { Cluster } from '../../../client/cluster';
import { illegal, sentenceOf, traceText } from '../java/errors';
import { checkedPrincipal } from '../java/principal';
import { exitCodeOf, serverOrControllerOptions, withAdmin } from '../shell/admin';
import { exclude, flag, type ParsedOptions, text, UsageError } from '../shell/options';
import { inputLines, logLine, type Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';

const options = {
  ...serverOrControllerOptions,
  add: flag('Add ACLs'),
  remove: flag('Remove ACLs; without a principal, all ACLs of the resources'),
  list: flag('List ACLs'),
  topic: text('topic', "A topic, or '*' for all topics"),
  group: text('group', "A group, or '*' for all groups"),
  cluster: flag('The cluster resource'),
  'transactional-id': text('id', "A transactional id, or '*' for all of them"),
  'delegation-token': text('id', "A delegation token, or '*' for all tokens"),
  'user-principal': text('principal', 'A user as a resource, for CreateTokens and DescribeTokens'),
  'resource-pattern-type': text('type', 'literal (default) or prefixed; to list or remove also any or match'),
  operation: text('operation', 'Read, Write, Create, Delete, Alter, Describe and others; default: All'),
  'allow-principal': text('type:name', 'A principal to allow, such as User:alice'),
  'deny-principal': text('type:name', 'A principal to deny; deny takes precedence over allow'),
  'allow-host': text('address', "An address from which the principals are allowed; default: '*'"),
  'deny-host': text('address', "An address from which the principals are denied; default: '*'"),
  principal: text('type:name', 'List only the ACLs of this principal'),
  producer: flag('Write, Describe and Create on the topics; Write and Describe on the transactional ids'),
  consumer: flag('Read and Describe on the topics; Read on the groups'),
  idempotent: flag('With --producer: also IdempotentWrite on the cluster'),
  force: flag('Do not ask for confirmation'),
} as const;

type AclsArgs = ParsedOptions<keyof typeof options>;

export const aclsTool: Tool = {
  about: 'This tool helps to manage acls on kafka.',
  options,
  run: (options: AclsArgs, terminal) => {
    checkOptions(options);
    return exitCodeOf(
      terminal,
      () => run(options, terminal),
      (error) =>
        terminal.print(`Error while executing ACL command: ${sentenceOf(error)}\n${traceText(error)}\n`),
    );
  },
};

function checkOptions(options: AclsArgs): void {
  const fail = (isWrong: boolean, message: string): void => {
    if (isWrong) throw new UsageError(message);
  };
  const has = options.has.bind(options);
  fail(
    has('bootstrap-server') === has('bootstrap-controller'),
    `${has('bootstrap-server') ? 'Only one' : 'One'} of --bootstrap-server or --bootstrap-controller must be specified`,
  );
  fail(
    (['list', 'add', 'remove'] as const).filter(has).length !== 1,
    'Command must include exactly one action: --list, --add, --remove. ',
  );
  exclude(
    options,
    'list',
    'producer',
    'consumer',
    'allow-host',
    'allow-principal',
    'deny-host',
    'deny-principal',
  );
  for (const role of ['producer', 'consumer'] as const)
    exclude(options, role, 'operation', 'deny-principal', 'deny-host');
  fail(has('principal') && !has('list'), 'The --principal option is only available if --list is set');
  fail(has('producer') && !has('topic'), 'With --producer you must specify a --topic');
  fail(
    has('idempotent') && !has('producer'),
    'The --idempotent option is only available if --producer is set',
  );
  fail(
    has('consumer') &&
      (!has('topic') || !has('group') || (!has('producer') && (has('cluster') || has('transactional-id')))),
    'With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option should be specified.',
  );
  // Kafka's tool drops these options and removes every ACL of the resource.
  const narrowing = (['operation', 'allow-host', 'deny-host', 'producer', 'consumer'] as const).find(has);
  fail(
    has('remove') && narrowing !== undefined && !has('allow-principal') && !has('deny-principal'),
    `--remove with --${narrowing} needs --allow-principal or --deny-principal. To remove all ACLs of the resource, omit --${narrowing}.`,
  );
}

async function run(options: AclsArgs, terminal: Terminal): Promise<void> {
  // For combinations in which Kafka's tool succeeds without applying an option.
  const warn = (message: string): void =>
    terminal.tell(logLine('WARN', message, 'org.apache.kafka.tools.AclCommand'));
  const resources = resourcesOf(options, warn);
  if (options.has('list')) {
    if (options.has('operation')) warn('--operation does not filter --list');
    const principals = [...new Set(options.texts('principal').map(checkedPrincipal))];
    return withAdmin(options, terminal, 'describeAcls', (cluster) =>
      list(cluster, resources, principals, terminal),
    );
  }
  const changes = changesOf(options, resources, warn);
  if (options.has('remove'))
    return withAdmin(options, terminal, 'deleteAcls', (cluster) =>
      remove(cluster, changes, options.has('force'), terminal),
    );
  if (changes.some(({ acls }) => acls.length === 0))
    throw new UsageError(
      'You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.',
    );
  return withAdmin(options, terminal, 'describeAcls', (cluster) => add(cluster, changes, terminal));
}

function patternTypeOf(options: AclsArgs): AclPatternType {
  const value = options.text('resource-pattern-type') ?? 'literal';
  const type = (['ANY', 'MATCH', 'LITERAL', 'PREFIXED'] as const).find(
    (name) => name === value.toUpperCase(),
  );
  if (type === undefined) throw illegal(`Cannot parse argument '${value}' of option resource-pattern-type`);
  if (options.has('add') && (type === 'ANY' || type === 'MATCH'))
    throw new UsageError(`A '--resource-pattern-type' value of '${type}' is not valid when adding acls.`);
  return type;
}

const resourceOptions = [
  ['topic', 'TOPIC'],
  ['group', 'GROUP'],
  ['transactional-id', 'TRANSACTIONAL_ID'],
  ['delegation-token', 'DELEGATION_TOKEN'],
  ['user-principal', 'USER'],
] as const;

type Warn = (message: string) => void;

function resourcesOf(options: AclsArgs, warn: Warn): readonly AclResource[] {
  const patternType = patternTypeOf(options);
  const named = resourceOptions.flatMap(([option, resourceType]) => {
    const names = options.texts(option).map((name) => (option === 'transactional-id' ? name : name.trim()));
    return [...new Set(names)].map((name) => ({ resourceType, name, patternType }));
  });
  if (options.has('cluster') && patternType !== 'LITERAL')
    warn('--cluster applies only with --resource-pattern-type literal');
  const hasCluster = options.has('idempotent') || (options.has('cluster') && patternType === 'LITERAL');
  return hasCluster ? [...named, clusterResource] : named;
}

interface Change {
  readonly resource: AclResource;
  /** Empty: no principal was given. */
  readonly acls: readonly Acl[];
}

function changesOf(options: AclsArgs, resources: readonly AclResource[], warn: Warn): readonly Change[] {
  const subjects = (['allow', 'deny'] as const).flatMap((kind) => {
    const hosts = options.has(`${kind}-host`)
      ? options.texts(`${kind}-host`).map((host) => host.trim())
      : ['*'];
    if (options.has(`${kind}-host`) && !options.has(`${kind}-principal`))
      warn(`--${kind}-host applies only with --${kind}-principal`);
    const permission = kind === 'allow' ? ('ALLOW' as const) : ('DENY' as const);
    return options
      .texts(`${kind}-principal`)
      .flatMap((principal) =>
        hosts.map((host) => ({ principal: checkedPrincipal(principal), host, permission })),
      );
  });
  if (resources.length === 0)
    throw new UsageError(
      'You must provide at least one resource: --topic <topic> or --cluster or --group <group> or --delegation-token <Delegation Token ID>',
    );
  return resources.flatMap((resource) => {
    const operations = operationsOf(options, resource);
    if (operations.length === 0) {
      warn(`No ACLs for ${patternText(resource)}: the role does not use this resource`);
      return [];
    }
    const acls = subjects.flatMap((subject) =>
      operations.map((operation) => ({ ...resource, ...subject, operation })),
    );
    const supported = supportedOperations(resource.resourceType);
    if (acls.some(({ operation }) => !supported.includes(operation)))
      throw new UsageError(
        `ResourceType ${resource.resourceType} only supports operations [${supported.join(', ')}]`,
      );
    return [{ resource, acls: distinctAcls(acls) }];
  });
}

function operationsOf(options: AclsArgs, { resourceType }: AclResource): readonly AclOperation[] {
  const roles = (['producer', 'consumer'] as const).filter((role) => options.has(role));
  if (roles.length === 0)
    return options.has('operation') ? options.texts('operation').map(parseOperation) : ['ALL'];
  if (resourceType === 'CLUSTER' && options.has('idempotent')) return ['IDEMPOTENT_WRITE'];
  return roleOperations(roles, resourceType);
}

const patternText = ({ name, patternType, resourceType }: AclResource): string =>
  `ResourcePattern(resourceType=${resourceType}, name=${name}, patternType=${patternType})`;

const entryText = ({ host, operation, permission, principal }: AclEntry): string =>
  `(principal=${principal}, host=${host}, operation=${operation}, permissionType=${permission})`;

const entryLines = (acls: readonly Acl[]): string => acls.map((acl) => `\t${entryText(acl)}\n`).join('');

async function list(
  cluster: Cluster,
  resources: readonly AclResource[],
  principals: readonly string[],
  terminal: Terminal,
): Promise<void> {
  const all = await describeAcls(cluster, resources.length === 0 ? [{}] : resources);
  const print = async (acls: readonly Acl[]): Promise<void> => {
    const lines = new Map<string, string>();
    for (const acl of acls)
      lines.set(patternText(acl), (lines.get(patternText(acl)) ?? '') + entryLines([acl]));
    for (const [resource, entries] of lines)
      await terminal.print(`Current ACLs for resource \`${resource}\`:\n${entries}\n`);
  };
  if (principals.length === 0) await print(all);
  for (const principal of principals) {
    await terminal.print(`ACLs for principal \`${principal}\`\n`);
    await print(all.filter((acl) => acl.principal === principal));
  }
}

async function add(cluster: Cluster, changes: readonly Change[], terminal: Terminal): Promise<void> {
  for (const { acls, resource } of changes) {
    const existing = new Set((await describeAcls(cluster, [resource])).map(aclKey));
    for (const acl of acls.filter((one) => existing.has(aclKey(one))))
      await terminal.print(`Acl (pattern=${patternText(acl)}, entry=${entryText(acl)}) already exists.\n`);
    const missing = acls.filter((acl) => !existing.has(aclKey(acl)));
    if (missing.length === 0) continue;
    await terminal.print(
      `Adding ACLs for resource \`${patternText(resource)}\`: \n ${entryLines(missing)}\n`,
    );
    await createAcls(cluster, missing);
  }
}

async function remove(
  cluster: Cluster,
  changes: readonly Change[],
  isForced: boolean,
  terminal: Terminal,
): Promise<void> {
  const replies = inputLines(terminal);
  try {
    for (const { acls, resource } of changes) {
      if (!isForced) {
        const what = acls.length === 0 ? 'delete all ACLs for' : `remove ACLs: \n ${entryLines(acls)} from`;
        await terminal.print(
          `Are you sure you want to ${what} resource filter \`${patternText(resource)}\`? (y/n)\n`,
        );
        const reply = await replies.next();
        if (reply.done) throw illegal('No confirmation on standard input. Use --force in scripts.');
        if (reply.value.trim().toLowerCase() !== 'y') continue;
      }
      await deleteAcls(cluster, acls.length === 0 ? [resource] : acls);
    }
  } finally {
    await replies.return();
  }
}
