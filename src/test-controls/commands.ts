/**
 * The test commands available over HTTP and on the command line. Data only, so that the CLI need not load the
 * broker.
 */

/**
 * `lines`: on the command line, a file with one JSON value per line. `data` and `json` take any value, and the command
 * checks it; on the command line the first is a text, and the second is JSON or else a text.
 */
export type Kind = 'text' | 'duration' | 'texts' | 'number' | 'numbers' | 'flag' | 'lines' | 'data' | 'json';

export interface Value {
  readonly kind: Kind;
  readonly describe: string;
}

export interface TestCommand {
  readonly describe: string;
  /** The value that may follow the command as a positional argument; in brackets if optional. */
  readonly first?: string;
  readonly values: Readonly<Record<string, Value>>;
}

const value = (kind: Kind, describe: string): Value => ({ kind, describe });

const duration = value('duration', 'Milliseconds, or a duration such as 30s, 2h, 7d');
const state = value('text', 'Name of the snapshot');
const topic = value('text', 'Topic');
const group = value('text', 'Group id');
const node = value('number', 'Its node.id');
const faultId = value('number', 'The id that `fault` returned');
const dryRun = value('flag', 'List the partitions with records that are affected, and change nothing');
const setupName = value('text', 'Name of the setup');
const afterFailure = value('flag', 'The last test failed, and may have left work and clients behind');
const timeout = value(
  'duration',
  'Real time to wait: milliseconds, or a duration such as 5s; by default 30s',
);

const ruleValues: Readonly<Record<string, Value>> = {
  api: value('texts', 'Kafka API names, such as Produce; by default every API'),
  topic: value('text', 'Only requests for this topic'),
  partition: value('number', 'Only requests for this partition'),
  group: value('text', 'Only requests of this group'),
  transaction: value('text', 'Only requests of this transactional id'),
  clientId: value('text', 'Only requests with this client id'),
  connection: value('number', 'Only requests on this connection'),
  node: value('number', 'Only on this broker'),
  disk: value('text', 'Disk fault: full, failing or slow'),
  link: value('numbers', 'Network fault between these two brokers of this process, such as 0,1'),
  error: value(
    'text',
    'Respond with this error, such as NOT_LEADER_OR_FOLLOWER, without handling the request',
  ),
  close: value('flag', 'Close the connection without handling the request'),
  silence: value('flag', 'Drop the request without a response'),
  loseAnswer: value('flag', 'Handle the request, then close the connection instead of responding'),
  delay: value('text', 'Wait before handling the request: milliseconds, or a duration such as 2s'),
  throttle: value('text', 'Set this throttle time in the response'),
  skip: value('number', 'Let this many matching requests through first'),
  times: value('number', 'Expire after affecting this many requests'),
  probability: value('number', 'Affect requests with this probability, from 0 to 1'),
  seed: value('number', 'Random seed, to make --probability repeatable'),
};

const sideValues = (side: string): Readonly<Record<string, Value>> => ({
  [side]: value('data', `The ${side}; by default null`),
  [`${side}Json`]: value('text', `The ${side} as JSON, whose numbers keep all their digits`),
  [`${side}Base64`]: value('text', `The bytes of the ${side}`),
  [`${side}Schema`]: value('json', `Encode the ${side} with this subject, schema id, or {"schema": …}`),
});

export const words: Readonly<Record<string, TestCommand>> = {
  send: {
    describe: 'Write one record',
    first: 'topic',
    values: {
      topic,
      ...sideValues('key'),
      ...sideValues('value'),
      headers: value('json', 'Headers, such as {"source":"shop"}'),
      partition: value('number', 'By default that of the key, or 0 without a key'),
      timestamp: value('text', "Unix milliseconds, or a time with its zone; by default the broker's time"),
    },
  },
  'wait-for-records': {
    describe: 'Wait until a topic has committed records, and print them',
    first: 'topic',
    values: {
      topic,
      count: value('number', 'Wait for at least this many; by default 1'),
      key: value('text', 'Only records with this key'),
      contains: value('text', 'Only records whose decoded value contains this text'),
      headers: value('json', 'Only records with these headers, such as {"source":"shop"}'),
      rejected: value('number', 'For a condition of your own: how many records of the last result failed it'),
      timeout,
    },
  },
  time: { describe: 'Show the time of the broker', values: {} },
  status: {
    describe: 'Show the time, the nodes whose disks have failed, and whether a recording runs',
    values: {},
  },
  advance: {
    describe: 'Advance the clock, and run everything that becomes due',
    first: 'duration',
    values: { duration },
  },
  freeze: { describe: 'Stop the clock', values: {} },
  resume: { describe: 'Restart the clock', values: {} },
  'reset-clock': { describe: 'Return to real time, and keep the data', values: {} },
  'apply-retention': {
    describe: 'Apply retention now',
    first: '[topic]',
    values: { topic, dryRun },
  },
  compact: { describe: 'Compact a topic now', first: 'topic', values: { topic, dryRun } },
  fault: { describe: 'Inject a fault', values: ruleValues },
  faults: { describe: 'List the injected faults and their counters', values: {} },
  'remove-fault': {
    describe: 'Remove one fault, or all',
    first: '[id]',
    values: { id: faultId },
  },
  'wait-for-fault': {
    describe: 'Wait until a fault has hit',
    first: 'id',
    values: { id: faultId, hits: value('number', 'Number of hits to wait for; by default 1'), timeout },
  },
  'wait-for-stable-group': {
    describe: 'Wait until a group has started, so that it gets the next record',
    first: 'group',
    values: { group, members: value('number', 'Also wait for exactly this many members'), timeout },
  },
  'wait-for-zero-lag': {
    describe: 'Wait until a group has committed or acknowledged every record',
    first: 'group',
    values: {
      group,
      topic: value('text', 'Check this topic instead of those that the group reads'),
      timeout,
    },
  },
  'stop-node': { describe: 'Shut one node down gracefully', first: 'node', values: { node } },
  'start-node': {
    describe: 'Start a stopped node on its port and data, or restart one whose disk has failed',
    first: 'node',
    values: { node },
  },
  snapshot: { describe: 'Save a snapshot of the data', first: 'name', values: { name: state } },
  snapshots: { describe: 'List the snapshots', values: {} },
  restore: { describe: 'Restore a snapshot', first: 'name', values: { name: state, dryRun } },
  record: { describe: 'Start recording client requests', values: {} },
  recorded: { describe: 'Stop recording, and print the recording', values: {} },
  replay: {
    describe: 'Send recorded requests again, and report responses that differ',
    first: 'recording',
    values: {
      recording: value('lines', 'What `recorded` has printed'),
      timed: value('flag', 'Keep the original timing instead of sending requests as fast as possible'),
      strict: value('flag', 'Report differences as an error instead of a list'),
    },
  },
  explain: {
    describe: 'Explain a group, a topic, a transaction or the disk usage; by default, give an overview',
    values: {
      group: value('text', 'Members, membership changes and lag of this group'),
      topic: value('text', 'Uncommitted, retained and rejected records of this topic'),
      transaction: value('text', 'State of this transactional id, and the partitions that it blocks'),
      disk: value('flag', 'Disk usage by topic'),
    },
  },
  'begin-setup': {
    describe: "Count new topics and consumers as the application's",
    first: '[name]',
    values: { name: setupName, afterFailure },
  },
  'end-setup': { describe: "Count new topics and consumers as a test's again", values: {} },
  'release-setup': {
    describe: "Stop counting the topics of a setup as the application's",
    first: 'name',
    values: { name: setupName },
  },
  'begin-test': { describe: 'End the setup or the last test; resets then no longer end tests', values: {} },
  reset: {
    describe: 'Delete all data and faults, and return to real time',
    values: { dryRun, afterFailure },
  },
};
