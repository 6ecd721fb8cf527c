import type { BrokerConfig } from '../../config/broker-config';

/** The broker's settings for transactions, read once. */
export interface TransactionSettings {
  readonly timeoutMsMax: number;
  readonly abortIntervalMs: number;
  readonly idExpirationMs: number;
  readonly idExpirationIntervalMs: number;
  /** How long a producer's next transaction may wait for the markers of the previous one. */
  readonly maxWaitMs: number;
  /** Backoff before retrying markers or log writes. */
  readonly retryMs: number;
  /** Timeout for committing a state transition. */
  readonly logTimeoutMs: number;
}

export function transactionSettings(config: BrokerConfig): TransactionSettings {
  return {
    timeoutMsMax: config.int('transaction.max.timeout.ms'),
    abortIntervalMs: config.int('transaction.abort.timed.out.transaction.cleanup.interval.ms'),
    idExpirationMs: config.int('transactional.id.expiration.ms'),
    idExpirationIntervalMs: config.int('transaction.remove.expired.transaction.cleanup.interval.ms'),
    maxWaitMs: config.int('add.partitions.to.txn.retry.backoff.max.ms'),
    retryMs: config.int('add.partitions.to.txn.retry.backoff.ms'),
    logTimeoutMs: config.int('request.timeout.ms'),
  };
}
