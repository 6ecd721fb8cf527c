/** Sends the log entries of an embedded broker to standard error or to a callback. */

import type { Logger } from '../telemetry/logger';
import { LogOutput, StreamTarget } from '../telemetry/output';

type Level = 'debug' | 'info' | 'warn' | 'error';

interface Entry {
  readonly level: Level;
  readonly message: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** As in the options: the minimum level for standard error, or a callback that receives every entry. */
export type LogChoice = Level | 'silent' | ((entry: Entry) => void);

const severity: Readonly<Record<Level | 'silent', number>> = {
  debug: 0,
  info: 1,
  warn: 2,
  error: 3,
  silent: 4,
};

export function loggerOf(log: LogChoice): Logger {
  return typeof log === 'function'
    ? loggerTo(log, severity.debug, {})
    : loggerTo(standardErrorLog(), severity[log], {});
}

function loggerTo(take: (entry: Entry) => void, least: number, bindings: object): Logger {
  const at = (level: Level) => (first: object | string, message?: string) => {
    if (severity[level] < least) return;
    const own = typeof first === 'string' ? {} : first;
    const entry = {
      level,
      message: typeof first === 'string' ? first : message!,
      fields: { ...bindings, ...own },
    };
    try {
      take(entry);
    } catch (error) {
      // The error belongs to the embedding program: it is rethrown outside the broker, which keeps running.
      process.nextTick(() => {
        throw error;
      });
    }
  };
  return {
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    child: (more) => loggerTo(take, least, { ...bindings, ...more }),
  };
}

function standardErrorLog(): (entry: Entry) => void {
  const output = new LogOutput(new StreamTarget(process.stderr), (lostLines) =>
    entryLine({ level: 'warn', message: `${lostLines} log lines were dropped here`, fields: {} }),
  );
  return (entry) => output.write(entryLine(entry));
}

function entryLine({ level, message, fields }: Entry): string {
  const rest = Object.keys(fields).length === 0 ? '' : ` ${JSON.stringify(fields)}`;
  return `pyralog ${level}: ${message}${rest}\n`;
}
