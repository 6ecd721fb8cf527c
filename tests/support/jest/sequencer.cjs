// Starts the slowest files first, so that no worker is left alone with one at the end. Jest does so itself only when
// its cache has the durations of an earlier run.
const { join } = require('node:path');
const { default: JestSequencer } = require('@jest/test-sequencer');

const SLOWEST = [
  'differential/walk/walk.slow',
  'src/cli/commands/commands.slow',
  'src/migration/backup/backup.slow',
  'src/share/many-partitions.slow',
  'src/main.slow',
  'release/build.slow',
  'src/migration/mirror/admin/verify.slow',
  'src/migration/mirror/mirror.slow',
  'src/test-controls/running-clients.slow',
  'tidy/tidy',
  'src/services/console/server/budgets.slow',
  'src/services/permissions.slow',
  'src/partition/replicated/small-disks.slow',
  'src/services/console/server/agreement.slow',
  'docs/embedding.slow',
  'src/test-controls/controls.slow',
  'sim/brokers.slow',
  'protocol/batch/compression/compression',
  'src/embedded.slow',
  'src/broker/moves/throttle',
  'src/partition/replicated/chaos.slow',
  'src/broker/full-disk.slow',
  'src/broker/full-disk-cluster.slow',
  'src/broker/bootstrap-servers',
  'src/coordinator/transaction/chaos',
  'fuzz/fuzz.slow',
  'fuzz/unauthenticated',
  'sim/storage/new-segment.slow',
  'sim/operator/cut-segment.slow',
  'sim/inspect.slow',
].map((name) => join(__dirname, '../..', `${name}.test.ts`));

const rankOf = ({ path }) => (SLOWEST.includes(path) ? SLOWEST.indexOf(path) : SLOWEST.length);

module.exports = class Sequencer extends JestSequencer {
  async sort(tests) {
    return (await super.sort(tests)).sort((one, other) => rankOf(one) - rankOf(other));
  }
};
