/**
 * Runs test suites of other projects against one broker: `npm run compat -- suites [NAME...]`, with
 * BOOTSTRAP_SERVERS as for `npm run compat`. The tests are downloaded when they run; the lists beside this
 * file name those that must pass.
 */
import { runSuites } from '../runner';
import { kgoScramSuite, kgoSuite } from './kgo';
import { librdkafkaSuites } from './librdkafka/suites';

runSuites([kgoSuite, kgoScramSuite, ...librdkafkaSuites], process.argv.slice(2));
