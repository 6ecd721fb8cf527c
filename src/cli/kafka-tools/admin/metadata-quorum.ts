/** `kafka-metadata-quorum`: describes the metadata quorum, and adds and removes its voters. */
import { join } from 'node:path';
import { addressText, zeroUuid } from '../../../../protocol';
import {
  addVoter,
  describeQuorum,
  type Quorum,
  type QuorumListener,
  removeVoter,
  unregisterController,
} from '../../../client/admin/quorum';
import { uuidText } from '../../../client/cluster';
import { sentenceOf, TerseError } from '../java/errors';
import { parseInteger } from '../java/numbers';
import { adminPart, serverOrControllerOptions, withAdmin } from '../shell/admin';
import { readSettings, type Settings } from '../shell/connect';
import { flag, type ParsedOptions, text, whole } from '../shell/options';
import type { ToolOfParts } from '../shell/subcommands';
import { type Terminal, tabbedTable } from '../shell/terminal';

const dryRun = { 'dry-run': flag('Print what would be done, without doing it') };

export const metadataQuorumTool: ToolOfParts = {
  about: 'This tool describes kraft metadata quorum status.',
  common: serverOrControllerOptions,
  parts: {
    describe: adminPart(
      'Describe the metadata quorum',
      {
        status: flag('Print a summary'),
        replication: flag('Print the replication state of each node'),
        'human-readable': flag('With --replication: print ages instead of timestamps'),
      },
      [],
      describe,
    ),
    'add-controller': adminPart(
      'Make the node that --command-config configures a voter',
      dryRun,
      [],
      addController,
    ),
    'remove-controller': adminPart(
      'Remove a voter',
      {
        ...dryRun,
        'controller-id': whole('id', 'REQUIRED: the node id'),
        i: whole('id', '', { means: 'controller-id' }),
        'controller-directory-id': text('id', 'REQUIRED: the directory id, as describe prints it'),
        d: text('id', '', { means: 'controller-directory-id' }),
        unregister: flag('Also unregister the controller'),
      },
      ['controller-id', 'controller-directory-id'],
      removeController,
    ),
  },
};

type Replica = Quorum['currentVoters'][number];

async function describe(options: ParsedOptions, terminal: Terminal): Promise<void> {
  if (options.has('status') && options.has('replication'))
    throw new TerseError(
      'Only one of --status or --replication should be specified with describe sub-command',
    );
  if (!options.has('status') && !options.has('replication'))
    throw new TerseError('One of --status or --replication must be specified with describe sub-command');
  if (options.has('status') && options.has('human-readable'))
    throw new TerseError('The option --human-readable is only supported along with --replication');
  await withAdmin(options, terminal, 'describeMetadataQuorum', async (cluster) => {
    const quorum = await cluster.retrying(() => describeQuorum(cluster));
    // A leader that is being removed is already listed as an observer.
    const leader = [...quorum.currentVoters, ...quorum.observers].find(
      (one) => one.replicaId === quorum.leaderId,
    );
    if (leader === undefined) throw new TerseError('The metadata quorum has no leader');
    await terminal.print(
      options.has('status')
        ? statusText((await cluster.describe([])).clusterId, quorum, leader)
        : replicationText(quorum, leader, options.has('human-readable')),
    );
  });
}

const endpointText = (listener: QuorumListener): string => `${listener.name}://${addressText(listener)}`;

function statusText(clusterId: string | null, quorum: Quorum, leader: Replica): string {
  const slowest = quorum.currentVoters.reduce((min, one) =>
    one.logEndOffset < min.logEndOffset ? one : min,
  );
  const isTimeKnown = leader.lastCaughtUpTimestamp >= 0 && slowest.lastCaughtUpTimestamp >= 0;
  const lagMs = isTimeKnown ? leader.lastCaughtUpTimestamp - slowest.lastCaughtUpTimestamp : -1;
  const nodeText = ({ replicaDirectoryId, replicaId }: Replica): string => {
    const listeners = quorum.nodes.find(({ nodeId }) => nodeId === replicaId)?.listeners ?? [];
    const directory =
      replicaDirectoryId === zeroUuid ? '' : `, "directoryId": "${uuidText(replicaDirectoryId)}"`;
    const endpoints = listeners.map((listener) => JSON.stringify(endpointText(listener))).join(', ');
    return `{"id": ${replicaId}${directory}${endpoints && `, "endpoints": [${endpoints}]`}}`;
  };
  return Object.entries({
    ClusterId: clusterId,
    LeaderId: quorum.leaderId,
    LeaderEpoch: quorum.leaderEpoch,
    HighWatermark: quorum.highWatermark,
    MaxFollowerLag: leader.logEndOffset - slowest.logEndOffset,
    MaxFollowerLagTimeMs: slowest === leader ? 0 : lagMs,
    CurrentVoters: `[${quorum.currentVoters.map(nodeText).join(', ')}]`,
    CurrentObservers: `[${quorum.observers.map(nodeText).join(', ')}]`,
  })
    .map(([label, value]) => `${`${label}:`.padEnd(24)}${value}\n`)
    .join('');
}

function replicationText({ currentVoters, observers }: Quorum, leader: Replica, showsAges: boolean): string {
  const time = (timeMs: number): string | number =>
    showsAges && timeMs >= 0 ? `${Date.now() - timeMs} ms ago` : timeMs;
  const row = (replica: Replica, status: string) => [
    replica.replicaId,
    uuidText(replica.replicaDirectoryId),
    replica.logEndOffset,
    leader.logEndOffset - replica.logEndOffset,
    time(replica.lastFetchTimestamp),
    time(replica.lastCaughtUpTimestamp),
    status,
  ];
  const rows = (replicas: readonly Replica[], status: string) =>
    replicas.filter((one) => one !== leader).map((one) => row(one, status));
  return tabbedTable(
    ['NodeId', 'DirectoryId', 'LogEndOffset', 'Lag', 'LastFetchTimestamp', 'LastCaughtUpTimestamp', 'Status'],
    [row(leader, 'Leader'), ...rows(currentVoters, 'Follower'), ...rows(observers, 'Observer')],
  );
}

/** Converts the 22 characters of a directory id to a UUID with dashes. @throws TerseError */
function parseDirectoryId(id: string, source: string): string {
  if (!/^[\w-]{22}(?:==)?$/.test(id))
    throw new TerseError(
      `Failed to parse ${source}: Input string \`${id}\` is not a base64 UUID of 22 characters`,
    );
  return Buffer.from(id, 'base64url')
    .toString('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

const invalidConfig = (reason: string): TerseError =>
  new TerseError(`${reason}. Is this a valid controller configuration file?`);

function controllerListeners(settings: Settings): readonly QuorumListener[] {
  const listeners = new Map<string, QuorumListener>();
  for (const item of `${settings.get('listeners') ?? ''},${settings.get('advertised.listeners') ?? ''}`.split(
    ',',
  )) {
    const [, name, host, port] = /^(.*):\/\/\[?(.*?)\]?:(\d{1,5})$/.exec(item.trim()) ?? [];
    if (name !== undefined)
      listeners.set(name.toUpperCase(), {
        name: name.toUpperCase(),
        host: host || 'localhost',
        port: Number(port),
      });
  }
  const names = settings.get('controller.listener.names');
  if (names === undefined) throw invalidConfig('controller.listener.names was not found');
  return names.split(',').map((item) => {
    const name = item.trim().toUpperCase();
    if (!listeners.has(name))
      throw new TerseError(`Cannot find information about controller listener name: ${name}`);
    return listeners.get(name)!;
  });
}

async function addController(options: ParsedOptions, terminal: Terminal): Promise<void> {
  if (!options.has('command-config'))
    throw new TerseError(
      'You must supply the configuration file of the controller you are adding when using add-controller.',
    );
  const settings = await readSettings(options.text('command-config'));
  if (!settings.has('node.id')) throw invalidConfig('node.id not found in configuration file');
  const voterId = parseInteger(settings.get('node.id')!);
  if (voterId < 0) throw invalidConfig('node.id was negative in configuration file');
  if (!settings.get('process.roles')?.includes('controller'))
    throw invalidConfig("process.roles did not contain 'controller' in configuration file");
  const directory = (settings.get('metadata.log.dir') ?? settings.get('log.dirs')?.split(',')[0])?.trim();
  if (directory === undefined) throw invalidConfig('Neither metadata.log.dir nor log.dirs were found');
  const meta = await readSettings(join(directory, 'meta.properties')).catch(() => {
    throw new TerseError(`Unable to read meta.properties from ${directory}`);
  });
  const directoryId = meta.get('directory.id');
  if (directoryId === undefined) throw new TerseError(`No directory id found in ${directory}`);
  const voter = { voterId, voterDirectoryId: parseDirectoryId(directoryId, `directory.id in ${directory}`) };
  const listeners = controllerListeners(settings);
  if (!options.has('dry-run'))
    await withAdmin(options, terminal, 'addRaftVoter', (cluster) => addVoter(cluster, voter, listeners));
  await terminal.print(
    `${options.has('dry-run') ? 'DRY RUN of adding' : 'Added'} controller ${voterId} with directory id ${directoryId}` +
      ` and endpoints: ${listeners.map(endpointText).join(', ')}\n`,
  );
}

async function removeController(options: ParsedOptions, terminal: Terminal): Promise<void> {
  const voterId = options.whole('controller-id')!;
  if (voterId < 0) throw new TerseError(`Invalid negative --controller-id: ${voterId}`);
  const voterDirectoryId = parseDirectoryId(
    options.text('controller-directory-id')!,
    '--controller-directory-id',
  );
  const node = `KRaft controller ${voterId}`;
  const voter = `${node} with directory id ${uuidText(voterDirectoryId)}`;
  const unregisters = options.has('unregister');
  if (options.has('dry-run')) {
    await terminal.print(
      `DRY RUN of removing ${voter}\n${unregisters ? `DRY RUN of unregistering ${node}\n` : ''}`,
    );
    return;
  }
  const withHint = (what: string, error: unknown): TerseError =>
    new TerseError(
      `Failed to ${what} ${voterId}: ${sentenceOf(error)}. To unregister the controller from the cluster, run` +
        ` \`kafka-cluster.sh unregister-controller --id ${voterId}\`.`,
    );
  await withAdmin(options, terminal, 'removeRaftVoter', async (cluster) => {
    await removeVoter(cluster, { voterId, voterDirectoryId }).catch((error: { readonly code?: string }) => {
      throw unregisters && error.code === 'VOTER_NOT_FOUND' ? withHint('remove KRaft voter', error) : error;
    });
    await terminal.print(`Removed ${voter}\n`);
    if (!unregisters) return;
    await cluster
      .retrying(() => unregisterController(cluster, voterId))
      .catch((error: unknown) => {
        throw withHint('unregister controller', error);
      });
    await terminal.print(`Unregistered ${node}\n`);
  });
}
