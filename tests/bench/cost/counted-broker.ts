/** A broker process that counts its work, and clients that load it in lockstep. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { encodeRequest } from '../../../protocol';
import { Connection } from '../../differential/client';
import { type BrokerProcess, startBrokerProcess } from '../../support/broker-process';
import { decodeReply } from '../../support/memory-client';
import { apiNamed, outcomeOf } from '../scaling/target';

const RESPONSE_TIMEOUT_MS = 60_000;

export interface Request {
  readonly api: string;
  readonly version: number;
  readonly body: object;
}

export interface FunctionCalls {
  /** Empty for generated code. */
  readonly url: string;
  readonly functionName: string;
  readonly startOffset: number;
  readonly count: number;
}

export interface Counts {
  readonly calls: readonly FunctionCalls[];
  readonly allocatedBytes: number;
  readonly systemCalls: number;
}

export class CountedBroker {
  readonly #connections: Connection[] = [];

  private constructor(
    private readonly broker: BrokerProcess,
    private readonly directory: string,
  ) {}

  static async start(settings: readonly string[]): Promise<CountedBroker> {
    const directory = mkdtempSync(join(tmpdir(), 'pyralog-cost-'));
    const probe = resolve('tests/bench/cost/probe.cjs');
    const overrides = settings.flatMap((setting) => ['--override', setting]);
    const broker = await startBrokerProcess({
      command: [process.execPath, '--require', probe, 'dist/pyralog.js', 'start'],
      args: ['--port', '0', '--admin-port', '-1', '--data-dir', directory, ...overrides],
      ipc: true,
      timeoutMs: RESPONSE_TIMEOUT_MS,
    });
    return new CountedBroker(broker, directory);
  }

  async stop(): Promise<void> {
    for (const connection of this.#connections) connection.close();
    await this.broker.kill();
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** The work since the previous call. Timers that the broker starts after the first call never fire. */
  async takeCounts(): Promise<Counts> {
    const { child, exited } = this.broker;
    child.send('take', () => {});
    const result = await Promise.race([once(child, 'message'), exited]);
    if (!Array.isArray(result)) throw new Error(`The broker exited.\n${this.broker.describe()}`);
    return result[0];
  }

  /** Returns the response, which may have an error. */
  async send<Response>(request: Request): Promise<Response> {
    const [response] = await this.#exchange([request]);
    return response as Response;
  }

  /** Sends each request on its own connection. @throws if a response has an error. */
  async round(requests: readonly Request[]): Promise<void> {
    for (const response of await this.#exchange(requests)) assert.equal(outcomeOf(response), 'NONE');
  }

  async #exchange(requests: readonly Request[]): Promise<unknown[]> {
    const connections = this.#connections;
    while (connections.length < requests.length)
      connections.push(await Connection.open('127.0.0.1', this.broker.port));
    // A suspended broker finds all requests in one turn of its event loop, however busy the machine is.
    if (requests.length > 1) await this.#suspend();
    for (const [at, { api, version, body }] of requests.entries()) {
      const header = { correlationId: 1, clientId: 'cost' };
      connections[at]!.send(
        Buffer.concat(encodeRequest(apiNamed(api).request, version, header, body as never)),
      );
    }
    if (requests.length > 1) this.broker.child.kill('SIGCONT');
    const responses: unknown[] = [];
    for (const [at, { api, version }] of requests.entries()) {
      const outcome = await connections[at]!.receive(RESPONSE_TIMEOUT_MS);
      if (outcome.kind !== 'answer') throw new Error(`${api}: ${outcome.kind}\n${this.broker.describe()}`);
      responses.push(decodeReply(apiNamed(api).response, version, outcome.payload));
    }
    return responses;
  }

  async #suspend(): Promise<void> {
    const { child } = this.broker;
    child.kill('SIGSTOP');
    // The signal takes effect when the process runs next.
    while (!/\) [Tt] /.test(readFileSync(`/proc/${child.pid}/stat`, 'latin1'))) await delay(1);
  }
}
