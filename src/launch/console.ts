/** Loads the console, a bundle of its own. It uses this loader's schema registry, so that the registry's code exists once. */
import type { LoadConsole } from '../http/server';

export const loadConsole: LoadConsole = async (context) =>
  new (await import('../console/console')).Console({ ...context, loadApis: () => import('../apis/apis') });
