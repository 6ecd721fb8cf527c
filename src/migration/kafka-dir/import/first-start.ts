/** The import by a single broker that is started on Kafka's log directory. */
import { existsSync } from 'node:fs';
import type { BrokerConfig } from '../../../config/broker-config';
import { isAlone } from '../../../config/quorum';
import { ACLS_IN_ZOOKEEPER, allowsEveryoneWithoutAcls } from '../../../data-dir/zookeeper-acls';
import { checkAclsEnforced } from '../../../security/authorizer/authorizer';
import { KafkaDirectoryError } from '../errors';
import { randomAt } from '../new-stores';
import type { Reporter } from '../reporter';
import { carryOut } from './import';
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
  if (plan.usesZooKeeper && allowsEveryoneWithoutAcls(config))
    throw new KafkaDirectoryError(ACLS_IN_ZOOKEEPER);
  checkAclsEnforced(config, plan.records.filter(({ kind }) => kind === 'acl').length);
  const clusterId = config.clusterId ?? plan.clusterId;
  if (plan.clusterId !== null && clusterId !== plan.clusterId)
    reporter.warn(`Using the configured cluster.id=${clusterId} instead of Kafka's ${plan.clusterId}`);
  return () => carryOut({ ...plan, clusterId }, () => stageBeside(directory, plan.sources), config, reporter);
}
