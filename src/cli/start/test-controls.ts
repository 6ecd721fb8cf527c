/** Decides from the arguments and the environment whether the test controls are on, and who may use them. */
import { existsSync } from 'node:fs';
import type { BrokerConfig } from '../../config/broker-config';
import { adminHostOf, adminTokenOf } from '../../services/admin/auth';
import type { Logger } from '../../telemetry/logger';
import { type StartArguments, UsageError } from './arguments';

const VARIABLE = 'PYRALOG_TEST_CONTROLS';
const scopes: readonly string[] = ['', 'loopback', 'all'];

/**
 * Returns the arguments with `testControls` from the option or else the variable. The variable's `true` becomes
 * `token`: any address, but only with admin.token. @throws UsageError
 */
export function withTestControls(options: StartArguments, env: NodeJS.ProcessEnv): StartArguments {
  const { config, testControls } = options;
  if (testControls !== undefined) {
    if (scopes.includes(testControls)) return options;
    // The option's value is optional, so in `--test-controls server.properties` it takes the file.
    if (config === undefined && existsSync(testControls))
      return { ...options, config: testControls, testControls: '' };
    throw new UsageError(
      `--test-controls ${testControls}: expected no value, loopback or all, and there is no such file`,
    );
  }
  const value = env[VARIABLE]?.trim().toLowerCase() || 'false';
  if (value === 'false') return options;
  if (value === 'true' || scopes.includes(value))
    return { ...options, testControls: value === 'true' ? 'token' : value };
  throw new UsageError(`${VARIABLE}=${env[VARIABLE]}: expected true, loopback, all or false`);
}

/** Whether the option `--live-clients`, or else its variable, is on. @throws UsageError */
export function hasLiveClients(
  { liveClients, testControls }: StartArguments,
  env: NodeJS.ProcessEnv,
): boolean {
  const value = env.PYRALOG_LIVE_CLIENTS?.trim().toLowerCase() || 'false';
  if (value !== 'true' && value !== 'false')
    throw new UsageError(`PYRALOG_LIVE_CLIENTS=${env.PYRALOG_LIVE_CLIENTS}: expected true or false`);
  const isOn = liveClients ?? value === 'true';
  if (isOn && testControls === undefined)
    throw new UsageError(
      liveClients ? '--live-clients needs --test-controls' : `PYRALOG_LIVE_CLIENTS needs ${VARIABLE}`,
    );
  return isOn;
}

/** Whether clients of other machines may use the controls. @throws UsageError */
export function isOpenToAll(scope: string, config: BrokerConfig, logger: Logger): boolean {
  if (scope !== 'all' && scope !== 'token') return false;
  if (adminTokenOf(config) !== null) return true;
  if (scope === 'token')
    throw new UsageError(
      `${VARIABLE}=true needs admin.token (KAFKA_ADMIN_TOKEN in a container), since test controls can delete all data. To accept anyone who reaches the admin port, set ${VARIABLE}=all`,
    );
  logger.warn(
    /^(?:localhost|127\.|::1$)/.test(adminHostOf(config))
      ? 'The admin port listens on localhost only, so other machines cannot use the test controls; see --host, admin.host and admin.token'
      : 'Anyone who reaches the admin port can delete all data with the test controls; set admin.token to prevent that',
  );
  return true;
}
