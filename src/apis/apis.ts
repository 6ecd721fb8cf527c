/** The entry point of the bundle with the schema registry and the HTTP API. Load it with `import()`. */
import { openPort } from './ports';
import { registryOf } from './registry';
import { seedSchemas } from './schema-seeds';

export { openPort, registryOf, seedSchemas };
