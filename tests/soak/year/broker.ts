/** The broker of the run: its process, its virtual clock and its directory. */
import { readdirSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { buildSync } from 'esbuild';
import { BrokerProcess } from '../../support/broker-process';
import { freePorts } from '../../support/ports';
import { Client } from './client';
import { AS_IN_IMAGE, ContainerProcess } from './container';
import type { PreloadSettings, Reading } from './preload';

export interface AgingBrokerOptions {
  readonly folder: string;
  readonly memoryMib: number;
  /** null: an ordinary process, which is told the limit. */
  readonly image: string | null;
  readonly overrides: readonly string[];
  readonly isProfiled: boolean;
}

export class AgingBroker {
  readonly #options: AgingBrokerOptions;
  readonly #preload: string;
  readonly #data: string;
  #process: BrokerProcess | null = null;
  readonly #clients = new Map<string, Promise<Client>>();
  #adminPort = 0;
  #readingPort = 0;
  #aheadMs = 0;

  constructor(options: AgingBrokerOptions) {
    this.#options = options;
    this.#preload = join(options.folder, 'preload.cjs');
    this.#data = join(options.folder, 'data');
    buildSync({
      entryPoints: ['tests/soak/year/preload.ts'],
      outfile: this.#preload,
      bundle: true,
      platform: 'node',
    });
  }

  get nowMs(): number {
    return Date.now() + this.#aheadMs;
  }

  get isRunning(): boolean {
    return this.#process?.isRunning ?? false;
  }

  /** Resolves when all groups and transactions are loaded. */
  async start(): Promise<void> {
    const { folder, image, isProfiled, memoryMib } = this.#options;
    const [kafkaPort, readingPort] = (await freePorts(2)) as [number, number];
    this.#readingPort = readingPort;
    const settings: PreloadSettings = {
      port: this.#readingPort,
      kafkaPort,
      isProfiled,
      aheadMs: this.#aheadMs,
      memoryBytes: image === null ? memoryMib * 2 ** 20 : null,
    };
    const node = [image === null ? process.execPath : 'node', '--expose-gc', '--require', this.#preload];
    const args = [
      '--host=127.0.0.1',
      `--port=${kafkaPort}`,
      '--admin-port=0',
      `--data-dir=${this.#data}`,
      '--test-controls',
      ...this.#options.overrides.flatMap((setting) => ['--override', setting]),
    ];
    const command = [
      ...(image === null ? [] : AS_IN_IMAGE),
      'env',
      // The image has its code cache built in, while a new container of Node would write one at each start.
      ...(image === null ? [] : ['NODE_DISABLE_COMPILE_CACHE=1']),
      `SOAK_SETTINGS=${JSON.stringify(settings)}`,
      ...node,
      'dist/pyralog.js',
      'start',
      ...args,
    ];
    this.#process =
      image === null
        ? new BrokerProcess({ command, args: [] })
        : new ContainerProcess({ command, folder, image, memoryMib });
    await this.#process.serving();
    this.#adminPort = await this.#process.adminPort();
    await this.withClient('probe', (client) => client.awaitCoordinators());
  }

  /** Fails if the broker has logged an error. */
  async end(how: 'stop' | 'kill'): Promise<void> {
    await this.#process![how]();
    this.#clients.clear();
    const error = /^.*"level":(?:[56]0|"error"|"fatal").*$/m.exec(this.#process!.log());
    if (error !== null) throw new Error(`The broker logged an error: ${error[0]}`);
  }

  describe(): string {
    return this.#process?.describe() ?? '';
  }

  /** A connection that stays open until the broker ends. */
  client(clientId: string, index = 0): Promise<Client> {
    const key = `${clientId} ${index}`;
    const opened = this.#clients.get(key) ?? Client.open(this.#process!.port, clientId);
    this.#clients.set(key, opened);
    return opened;
  }

  async withClient<T>(clientId: string, work: (client: Client) => Promise<T>): Promise<T> {
    const client = await Client.open(this.#process!.port, clientId);
    return work(client).finally(() => client.close());
  }

  async advance(ms: number): Promise<void> {
    const body = JSON.stringify({ duration: `${ms}ms` });
    const response = await fetch(`http://127.0.0.1:${this.#adminPort}/test/advance`, {
      method: 'POST',
      body,
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`Advancing the clock failed: ${text}`);
    this.#aheadMs += ms;
  }

  read(): Promise<Reading> {
    return json(connect(this.#readingPort, '127.0.0.1')) as Promise<Reading>;
  }

  /** Counts directories as files. The bytes are without the journal and the reserve, whose sizes are fixed. */
  measureFiles(): { files: number; diskBytes: number } {
    const sum = { files: 0, diskBytes: 0 };
    const visit = (path: string): void => {
      try {
        const stats = statSync(path);
        sum.files++;
        if (stats.isDirectory()) for (const name of readdirSync(path)) visit(join(path, name));
        else if (!/^\/(?:journal|reserve)/.test(path.slice(this.#data.length))) sum.diskBytes += stats.size;
      } catch (error) {
        // The broker deletes files meanwhile.
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      }
    };
    visit(this.#data);
    return sum;
  }
}
