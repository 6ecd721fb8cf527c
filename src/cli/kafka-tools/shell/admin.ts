/** The lifecycle of an admin tool: connects to brokers or controllers, runs, and reports errors as Java does. */

import type { Cluster } from '../../../client/cluster';
import { AuthenticationError, BrokerConnectionError, ResponseError } from '../../../client/errors';
import { JavaError, sentenceOf, TerseError, traceText, wrapped } from '../java/errors';
import { adminSettings } from './client-settings';
import { adminOf, awaitAdmin, maxWaitOf, type Settings } from './connect';
import { OptionError, type OptionTable, type ParsedOptions, text, UsageError } from './options';
import { requireOneOf, type Subcommand } from './subcommands';
import type { Terminal } from './terminal';

export const serverOptions = {
  'bootstrap-server': text('host:port,...', 'REQUIRED: the brokers to connect to'),
  'command-config': text('file', 'A properties file with client settings'),
} as const;

export const serverOrControllerOptions = {
  ...serverOptions,
  'bootstrap-server': text('host:port,...', 'The brokers to connect to'),
  'bootstrap-controller': text('host:port,...', 'The controllers to connect to, instead of brokers'),
} as const;

/**
 * Runs `work` with a connection to the cluster that the options name.
 *
 * @param call  The first call of Java's admin client, which its timeout error names.
 * @throws JavaError  Errors of requests are wrapped, as by a Java future.
 */
export async function withAdmin<T>(
  options: ParsedOptions,
  terminal: Terminal,
  call: string,
  work: (cluster: Cluster, settings: Settings) => Promise<T>,
): Promise<T> {
  const settings = await adminSettings(options, terminal);
  const controllers = options.text('bootstrap-controller');
  const cluster = await adminOf(
    controllers ?? options.text('bootstrap-server')!,
    settings,
    controllers !== null,
  );
  try {
    await awaitAdmin(cluster, terminal, call, maxWaitOf(settings));
    return await work(cluster, settings);
  } catch (error) {
    throw isRequestError(error) ? wrapped(error) : error;
  } finally {
    await cluster.close();
  }
}

export const isRequestError = (error: unknown): boolean =>
  [ResponseError, BrokerConnectionError, AuthenticationError].some((type) => error instanceof type) ||
  (error instanceof JavaError && error.exception.endsWith('.TimeoutException'));

const tellError = (error: unknown, terminal: Terminal): void =>
  terminal.tell(`${sentenceOf(error)}\n${error instanceof TerseError ? '' : traceText(error)}`);

/** Returns the exit code of `work`. Usage errors are left to the caller, which prints the options. */
export async function exitCodeOf(
  terminal: Terminal,
  work: () => Promise<unknown>,
  report: (error: unknown, terminal: Terminal) => unknown = tellError,
): Promise<number> {
  try {
    await work();
    return 0;
  } catch (error) {
    if (error instanceof UsageError || error instanceof OptionError) throw error;
    await report(error, terminal);
    return 1;
  }
}

/** A subcommand that connects to brokers or controllers. */
export const adminPart = (
  about: string,
  options: OptionTable,
  required: readonly string[],
  work: (given: ParsedOptions, terminal: Terminal) => Promise<unknown>,
  report?: (error: unknown, terminal: Terminal) => unknown,
): Subcommand => ({
  about,
  options,
  required,
  rejectsArguments: true,
  run: (parsed, terminal) => {
    requireOneOf(parsed, 'bootstrap-server', 'bootstrap-controller');
    return exitCodeOf(terminal, () => work(parsed, terminal), report);
  },
});
