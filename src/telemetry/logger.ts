/** Logging: readable lines on a terminal, else one JSON object per line. */

import { pino } from 'pino';
import { printable } from '../text/printable';
import type { EventLogger } from './events';
import { type LineTarget, LogOutput } from './output';

/** The part of pino that the broker uses. Tests replace it. */
export interface Logger extends EventLogger {
  child(bindings: Record<string, string | number>): Logger;
}

export interface LoggerOptions {
  readonly level: 'debug' | 'info' | 'warn' | 'error' | 'silent';
  readonly readable: boolean;
  readonly target: LineTarget;
}

export function createLogger({ level, readable, target }: LoggerOptions): Logger {
  const options = { level, base: null, timestamp: pino.stdTimeFunctions.isoTime };
  const format = readable ? terminalFormat() : (line: string): string => line;
  let formatted = '';
  const losses = pino(options, {
    write: (line) => {
      formatted = format(line);
    },
  });
  const output = new LogOutput(target, (lostLines) => {
    losses.warn({ lostLines }, `${lostLines} log lines were dropped here: they could not be written in time`);
    return formatted;
  });
  return pino(options, { write: (line) => output.write(format(line)) });
}

function terminalFormat(): (line: string) => string {
  // pino-pretty takes 20 ms to load, so it is loaded only for a terminal.
  const { prettyFactory } = require('pino-pretty') as typeof import('pino-pretty');
  return prettyFactory({
    colorize: true,
    ignore: 'pid,hostname',
    translateTime: 'SYS:HH:MM:ss.l',
    messageFormat: (entry, key) => printable(String(entry[key] ?? '')),
  });
}
