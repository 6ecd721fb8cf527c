/** The rows of the matrix. Data only, because the manual's table is generated from it. */

export type RuntimeName = 'java' | 'python' | 'node' | 'go';

export interface Client {
  readonly name: string;
  readonly runtime: RuntimeName;
  readonly library: string;
  /** `none`: the consumer reads all partitions without a group. */
  readonly protocol: 'classic' | 'consumer' | 'share' | 'streams' | 'none';
  /** Where it begins by default in a partition without a committed offset. */
  readonly offsetReset: 'earliest' | 'latest';
}

type Library = Omit<Client, 'protocol'> & { readonly protocols: readonly Client['protocol'][] };

const LIBRARIES: readonly Library[] = [
  {
    name: 'java',
    runtime: 'java',
    library: 'Java',
    protocols: ['classic', 'consumer', 'share', 'none'],
    offsetReset: 'latest',
  },
  {
    name: 'spring',
    runtime: 'java',
    library: 'Spring listener',
    protocols: ['classic', 'consumer'],
    offsetReset: 'latest',
  },
  {
    name: 'stateless',
    runtime: 'java',
    library: 'Kafka Streams, stateless',
    protocols: ['classic', 'streams'],
    offsetReset: 'earliest',
  },
  {
    name: 'stateful',
    runtime: 'java',
    library: 'Kafka Streams, stateful',
    protocols: ['classic', 'streams'],
    offsetReset: 'earliest',
  },
  {
    name: 'librdkafka',
    runtime: 'python',
    library: 'librdkafka',
    protocols: ['classic', 'consumer', 'none'],
    offsetReset: 'latest',
  },
  {
    name: 'kafka-python',
    runtime: 'python',
    library: 'kafka-python',
    protocols: ['classic', 'none'],
    offsetReset: 'latest',
  },
  {
    name: 'aiokafka',
    runtime: 'python',
    library: 'aiokafka',
    protocols: ['classic', 'none'],
    offsetReset: 'latest',
  },
  { name: 'kafkajs', runtime: 'node', library: 'kafkajs', protocols: ['classic'], offsetReset: 'latest' },
  {
    name: 'franz-go',
    runtime: 'go',
    library: 'franz-go',
    protocols: ['classic', 'consumer', 'none'],
    offsetReset: 'earliest',
  },
];

export const CLIENTS: readonly Client[] = LIBRARIES.flatMap(({ name, protocols, ...rest }) =>
  protocols.map((protocol) => ({
    ...rest,
    protocol,
    name: protocols.length > 1 ? `${name}-${protocol}` : name,
  })),
);
