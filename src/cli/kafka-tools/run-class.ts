/** `kafka-run-class CLASS`: older scripts call tools by their classes, whose packages have changed since. */

const toolsByClass: Readonly<Record<string, string>> = {
  BrokerApiVersionsCommand: 'kafka-broker-api-versions',
  ClusterTool: 'kafka-cluster',
  ConfigCommand: 'kafka-configs',
  ConsoleConsumer: 'kafka-console-consumer',
  ConsoleProducer: 'kafka-console-producer',
  ConsumerGroupCommand: 'kafka-consumer-groups',
  DeleteRecordsCommand: 'kafka-delete-records',
  GetOffsetShell: 'kafka-get-offsets',
  GroupsCommand: 'kafka-groups',
  ShareGroupCommand: 'kafka-share-groups',
  StorageTool: 'kafka-storage',
  StreamsGroupCommand: 'kafka-streams-groups',
  TopicCommand: 'kafka-topics',
};

/** null: no tool has this class. */
export function toolOfClass(className: string): string | null {
  const name = className.split('.').pop()!;
  return Object.hasOwn(toolsByClass, name) ? toolsByClass[name]! : null;
}

export const runnableClasses: readonly string[] = Object.keys(toolsByClass);
