/**
 * The only place in tests that constructs each of these components, so that a
 * changed constructor is adapted here.
 */

import { buildBatch, CompressionCode } from '../../protocol/batch';
import { defaultBrokerConfig } from '../../src/config/broker-config';
import { resolveTopicConfig, type TopicConfig } from '../../src/config/topic-config';
import type { Logger } from '../../src/telemetry/logger';

/** Settings of a topic with `overrides`, on a broker with default settings. */
export function topicConfig(overrides: Readonly<Record<string, string>> = {}): TopicConfig {
  return resolveTopicConfig(new Map(Object.entries(overrides)), defaultBrokerConfig());
}

/** See `BrokerOptions`. So few that the work of ordinary tests takes several turns. */
export const replicasPerTurn = 3;

/** Collects log lines as `level message`. */
export function lineLogger(lines: string[] = []): Logger {
  const log = (level: string) => (first: object | string, message?: string) => {
    lines.push(`${level} ${typeof first === 'string' ? first : message}`);
  };
  const logger: Logger = {
    debug: log('debug'),
    info: log('info'),
    warn: log('warn'),
    error: log('error'),
    child: () => logger,
  };
  return logger;
}

export interface TestBatch {
  /** `producerId/epoch/baseSequence` */
  readonly producer?: string;
  /** Timestamp of the first record. The next ones follow a millisecond apart, unless `timestamps` is set. */
  readonly timestamp?: number;
  readonly timestamps?: readonly number[];
  readonly compression?: keyof typeof CompressionCode;
  readonly isTransactional?: boolean;
}

/** A batch as clients send it, made from `key=value` words; a word without `=` is a value with a null key. */
export function textBatch(text: string, options: TestBatch = {}): Buffer {
  const [producerId, producerEpoch, baseSequence] = (options.producer ?? '-1/-1/-1').split('/').map(Number);
  const records = text.split(' ').map((word, i) => {
    const split = word.indexOf('=');
    return {
      timestamp: options.timestamps?.[i] ?? (options.timestamp ?? 1_767_225_600_000) + i,
      key: split < 0 ? null : Buffer.from(word.slice(0, split)),
      value: Buffer.from(word.slice(split + 1)),
    };
  });
  return buildBatch({
    records,
    compression: CompressionCode[options.compression ?? 'none'],
    producerId: producerId!,
    producerEpoch: producerEpoch!,
    baseSequence: baseSequence!,
    isTransactional: options.isTransactional ?? false,
  });
}
