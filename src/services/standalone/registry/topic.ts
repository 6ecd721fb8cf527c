/** Creates the registry's topic, or checks the one that exists. */
import { ErrorCode } from '../../../../protocol';
import { createTopics, describeTopicConfig, fittedTo } from '../../../client/admin/topics';
import type { Cluster } from '../../../client/cluster';
import { check, ResponseError } from '../../../client/errors';
import { RefusedSettingError } from '../../../security/refused-setting';
import type { Logger } from '../../../telemetry/logger';

export interface TopicOptions {
  readonly topic: string;
  /** Lowered to the number of brokers. */
  readonly replicationFactor: number;
  /** false: a topic that may lose schemas is accepted. */
  readonly isValidated: boolean;
}

/** @throws ResponseError, BrokerConnectionError, AuthenticationError, RefusedSettingError */
export async function ensureTopic(cluster: Cluster, options: TopicOptions, logger: Logger): Promise<void> {
  const { isValidated, topic } = options;
  const { brokers, topics } = await cluster.describe([topic]);
  if (topics[0]!.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
    if (brokers.length === 0)
      check(ErrorCode.LEADER_NOT_AVAILABLE, 'Cluster', 'no broker has registered yet');
    const replicationFactor = options.replicationFactor;
    const configs = [['cleanup.policy', 'compact']] as const;
    const { error } = (
      await createTopics(cluster, [
        fittedTo(brokers.length, { name: topic, partitions: 1, replicationFactor, configs }),
      ])
    )[0]!;
    // Another registry has just created it. The caller retries, and then checks it.
    if (error?.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS)
      check(ErrorCode.LEADER_NOT_AVAILABLE, `Topic ${topic}`, 'it is being created');
    if (error !== null) throw error;
    if (brokers.length < replicationFactor)
      logger.warn(`Created ${topic} with the replication factor ${brokers.length}: no more brokers are up`);
    return;
  }
  check(topics[0]!.errorCode, `Topic ${topic}`);
  const { length } = topics[0]!.partitions;
  if (length !== 1)
    throw new RefusedSettingError(`Topic ${topic} has ${length} partitions; the registry needs one`);
  if (isValidated) await checkPolicy(cluster, topic, logger);
}

async function checkPolicy(cluster: Cluster, topic: string, logger: Logger): Promise<void> {
  let policy: string | null | undefined;
  try {
    policy = (await describeTopicConfig(cluster, topic)).find(({ key }) => key === 'cleanup.policy')?.value;
  } catch (error) {
    if (!(error instanceof ResponseError && error.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED))
      throw error;
    logger.warn(`Cannot check that ${topic} has cleanup.policy=compact: ${error.message}`);
    return;
  }
  if (policy === 'compact') return;
  throw new RefusedSettingError(
    `Topic ${topic} has cleanup.policy=${policy}, which would delete schemas: set it to compact`,
  );
}
