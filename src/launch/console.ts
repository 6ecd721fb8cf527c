/** Loads the console, a bundle of its own. It uses this loader's schema registry, so that the registry's code exists once. */
import type { LoadConsole } from '../services/admin/server';
import type { LoadSchemas } from '../test-controls/records/schemas';

const load = () => import('../services/console/server/console');
const loadApis = () => import('../services/in-broker/apis');

export const loadConsole: LoadConsole = async (context) =>
  new (await load()).Console({ ...context, loadApis });

export const loadRecordSchemas: LoadSchemas = async (broker) =>
  (await load()).recordSchemasOf(broker, loadApis);
