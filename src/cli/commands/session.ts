/** Shared by all commands that connect to a broker: options, connection, exit code. */

import type { Argv } from 'yargs';
import { Cluster, parseBootstrap } from '../../client/cluster';
import { AuthenticationError } from '../../client/errors';
import { optionWith } from '../../text/command-line';
import { printable } from '../../text/printable';
import type { Cell } from './output';
import { ArgumentError, errorText, jsonText, tableText, tell, write } from './output';
import { protectionOf, type SecurityArguments, withSecurityOptions } from './security-options';

export interface SessionArguments extends SecurityArguments {
  readonly bootstrap: string;
  readonly timeout: number;
  readonly json: boolean;
}

/** Names the brokers for commands without `--bootstrap`. */
export const BOOTSTRAP_VARIABLE = 'PYRALOG_BOOTSTRAP';
const DEFAULT_BOOTSTRAP = 'localhost:9092';

export const defaultBootstrap = (): string => process.env[BOOTSTRAP_VARIABLE] || DEFAULT_BOOTSTRAP;

export const timeoutOption = {
  type: 'number',
  default: 10_000,
  describe: 'Request timeout in milliseconds',
} as const;

export function withSessionOptions<T>(command: Argv<T>): Argv<T & SessionArguments> {
  return withSecurityOptions(command)
    .option('bootstrap', {
      alias: ['b', 'bootstrap-server'],
      type: 'string',
      default: defaultBootstrap(),
      defaultDescription: `$${BOOTSTRAP_VARIABLE}, or ${DEFAULT_BOOTSTRAP}`,
      describe: 'Bootstrap servers: host:port, separated by commas',
    })
    .option('timeout', timeoutOption)
    .option('json', { type: 'boolean', default: false, describe: 'Print JSON' });
}

/** Node's timers overflow at 24 days, and other waits are added to this timeout. */
const TIMEOUT_MAX_MS = 24 * 3_600_000;

/** @throws ArgumentError */
export function checkTimeout(timeoutMs: number): void {
  if (!(timeoutMs > 0 && timeoutMs <= TIMEOUT_MAX_MS))
    throw new ArgumentError(`--timeout ${timeoutMs}: expected milliseconds, up to a day`);
}

/** The options with which another command connects as this one has. None of them holds a secret. */
export function connectionOptions(argv: SessionArguments): string[] {
  const values = {
    '-b': argv.bootstrap === defaultBootstrap() ? undefined : argv.bootstrap,
    '--command-config': argv.commandConfig,
    '--ca': argv.ca,
    '--cert': argv.cert,
    '--sasl': argv.sasl,
    '--sasl-mechanism': argv.saslMechanism,
    '--sasl-password-file': argv.saslPasswordFile,
  };
  const given = Object.entries(values).flatMap(([option, value]) =>
    value === undefined ? [] : optionWith(option, value),
  );
  return argv.tls ? [...given, '--tls'] : given;
}

export interface Session {
  readonly cluster: Cluster;
  readonly isJson: boolean;
  table(columns: readonly string[], rows: readonly (readonly Cell[])[]): Promise<unknown>;
  /** Prints the value with --json, the result of `readable` without. */
  show(value: unknown, readable: () => Promise<unknown>): Promise<unknown>;
  line(text: string): Promise<unknown>;
  /** Reports a partial failure; the rest of the work goes on, and the exit code is 1. */
  failed(error: unknown): void;
}

/** Runs `work` with a connection to the cluster; exit code 1 and one line on standard error when it fails. */
export async function inSession(
  argv: SessionArguments,
  work: (session: Session) => Promise<void>,
  isSettingApplied?: (key: string) => boolean,
): Promise<void> {
  const failed = (error: unknown): void => {
    tell(errorText(error));
    const usesDefault = argv.sasl !== undefined && argv.saslMechanism === undefined;
    if (usesDefault && error instanceof AuthenticationError && error.code === 'SASL')
      tell(
        'pyralog: --sasl uses SCRAM-SHA-512. For a user of a JAAS configuration, add --sasl-mechanism PLAIN\n',
      );
    process.exitCode = 1;
  };
  let cluster: Cluster | null = null;
  try {
    const bootstrap = parseBootstrap(argv.bootstrap);
    if (bootstrap === null)
      throw new ArgumentError(`--bootstrap ${argv.bootstrap}: expected host:port, separated by commas`);
    checkTimeout(argv.timeout);
    const protection = await protectionOf(argv, bootstrap, isSettingApplied);
    cluster = new Cluster({ ...protection, bootstrap, clientId: 'pyralog-cli', timeoutMs: argv.timeout });
    await work({
      cluster,
      isJson: argv.json,
      table: (columns, rows) => write(tableText(columns, rows)),
      show: (value, readable) => (argv.json ? write(jsonText(value)) : readable()),
      line: (text) => write(`${printable(text)}\n`),
      failed,
    });
  } catch (error) {
    failed(error);
  } finally {
    // Requests that ran beside a failed one would otherwise reconnect, and keep the process alive.
    cluster?.destroy();
  }
}

/** Parses `key=value` arguments. A malformed one is not quoted: it may be a password. @throws ArgumentError */
export function parsePairs(option: string, args: readonly string[]): readonly (readonly [string, string])[] {
  return args.map((word, index) => {
    const equals = word.indexOf('=');
    if (equals <= 0) throw new ArgumentError(`${option} number ${index + 1}: expected key=value`);
    return [word.slice(0, equals), word.slice(equals + 1)];
  });
}

/** More partitions than any cluster has. */
const PARTITION_MAX = 1_000_000;

/** Parses `0,2,5-7`; null when the option is missing. @throws ArgumentError */
export function parsePartitions(option: string, text: string | undefined): readonly number[] | null {
  if (text === undefined) return null;
  const partitions = new Set<number>();
  for (const part of text.split(',')) {
    const match = /^\s*(\d+)(?:-(\d+))?\s*$/.exec(part);
    const first = Number(match?.[1]);
    const last = Number(match?.[2] ?? match?.[1]);
    if (!(first <= last && last <= PARTITION_MAX))
      throw new ArgumentError(`${option} ${text}: expected numbers such as 0,2,5-7`);
    for (let index = first; index <= last; index++) partitions.add(index);
  }
  return [...partitions];
}
