/** A registry or proxy that runs without a broker of its own. */
export interface Service {
  /** Waits for Kafka for as long as it takes, then opens the listeners. Call `stop` even if it rejects. */
  start(): Promise<void>;
  /** After `start`. */
  readonly urls: readonly string[];
  stop(): Promise<void>;
}
