/** The entry point of the bundle with the schema registry and the HTTP API. Load it with `import()`. */

import { openPort } from './ports';
import { registryOf } from './registry';
import { registryHandlerOf } from './registry-api';
import { restSchemasOf } from './rest-schemas';
import { createSchemaChecker } from './schema-checker';
import { seedSchemas } from './schema-seeds';
import { subjectAccessOf } from './subject-access';

export {
  createSchemaChecker,
  openPort,
  registryHandlerOf,
  registryOf,
  restSchemasOf,
  seedSchemas,
  subjectAccessOf,
};
