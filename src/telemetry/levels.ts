/** Log levels that can be changed at run time (KIP-412). They are lost at a restart. */
import type { Logger } from './logger';

export const logLevels = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL'] as const;
export type LogLevel = (typeof logLevels)[number];

/** Its level applies to all loggers without their own. */
export const ROOT_LOGGER = 'root';

export class LogLevels {
  readonly #sink: Logger;
  /** Levels by logger; null uses the root's. */
  readonly #levels = new Map<string, LogLevel | null>();
  readonly #initial: LogLevel;

  /** @param sink  Receives all lines that pass. If its own level is higher, it drops some of them. */
  constructor(sink: Logger, initial: LogLevel = 'INFO') {
    this.#sink = sink;
    this.#initial = initial;
    this.#levels.set(ROOT_LOGGER, initial);
  }

  get names(): readonly string[] {
    return [...this.#levels.keys()];
  }

  has(name: string): boolean {
    return this.#levels.has(name);
  }

  /** Effective level of an existing logger. */
  level(name: string): LogLevel {
    return this.#levels.get(name) ?? this.#levels.get(ROOT_LOGGER) ?? this.#initial;
  }

  /** Sets the level of an existing logger; null uses the root's. The root itself needs a level. */
  setLevel(name: string, level: LogLevel | null): void {
    this.#levels.set(name, level);
  }

  /** Returns a logger that checks the current level of `name` for each line. */
  named(name: string): Logger {
    if (!this.#levels.has(name)) this.#levels.set(name, null);
    return this.#gated(name, this.#sink);
  }

  #gated(name: string, sink: Logger): Logger {
    const gate = (method: 'debug' | 'info' | 'warn' | 'error', severity: LogLevel): Logger['info'] => {
      const rank = logLevels.indexOf(severity);
      return (first: string | object, message?: string): void => {
        if (rank < logLevels.indexOf(this.level(name))) return;
        if (typeof first === 'string') sink[method](first);
        else sink[method](first, message ?? '');
      };
    };
    return {
      debug: gate('debug', 'DEBUG'),
      info: gate('info', 'INFO'),
      warn: gate('warn', 'WARN'),
      error: gate('error', 'ERROR'),
      child: (bindings) => this.#gated(name, sink.child(bindings)),
    };
  }
}
