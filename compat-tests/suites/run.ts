/**
 * Runs test suites of other projects against one broker: `npm run compat -- suites [NAME...]`, with
 * BOOTSTRAP_SERVERS as for `npm run compat`. The tests are downloaded when they run; the lists beside this
 * file name those that must pass.
 */
import { runSuites } from '../runner';
import { kgoSuite } from './kgo';
import { librdkafkaTests, librdkafkaTestsOfMissingTopics } from './librdkafka';

runSuites([kgoSuite, librdkafkaTests, librdkafkaTestsOfMissingTopics], process.argv.slice(2));
