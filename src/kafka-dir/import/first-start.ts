/** The import by a single broker that is started on Kafka's log directory. */
import { existsSync } from 'node:fs';
import type { BrokerConfig } from '../../config/broker-config';
import { booleanValue } from '../../config/keys';
import { isAlone } from '../../config/quorum';
import { counted, KafkaDirectoryError } from '../errors';
import type { Reporter } from '../reporter';
import { carryOut, randomAt, sourceAt } from './import';
import { planImport } from './plan';
import { stageBeside } from './staging';

/**
 * Changes nothing. Returns the function that imports, and that resolves with a summary.
 *
 * @param directory  Absolute.
 * @throws KafkaDirectoryError, and errors of the file system
 */
export async function planFirstStart(
  directory: string,
  config: BrokerConfig,
  reporter: Reporter,
): Promise<() => Promise<string>> {
  const ofCluster = 'Stop all its nodes, and import their directories together: pyralog import DIR DIR...';
  if (!isAlone(config.cluster) && config.cluster?.mayBeNewcomer !== true)
    throw new KafkaDirectoryError(`this node is one of a cluster. ${ofCluster}`);
  const metadataDirectory = config.value('metadata.log.dir') ?? '';
  const plan = await planImport({
    directories: existsSync(metadataDirectory) ? [directory, metadataDirectory] : [directory],
    merged: { nodeId: config.nodeId },
    config,
    random: randomAt(directory),
    warn: reporter.warn,
  });
  if (plan.absentIds.length > 0)
    throw new KafkaDirectoryError(`its cluster also has broker ${plan.absentIds.join(', ')}. ${ofCluster}`);
  const hasAuthorizer = (config.value('authorizer.class.name')?.trim() ?? '') !== '';
  if (plan.usesZooKeeper && hasAuthorizer && booleanValue(config.value('allow.everyone.if.no.acl.found')!)) {
    throw new KafkaDirectoryError(
      'its ACLs are in ZooKeeper, and without them allow.everyone.if.no.acl.found=true would open every topic. Set it to false until you have added the ACLs again',
    );
  }
  const aclCount = plan.records.filter(({ kind }) => kind === 'acl').length;
  if (aclCount > 0 && !hasAuthorizer)
    reporter.warn(
      `Kafka had ${counted(aclCount, 'ACL')}, which have no effect without authorizer.class.name`,
    );
  const clusterId = config.clusterId ?? plan.clusterId;
  if (plan.clusterId !== null && clusterId !== plan.clusterId)
    reporter.warn(`Using the configured cluster.id=${clusterId} instead of Kafka's ${plan.clusterId}`);
  return () =>
    carryOut({ ...plan, clusterId }, () => stageBeside(sourceAt(plan, directory)), config, reporter);
}
