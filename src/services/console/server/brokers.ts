/** The settings of brokers, and the state of mirrors. */
import { alterConfigs, ConfigSource, describeConfigs, ResourceType } from '../../../client/admin/configs';
import { configsOf } from '../../../metadata/image';
import { describeMirror, listMirrors } from '../../../migration/mirror/admin/control';
import type { MirrorSummary } from './admin-api';
import type { Calls } from './api';
import type { Change, Empty } from './common-api';
import { advertisedAddress, type Context, clientListenerOf, connectionOptions } from './context';
import { clusterDenial } from './denials';
import { invalid } from './errors';
import type { Input } from './input';
import { shownCommand } from './shown-commands';

const PARTITIONS_SHOWN = 500;

export async function listSettings(input: Input, context: Context): Promise<Calls['settings']['response']> {
  const { metadata, nodeId } = context.broker.services;
  const brokers = [...metadata.image.brokers.keys()].sort((left, right) => left - right);
  const broker = input.integer('broker', { otherwise: nodeId });
  if (!brokers.includes(broker)) throw invalid(`broker: there is no broker ${broker}`);
  const [configs] = await describeConfigs(context.cluster, [
    { type: ResourceType.broker, name: `${broker}` },
  ]);
  const settings = configs!.map(({ isReadOnly, isSensitive, name, source, value }) => ({
    name,
    value,
    isSensitive,
    isReadOnly,
    source: ConfigSource[source] ?? 'UNKNOWN',
  }));
  return { broker, brokers, settings, denial: clusterDenial(context, 'AlterConfigs') };
}

export async function validateSetting(input: Input, { cluster }: Context): Promise<Empty> {
  const resource = input.has('topic')
    ? { type: ResourceType.topic, name: input.name('topic') }
    : { type: ResourceType.broker, name: input.has('broker') ? `${input.integer('broker')}` : '' };
  await alterConfigs(
    cluster,
    resource,
    [{ operation: 'set', key: input.name('name'), value: input.name('value') }],
    true,
  );
  return {};
}

export async function alterSetting(input: Input, context: Context): Promise<Change> {
  const [key, value] = [input.name('name'), input.has('value') ? input.name('value') : null];
  const name = input.has('broker') ? `${input.integer('broker')}` : '';
  const { broker, cluster } = context;
  await alterConfigs(cluster, { type: ResourceType.broker, name }, [
    { operation: value === null ? 'delete' : 'set', key, value },
  ]);
  // The value may be a password, or contain one.
  const isPublic = !/[@=?]/.test(value ?? '') && !/password|secret|key$|token|jaas/i.test(key);
  // Brackets keep a list together.
  const shown = !isPublic ? '[VALUE]' : value?.includes(',') ? `[${value}]` : value;
  const words = [
    '--alter',
    '--entity-type',
    'brokers',
    ...(name === '' ? ['--entity-default'] : ['--entity-name', name]),
    ...(value === null ? ['--delete-config', key] : ['--add-config', `${key}=${shown}`]),
  ];
  context.changed(`run ${shownCommand('kafka-configs', [], words)}`);
  const { image } = broker.services.metadata;
  const exceptions = [...image.brokers.keys()].filter(
    (id) => name === '' && configsOf(image, ResourceType.broker, `${id}`).has(key),
  );
  const note = `This has no effect on a broker with a value of its own: broker ${exceptions.join(', ')}.`;
  return {
    ...(exceptions.length > 0 && { note }),
    command: shownCommand(
      'kafka-configs',
      [],
      [
        ...words,
        '--bootstrap-server',
        advertisedAddress(context, broker.nodeId, clientListenerOf(context)),
        // Kafka's tools take their security settings only from a file.
        ...(connectionOptions(context).some((option) => /^--(?:tls|sasl)/.test(option))
          ? ['--command-config', 'FILE']
          : []),
      ],
    ),
  };
}

export async function describeMirrors(
  _input: Input,
  { cluster }: Context,
): Promise<Calls['mirrors']['response']> {
  const mirrors: MirrorSummary[] = [];
  for (const mirror of await listMirrors(cluster)) {
    const { name, partitions, settings, state, sync } = await describeMirror(cluster, mirror);
    const rows = partitions.map(({ difference, partition, sealedOffset, status, topic }) => ({
      topic,
      partition,
      state: sealedOffset === null ? (status?.state ?? 'unknown') : 'promoted',
      lag:
        sealedOffset !== null
          ? 0
          : status && status.sourceEndOffset >= 0
            ? Math.max(0, status.sourceEndOffset - status.endOffset)
            : null,
      reason: difference ?? status?.reason ?? null,
    }));
    const rank = ({ lag, reason }: (typeof rows)[number]): number =>
      reason === null ? (lag ?? 2 ** 52) : 2 ** 53;
    mirrors.push({
      name,
      state,
      settings,
      problems: [...(sync?.error ? [sync.error] : []), ...(sync?.problems ?? [])],
      partitionCount: rows.length,
      partitions: rows.sort((left, right) => rank(right) - rank(left)).slice(0, PARTITIONS_SHOWN),
    });
  }
  return { mirrors };
}
