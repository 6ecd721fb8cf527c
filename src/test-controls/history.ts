/** A bounded history for `explain`: the brokers' log lines and the records that they rejected. */
import { ErrorCode, errorName, type ProduceResponse } from '../../protocol';
import type { Logger } from '../telemetry/logger';

const EVENTS_MAX = 2_000;
/** Names and messages of clients may be long. */
const WORDS_LENGTH_MAX = 500;

interface Event {
  readonly atMs: number;
  readonly words: string;
}

export class History {
  readonly #nowMs: () => number;
  readonly #events: Event[] = [];

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  add(message: string): void {
    this.#events.push({ atMs: this.#nowMs(), words: message.slice(0, WORDS_LENGTH_MAX) });
    if (this.#events.length >= 2 * EVENTS_MAX) this.#events.splice(0, EVENTS_MAX);
  }

  /** Called when the brokers are restored to a state before these events. */
  clear(): void {
    this.#events.length = 0;
  }

  /** The latest events that name `subject`, oldest first, with their times. */
  about(subject: string, countMax = 20): readonly string[] {
    const escaped = subject.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
    const named = new RegExp(`(?<![\\w.])${escaped}(?![\\w.]*\\w)`);
    return this.#events
      .filter(({ words }) => named.test(words))
      .slice(-countMax)
      .map(({ atMs, words }) => `${new Date(atMs).toISOString()} ${words}`);
  }

  /** Forwards every entry, and records it. */
  logger(real: Logger): Logger {
    const at = (level: 'debug' | 'info' | 'warn' | 'error'): Logger['info'] => {
      return (first: string | object, message?: string): void => {
        this.add(typeof first === 'string' ? first : (message ?? ''));
        if (typeof first === 'string') real[level](first);
        else real[level](first, message ?? '');
      };
    };
    return {
      debug: at('debug'),
      info: at('info'),
      warn: at('warn'),
      error: at('error'),
      child: (bindings) => this.logger(real.child(bindings)),
    };
  }

  /** @param nameOfTopic  From version 13 on, a response identifies topics by id. */
  refusedRecords(
    clientId: string | null,
    { responses }: Pick<ProduceResponse, 'responses'>,
    nameOfTopic: (topicId: string) => string,
  ): void {
    for (const { name, partitionResponses, topicId } of responses) {
      for (const { errorCode, errorMessage, index } of partitionResponses) {
        if (errorCode === ErrorCode.NONE) continue;
        const why = errorMessage === null || errorMessage === undefined ? '' : `: ${errorMessage}`;
        this.add(
          `${name || nameOfTopic(topicId)}-${index} refused records of client ${clientId ?? ''}: ${errorName(errorCode)}${why}`,
        );
      }
    }
  }
}
