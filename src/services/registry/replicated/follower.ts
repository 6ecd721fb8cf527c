/**
 * Keeps a broker's copy of the registry's state in step with the committed log. It always reads from the leader, so it
 * works alike on brokers with and without a replica, and never sees an uncommitted record.
 */
import { ErrorCode } from '../../../../protocol';
import { crcOf, nextOffsetOf } from '../../../../protocol/batch';
import {
  type LogRequest,
  type LogRequestKind,
  type LogResponse,
  NO_BATCHES,
  POLL_MS,
} from '../../../replicated/schema-log/messages';
import { RegistryErrorCode } from '../state/errors';
import { type LogClient, TransientError } from './log-client';
import { LogState } from './log-state';
import type { SchemasTopic } from './topic';

/** Short, so that a request to a deposed leader leaves time for one to the next. */
export const REQUEST_TIMEOUT_MS = 2_000;

export class Follower {
  /** Replaced by a complete later state when the log had to be read again. */
  current = new LogState(null);
  readonly #client: LogClient;
  readonly #topic: SchemasTopic;
  readonly #onChange: (current: LogState) => void;
  /** The log no longer continues `current`. */
  #isOutdated = false;
  /** The source whose log is known to contain `current`; see `#sourceOf`. */
  #confirmedSource = '';
  #loading: Promise<void> | null = null;

  constructor(client: LogClient, topic: SchemasTopic, onChange: (current: LogState) => void) {
    this.#client = client;
    this.#topic = topic;
    this.#onChange = onChange;
  }

  /**
   * Reads up to the leader's high watermark, and returns the leader's epoch; null if there is no topic.
   *
   * @throws RegistryError
   */
  async read(kind: 'poll' | 'read' | 'take-turn'): Promise<number | null> {
    for (;;) {
      const topicId = await this.#topic.find();
      if (topicId === null) {
        if (this.current.topicId !== null && this.#topic.image === undefined)
          this.current = new LogState(null);
        return null;
      }
      if (this.#isOutdated || this.current.topicId !== topicId) {
        this.#loading ??= this.#load(topicId).finally(() => {
          this.#loading = null;
        });
        await this.#loading;
        continue;
      }
      const { current } = this;
      const timeoutMs = REQUEST_TIMEOUT_MS + (kind === 'poll' ? POLL_MS : 0);
      const response = await this.#client.send(requestAt(current, kind), timeoutMs);
      const source = this.#sourceOf(response);
      if (source !== this.#confirmedSource && response.errorCode === ErrorCode.NONE) {
        const isContained = await this.#isInLog(current);
        if (current !== this.current) continue;
        if (!isContained) {
          this.#isOutdated = true;
          continue;
        }
        this.#confirmedSource = source;
      }
      if (this.take(current, response) && current.offset >= response.highWatermark)
        return response.leaderEpoch;
    }
  }

  /** Applies the response to a request of `state`. Returns whether that state is still the current one. */
  take(state: LogState, response: LogResponse): boolean {
    if (state !== this.current) return false;
    const isContinued = response.errorCode === ErrorCode.NONE && state.apply(response);
    if (!isContinued) this.#isOutdated = true;
    this.#onChange(state);
    return isContinued;
  }

  /** Stays the same while one leader responds without interruption. */
  #sourceOf({ leaderEpoch }: LogResponse): string {
    return `${this.#client.interruptionCount} ${leaderEpoch}`;
  }

  /** Two histories can have the same offsets and leader epochs, so the last batch is compared. */
  async #isInLog(state: LogState): Promise<boolean> {
    const { lastCrc, offset } = state;
    if (offset === 0) return true;
    const request = { ...requestAt(state, 'read'), offset: offset - 1, lastEpoch: -1 };
    const { batches } = await this.#client.send(request, REQUEST_TIMEOUT_MS);
    return batches.length > 0 && nextOffsetOf(batches, 0) === offset && crcOf(batches, 0) === lastCrc;
  }

  /** Reads the whole log from one leader, between two compactions: otherwise a tombstone could be missed. */
  async #load(topicId: string): Promise<void> {
    const loaded = new LogState(topicId);
    let source: string | undefined;
    let firstSource: string | undefined;
    while (!loaded.isLoaded) {
      const response = await this.#client.send(requestAt(loaded, 'read'), REQUEST_TIMEOUT_MS);
      const from = `${response.leaderEpoch} ${response.cleanedOffset}`;
      source ??= from;
      firstSource ??= this.#sourceOf(response);
      if (response.errorCode !== ErrorCode.NONE || from !== source)
        throw new TransientError(
          RegistryErrorCode.STORE_ERROR,
          'The log changed while the schemas were loading',
        );
      loaded.apply(response);
      loaded.isLoaded = loaded.offset >= response.highWatermark;
    }
    this.current = loaded;
    this.#confirmedSource = firstSource!;
    this.#isOutdated = false;
    this.#onChange(loaded);
  }
}

export const requestAt = (
  { lastEpoch, leaderEpoch, offset, topicId }: LogState,
  kind: LogRequestKind,
): LogRequest => ({
  kind,
  topicId: topicId!,
  offset,
  lastEpoch,
  leaderEpoch,
  batches: NO_BATCHES,
});
