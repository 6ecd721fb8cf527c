/** The options of `kafka-topics`, and the topics that they name. */

import type { Cluster } from '../../../client/cluster';
import type { TopicFilter } from '../../../client/consume/managed-consumer';
import { UnsupportedPatternError } from '../../../text/regex/java-parser';
import { JavaPattern } from '../../../text/regex/java-pattern';
import { illegal, JavaError } from '../java/errors';
import { flag, type ParsedOptions, text, whole } from '../shell/options';

export const topicsOptions = {
  'bootstrap-server': text('host:port,...', 'REQUIRED: the brokers to connect to'),
  'command-config': text('file', 'A properties file with client settings'),
  list: flag('List the topics'),
  create: flag('Create a topic'),
  delete: flag('Delete topics'),
  alter: flag('Add partitions to topics'),
  describe: flag('Show partitions, replicas and settings of topics'),
  topic: text('topic', 'The topic; a regular expression, except with --create'),
  'topic-id': text('id', 'The id of the topic to describe'),
  config: text('name=value', 'A setting of the new topic; may be repeated'),
  'delete-config': text('name', 'Has no effect: kafka-configs removes settings'),
  partitions: whole('number', "The number of partitions; default: the controller's setting"),
  'replication-factor': whole('number', "The number of replicas; default: the controller's setting"),
  'replica-assignment': text(
    '1:2,2:3,...',
    'The brokers of each partition, instead of --partitions and --replication-factor',
  ),
  'under-replicated-partitions': flag('Describe only partitions that are under-replicated'),
  'unavailable-partitions': flag('Describe only partitions without a leader'),
  'under-min-isr-partitions': flag('Describe only partitions below min.insync.replicas'),
  'at-min-isr-partitions': flag('Describe only partitions exactly at min.insync.replicas'),
  'topics-with-overrides': flag('Describe only topics with config overrides'),
  'if-exists': flag('Succeed if the topic does not exist'),
  'if-not-exists': flag('Succeed if the topic already exists'),
  'exclude-internal': flag('Exclude internal topics'),
  'partition-size-limit-per-response': whole('number', 'The number of partitions per request'),
  force: flag('Has no effect'),
  zookeeper: text('host:port', 'For older scripts: connects to $PYRALOG_BOOTSTRAP or localhost:9092'),
} as const;

export type TopicsOption = keyof typeof topicsOptions;
export type TopicsArgs = ParsedOptions<TopicsOption>;

/** Topics that `--topic` names or matches; all without it. */
export async function namesOf(cluster: Cluster, options: TopicsArgs): Promise<readonly string[]> {
  const { topics } = await cluster.describe(null);
  const matches = patternOf(options.text('topic'));
  return topics
    .filter(({ isInternal, name }) => matches(name) && !(isInternal && options.has('exclude-internal')))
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
    const pattern = new JavaPattern(source);
    return (name) => pattern.matches(name);
  } catch (error) {
    const reason = error instanceof UnsupportedPatternError ? ` Here, ${error.message}.` : '';
    throw new JavaError('java.lang.RuntimeException', `${source} is an invalid regex.${reason}`);
  }
}

/** The topics of a consumer's `--include`. @throws JavaError */
export function topicFilterOf(list: string | null, skipsInternal: boolean): TopicFilter {
  const matches = patternOf(list);
  return (topics) => topics.filter(({ isInternal, name }) => !(isInternal && skipsInternal) && matches(name));
}

/** @throws JavaError  if there is none, unless `--if-exists` is given */
export async function existing(cluster: Cluster, options: TopicsArgs): Promise<readonly string[]> {
  const names = await namesOf(cluster, options);
  const topic = options.text('topic');
  if (names.length === 0 && topic && !options.has('if-exists'))
    throw illegal(`Topic '${topic}' does not exist as expected`);
  return names;
}
