/** Runs one scenario against both brokers, step by step, and compares the results. */
import { ErrorCode } from '../../protocol';
import type { Location } from './allowed';
import { compare, type Difference, OUTCOME } from './compare';
import { interpolate, listOf, type Moment } from './evaluate';
import { apisOf, type RequestStep, type Scenario, type Step, versionsOf } from './language';
import { apiNamed, type Result, type Side, valueAt } from './side';
import { ScenarioSyntaxError } from './values';

/** Gets the result of each comparison. */
export interface Listener {
  compared(location: Location, line: number, kafka: Result, differences: readonly Difference[]): void;
  /** The scenario is wrong: Kafka does not behave as it expects. */
  wrong(scenario: string, line: number, why: string): void;
}

/** Without `ours`, only the scenario's expectations about Kafka are checked. */
export interface Pair {
  readonly kafka: Side;
  readonly ours: Side | null;
  /** Restarts both brokers. */
  restart(): Promise<void>;
}

export async function runScenario(scenario: Scenario, pair: Pair, listener: Listener): Promise<void> {
  for (const api of apisOf(scenario.steps)) apiNamed(api);
  try {
    await new Run(scenario.name, pair, listener).steps(scenario.steps);
  } finally {
    pair.kafka.close();
    pair.ours?.close();
  }
}

/** Connections and unanswered requests belong to `pair`; steps may be added one after the other. */
export class Run {
  constructor(
    readonly name: string,
    readonly pair: Pair,
    readonly listener: Listener,
  ) {}

  async steps(steps: readonly Step[]): Promise<void> {
    for (const step of steps) {
      try {
        await this.#step(step);
      } catch (error) {
        const message = error instanceof Error ? error.message : String(error);
        if (message.startsWith(`${this.name}:`)) throw error;
        throw new ScenarioSyntaxError(`${this.name}:${step.line}: ${message}`);
      }
    }
  }

  async #step(written: Step): Promise<void> {
    const isNamed = 'client' in written && written.client.startsWith('$');
    const step = isNamed ? { ...written, client: interpolate(written.client, this.pair.kafka) } : written;
    switch (step.kind) {
      case 'request':
        return this.#request(step);
      case 'receive':
        return this.#receive(step.client, step.line);
      case 'close':
        for (const side of this.#sides()) side.closeClient(step.client);
        return;
      case 'raw': {
        const moment = { nowMs: Date.now() };
        const expectsSilence = step.expect.includes('timeout');
        const results = await this.#both((side) =>
          side.sendRaw(step.client, step.bytes, moment, expectsSilence),
        );
        return this.#compare('raw', 0, step.line, step.expect, results);
      }
      case 'from':
        for (const side of this.#sides()) side.moveTo(step.client, step.address);
        return;
      case 'at':
        for (const side of this.#sides()) side.sendTo(step.client, step.node);
        return;
      case 'kill':
      case 'start':
        await Promise.all(this.#sides().map((side) => side.control(step.kind, step.node)));
        return;
      case 'restart':
        for (const side of this.#sides()) side.close();
        return this.pair.restart();
      case 'pause':
        await new Promise((resolve) => setTimeout(resolve, step.milliseconds));
        return;
      case 'for':
        for (const word of listOf(step.over, this.pair.kafka)) {
          for (const side of this.#sides()) side.variables.set(step.name, word);
          await this.steps(step.steps);
        }
    }
  }

  #sides(): readonly Side[] {
    return this.pair.ours === null ? [this.pair.kafka] : [this.pair.kafka, this.pair.ours];
  }

  async #request(step: RequestStep): Promise<void> {
    const text = step.versions.replace(/\$(\w+)/g, (_, name: string) =>
      String(this.pair.kafka.variables.get(name)),
    );
    for (const version of versionsOf(text, apiNamed(step.api).current)) {
      for (const side of this.#sides()) side.variables.set('version', version);
      const moment: Moment = { nowMs: Date.now() };
      if (step.isLater) await this.#both((side) => side.sendLater(step, version, moment));
      else {
        const results = await this.#both(async (side) => {
          const result = await side.request(step, version, moment);
          if (!isTryOut(step) && result.answer !== undefined) await settle(side, step.api, result.answer);
          return result;
        });
        this.#compare(step.api, version, step.line, step.expect, results);
      }
    }
  }

  async #receive(client: string, line: number): Promise<void> {
    const { step, version } = this.pair.kafka.oldestWaiting(client);
    const results = await this.#both((side) => side.receiveLater(client));
    this.#compare(step.api, version, line, step.expect, results);
  }

  /** Our broker may fail where Kafka does not: that is a difference, and the run goes on. */
  async #both<T>(request: (side: Side) => Promise<T>): Promise<(T | Result)[]> {
    const { kafka, ours } = this.pair;
    const failed = (error: unknown): Result => ({
      outcome: `failed: ${error instanceof Error ? error.message : error}`,
      value: null,
      codes: new Set(),
    });
    return Promise.all([request(kafka), ...(ours === null ? [] : [request(ours).catch(failed)])]);
  }

  #compare(
    api: string,
    version: number,
    line: number,
    expect: readonly string[],
    [kafka, ours]: readonly Result[],
  ): void {
    const location = { scenario: this.name, api, version };
    for (const word of expect) {
      if (!isAsExpected(kafka!, word)) {
        const codes = [...kafka!.codes].join(' ');
        this.listener.wrong(
          this.name,
          line,
          `${api} v${version}: expected ${word} of Kafka, not ${kafka!.outcome} ${codes}`,
        );
      }
    }
    // An unexpected timeout of Kafka means that the scenario is wrong.
    if (/^(timeout|never)/.test(kafka!.outcome) && !expect.includes(kafka!.outcome)) {
      this.listener.wrong(this.name, line, `${api} v${version}: Kafka: ${kafka!.outcome}`);
    }
    this.listener.compared(location, line, kafka!, ours === undefined ? [] : differencesOf(kafka!, ours));
  }
}

/** With validateOnly nothing is created. */
function isTryOut({ body }: RequestStep): boolean {
  return body.kind === 'object' && body.entries.some(([key]) => key === 'validateOnly');
}

/** After changes of topics or settings, waits until they are visible everywhere. */
async function settle(side: Side, api: string, response: unknown): Promise<void> {
  if (/^(Incremental)?AlterConfigs$/.test(api)) await side.settleConfigs();
  if (api !== 'CreateTopics' && api !== 'DeleteTopics') return;
  const list = api === 'CreateTopics' ? 'topics' : 'responses';
  const results = (valueAt(response, list) ?? []) as readonly { name: string | null; errorCode: number }[];
  const changed = results.filter(({ name, errorCode }) => name !== null && errorCode === 0);
  if (changed.length > 0)
    await side.settle(
      changed.map(({ name }) => name as string),
      api === 'CreateTopics',
    );
}

function differencesOf(kafka: Result, ours: Result): readonly Difference[] {
  if (kafka.outcome === ours.outcome) return compare(kafka.value, ours.value);
  return [{ path: OUTCOME, kafka: describe(kafka), ours: describe(ours) }];
}

function describe(result: Result): string {
  return result.value === null
    ? result.outcome
    : `${result.outcome} ${JSON.stringify(result.value).slice(0, 300)}`;
}

function isAsExpected(result: Result, word: string): boolean {
  if (result.outcome !== 'answer') return word === result.outcome;
  if (word === 'answer') return true;
  if (word === 'NONE') return [...result.codes].every((code) => code === 0);
  const code = (ErrorCode as Readonly<Record<string, number>>)[word];
  if (code === undefined) return false;
  return result.codes.has(code);
}
