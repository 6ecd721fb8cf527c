import { brokerLogs } from '../tests/support/broker-process';

/**
 * The results of a suite. A failed case is printed at once, with the brokers' logs; the runner prints the sums
 * at the end.
 */
export class Report {
  #passed = 0;
  #failed = 0;
  #skipped = 0;
  #printedLogs = '';

  constructor(readonly suite: string) {}

  get passed(): number {
    return this.#passed;
  }

  get failed(): number {
    return this.#failed;
  }

  get skipped(): number {
    return this.#skipped;
  }

  skip(name: string, reason: string): void {
    this.#skipped += 1;
    console.log(`  skipped ${this.suite}: ${name}: ${reason}`);
  }

  pass(name: string, wallMs?: number): void {
    this.#passed += 1;
    const tail = wallMs === undefined ? '' : ` (${Math.round(wallMs)} ms)`;
    console.log(`  ok ${this.suite}: ${name}${tail}`);
  }

  fail(name: string, reason: string): void {
    this.#failed += 1;
    console.log(`  not ok ${this.suite}: ${name}`);
    for (const line of reason.trimEnd().split('\n').slice(0, 40)) console.log(`      ${line}`);
    const logs = brokerLogs();
    if (logs !== this.#printedLogs) console.log(logs);
    this.#printedLogs = logs;
  }

  /** Runs one case. It fails when `body` rejects or exceeds `timeoutMs`. */
  async case(name: string, body: () => Promise<void>, timeoutMs = 180_000): Promise<void> {
    const startMs = performance.now();
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error(`not done after ${timeoutMs} ms`)), timeoutMs);
    });
    try {
      await Promise.race([body(), late]);
      this.pass(name, performance.now() - startMs);
    } catch (error) {
      this.fail(name, error instanceof Error ? (error.stack ?? error.message) : String(error));
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Reads the results of a client program in another language: lines `ok NAME`, `not ok NAME: REASON`, and a
   * last line `end`. Without that line the program has failed.
   */
  takeLines(output: string, errors: string): void {
    let ended = false;
    for (const line of output.split('\n')) {
      if (line.startsWith('ok ')) this.pass(line.slice(3));
      else if (line.startsWith('not ok ')) {
        const [name = '', ...reason] = line.slice(7).split(': ');
        this.fail(name, reason.join(': '));
      } else if (line === 'end') ended = true;
    }
    if (!ended) this.fail('the client program runs to its end', `${output}\n${errors}`.slice(-4_000));
  }
}
