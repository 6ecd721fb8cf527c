/** Loads the console, a bundle of its own. It uses this loader's schema registry, so that the registry's code exists once. */
import type { LoadConsole } from '../services/admin/server';

export const loadConsole: LoadConsole = async (context) =>
  new (await import('../services/console/server/console')).Console({
    ...context,
    loadApis: () => import('../services/in-broker/apis'),
  });
