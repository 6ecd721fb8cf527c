/** A process in which any number of clients of one library run. It reads commands and prints events, as lines of JSON. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { pythonOf } from '../../../../compat-tests/python';

export const LIBRARIES = ['KafkaJS', 'librdkafka'] as const;
export type Library = (typeof LIBRARIES)[number];

/** The first command of a client id starts its producer. The value is the label, padded with spaces. */
export interface Send {
  readonly kind: 'send';
  readonly clientId: string;
  readonly isIdempotent: boolean;
  readonly acks: -1 | 0;
  readonly topic: string;
  readonly partition: number;
  readonly label: string;
  readonly sizeBytes: number;
}

/** Starts a consumer in a group of its own, at the start of its topics. */
export interface Consume {
  readonly kind: 'consume';
  readonly clientId: string;
  readonly topics: readonly string[];
  /** After this offset, it reads the partition again from its start, so that a backlog lasts on any machine. */
  readonly rewindAt: { readonly topic: string; readonly offset: number } | null;
}

export type DriverEvent = { readonly clientId: string } & (
  | { readonly kind: 'sent'; readonly label: string; readonly tookMs: number; readonly error: string | null }
  | { readonly kind: 'read'; readonly label: string; readonly topic: string; readonly partition: number }
  | { readonly kind: 'joined' }
  | { readonly kind: 'crashed'; readonly error: string }
);

const KAFKAJS_DRIVER = 'tests/chaos/correct-programs/sick-topics/kafkajs-driver.ts';
const LIBRDKAFKA_DRIVER = 'tests/chaos/correct-programs/sick-topics/librdkafka_driver.py';

export class Driver {
  readonly #child: ChildProcess;
  readonly #listeners = new Map<string, (event: DriverEvent) => void>();
  readonly #closed: Promise<void>;

  constructor(library: Library, bootstrap: string) {
    const [program, ...args] =
      library === 'KafkaJS'
        ? [process.execPath, '--no-warnings', 'tests/support/run.cjs', KAFKAJS_DRIVER]
        : [pythonOf('librdkafka'), '-B', LIBRDKAFKA_DRIVER];
    const child = spawn(program!, [...args, bootstrap], { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#child = child;
    // A write fails only after the exit, which is reported.
    child.stdin.on('error', () => {});
    createInterface(child.stdout).on('line', (line) => {
      const event = JSON.parse(line) as DriverEvent;
      this.#listeners.get(event.clientId)?.(event);
    });
    this.#closed = new Promise((resolve) =>
      child.once('close', (code, signal) => {
        for (const [clientId, listener] of this.#listeners)
          listener({ clientId, kind: 'crashed', error: `the process has exited with ${signal ?? code}` });
        resolve();
      }),
    );
  }

  listen(clientId: string, listener: (event: DriverEvent) => void): void {
    this.#listeners.set(clientId, listener);
  }

  command(command: Send | Consume): void {
    this.#child.stdin!.write(`${JSON.stringify(command)}\n`);
  }

  /** The process exits at the end of its input, whatever its clients still retry. */
  close(): Promise<void> {
    this.#listeners.clear();
    this.#child.stdin!.end();
    return this.#closed;
  }
}
