/** Clients of others, as members of one group. */
import { franzGoSuite } from '../../../compat-tests/franz-go/suite';
import { programOf } from '../../../compat-tests/go';
import { javaArguments } from '../../../compat-tests/java/tools';
import { fetchJars } from '../../../compat-tests/jvm';
import { installClient } from '../../../compat-tests/kafka-javascript/install';
import { installPlatformatic, platformaticFolder } from '../../../compat-tests/platformatic/install';
import { prepareEnvironment, pythonOf } from '../../../compat-tests/python';
import { cacheFolder } from '../../../compat-tests/suite';

export const TOPIC = 'shared';
export const GROUP = 'mixed';

export interface Make {
  prepare(): Promise<void>;
  /** A program that prints an event in JSON for each record, and ends in order after SIGTERM. */
  words(bootstrap: string): readonly [command: string, ...words: readonly string[]];
}

const java = (...[name, args]: Parameters<typeof javaArguments>): Make => ({
  prepare: () => fetchJars('java'),
  words: (bootstrap) => ['java', ...javaArguments(name, [...args, '--bootstrap-server', bootstrap])],
});

export const javaConsumer = (protocol: 'classic' | 'consumer'): Make =>
  java('kafka-verifiable-consumer', [
    '--topic',
    TOPIC,
    '--group-id',
    GROUP,
    '--group-protocol',
    protocol,
    '--reset-policy',
    'earliest',
    '--verbose',
  ]);

export const javaShareConsumer = (mode: 'explicit' | 'implicit'): Make =>
  java('ShareWorker.java', [TOPIC, GROUP, mode]);

/** Of the consumer protocol. */
export const makes: Readonly<Record<string, Make>> = {
  java: javaConsumer('consumer'),
  librdkafka: {
    prepare: () => prepareEnvironment('librdkafka'),
    words: (bootstrap) => [
      pythonOf('librdkafka'),
      'compat-tests/librdkafka/follow.py',
      bootstrap,
      GROUP,
      TOPIC,
    ],
  },
  'franz-go': {
    prepare: () => franzGoSuite.prepare(),
    words: (bootstrap) => [programOf('franz-go'), 'follow', bootstrap, GROUP, TOPIC],
  },
  'kafka-javascript': {
    prepare: installClient,
    words: (bootstrap) => [
      process.execPath,
      'compat-tests/kafka-javascript/follow.cjs',
      cacheFolder('kafka-javascript'),
      bootstrap,
      GROUP,
      TOPIC,
    ],
  },
  platformatic: {
    prepare: installPlatformatic,
    words: (bootstrap) => [
      process.execPath,
      'compat-tests/platformatic/follow.cjs',
      platformaticFolder(),
      bootstrap,
      GROUP,
      TOPIC,
    ],
  },
};
