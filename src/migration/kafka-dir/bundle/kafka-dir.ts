/** The entry point of the bundle that imports and exports Kafka's log directories. Load it with `import()`. */
import { exportKafka } from '../export/export';
import { planFirstStart } from '../import/first-start';
import { importKafka } from '../import/import';
import { outdatedImport } from '../import/later-changes';
import { progressReporter } from '../reporter';

export { exportKafka, importKafka, outdatedImport, planFirstStart, progressReporter };
