/** The options of `kafka-topics`, and the topics that they name. */
import type { Cluster } from '../../../client/cluster';
import { illegal, JavaError } from '../java/errors';
import { flag, type Given, text, whole } from '../shell/options';

export const topicsOptions = {
  'bootstrap-server': text('host:port,...', 'REQUIRED: the brokers to begin with'),
  'command-config': text('file', 'A properties file with settings of the client'),
  list: flag('List the topics'),
  create: flag('Create a topic'),
  delete: flag('Delete topics'),
  alter: flag('Give topics more partitions'),
  describe: flag('Show partitions, replicas and settings of topics'),
  topic: text('topic', 'The topic; a regular expression, except with --create'),
  'topic-id': text('id', 'The id of the topic to describe'),
  config: text('name=value', 'A setting of the new topic; may be repeated'),
  'delete-config': text('name', 'Has no effect: kafka-configs removes settings'),
  partitions: whole('number', "The number of partitions; the cluster's default without it"),
  'replication-factor': whole('number', "The number of replicas; the cluster's default without it"),
  'replica-assignment': text('1:2,2:3,...', 'The brokers of each partition, in place of both numbers'),
  'under-replicated-partitions': flag('Describe only partitions that lack a replica in sync'),
  'unavailable-partitions': flag('Describe only partitions without a leader'),
  'under-min-isr-partitions': flag('Describe only partitions with too few replicas in sync to be written'),
  'at-min-isr-partitions': flag('Describe only partitions with just enough replicas in sync'),
  'topics-with-overrides': flag('Describe only topics with settings of their own'),
  'if-exists': flag('A missing topic is no error'),
  'if-not-exists': flag('A topic that exists is no error'),
  'exclude-internal': flag('Leave out internal topics'),
  'partition-size-limit-per-response': whole('number', 'The number of partitions to ask for at once'),
  force: flag('Has no effect'),
  zookeeper: text('host:port', 'Taken from older scripts: asks $PYRALOG_BOOTSTRAP, else localhost:9092'),
} as const;

export type TopicsOption = keyof typeof topicsOptions;
export type TopicsGiven = Given<TopicsOption>;

/** Topics that `--topic` names or matches; all without it. */
export async function namesOf(cluster: Cluster, given: TopicsGiven): Promise<readonly string[]> {
  const { topics } = await cluster.describe(null);
  const matches = patternOf(given.text('topic'));
  return topics
    .filter(({ isInternal, name }) => matches(name) && !(isInternal && given.has('exclude-internal')))
    .map(({ name }) => name)
    .sort();
}

/** A list of regular expressions, of which one must match the whole name. @throws JavaError */
export function patternOf(list: string | null): (name: string) => boolean {
  if (list === null) return () => true;
  const source = list
    .trim()
    .replaceAll(',', '|')
    .replaceAll(' ', '')
    .replace(/^["']+|["']+$/g, '');
  try {
    const pattern = new RegExp(`^(?:${source})$`);
    return (name) => pattern.test(name);
  } catch {
    throw new JavaError('java.lang.RuntimeException', `${source} is an invalid regex.`);
  }
}

/** @throws JavaError  if there is none, unless `--if-exists` is given */
export async function existing(cluster: Cluster, given: TopicsGiven): Promise<readonly string[]> {
  const names = await namesOf(cluster, given);
  const topic = given.text('topic');
  if (names.length === 0 && topic && !given.has('if-exists'))
    throw illegal(`Topic '${topic}' does not exist as expected`);
  return names;
}
