/** `kafka-run-class CLASS`: older scripts call tools by their classes, whose packages have changed since. */

const toolsByClass: Readonly<Record<string, string>> = {
  AclCommand: 'kafka-acls',
  BrokerApiVersionsCommand: 'kafka-broker-api-versions',
  ClusterTool: 'kafka-cluster',
  ConfigCommand: 'kafka-configs',
  ConsoleConsumer: 'kafka-console-consumer',
  ConsoleProducer: 'kafka-console-producer',
  ConsumerGroupCommand: 'kafka-consumer-groups',
  ConsumerPerformance: 'kafka-consumer-perf-test',
  DelegationTokenCommand: 'kafka-delegation-tokens',
  DeleteRecordsCommand: 'kafka-delete-records',
  FeatureCommand: 'kafka-features',
  GetOffsetShell: 'kafka-get-offsets',
  GroupsCommand: 'kafka-groups',
  LeaderElectionCommand: 'kafka-leader-election',
  LogDirsCommand: 'kafka-log-dirs',
  MetadataQuorumCommand: 'kafka-metadata-quorum',
  ProducerPerformance: 'kafka-producer-perf-test',
  ReassignPartitionsCommand: 'kafka-reassign-partitions',
  ShareGroupCommand: 'kafka-share-groups',
  StorageTool: 'kafka-storage',
  StreamsGroupCommand: 'kafka-streams-groups',
  TopicCommand: 'kafka-topics',
  TransactionsCommand: 'kafka-transactions',
};

/** null: no tool has this class. */
export function toolOfClass(className: string): string | null {
  const name = className.split('.').pop()!;
  return Object.hasOwn(toolsByClass, name) ? toolsByClass[name]! : null;
}

export const runnableClasses: readonly string[] = Object.keys(toolsByClass);
