import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { condaProgram } from '../conda';

/** The rules run twenty times as fast as they are written. */
const SECONDS: Readonly<Record<string, number>> = { m: 3, h: 180, d: 4_320 };
const WAIT = { timeoutMs: 300_000, intervalMs: 1_000 };

export const installPrometheus = (): Promise<string> => condaProgram('prometheus', ['prometheus']);

/** A Prometheus server that scrapes one broker and evaluates the rule file of the chart. */
export class Prometheus {
  private constructor(
    private readonly child: ChildProcess,
    private readonly address: string,
  ) {}

  static async start(folder: string, adminPort: number): Promise<Prometheus> {
    const rules = readFileSync('docker/chart/alerts.yaml', 'utf8');
    writeFileSync(
      join(folder, 'alerts.yaml'),
      rules.replace(/\b(\d+)([mhd])\b/g, (_, count, unit) => `${count * SECONDS[unit]!}s`),
    );
    const config = {
      global: { scrape_interval: '3s', evaluation_interval: '3s' },
      rule_files: ['alerts.yaml'],
      scrape_configs: [{ job_name: 'pyralog', static_configs: [{ targets: [`127.0.0.1:${adminPort}`] }] }],
    };
    writeFileSync(join(folder, 'prometheus.yml'), JSON.stringify(config));
    const address = `127.0.0.1:${await freePort()}`;
    const args = [`--web.listen-address=${address}`, '--log.level=error'];
    return new Prometheus(spawn(await installPrometheus(), args, { cwd: folder, stdio: 'inherit' }), address);
  }

  /** Waits until the expression has a result. */
  async until(query: string): Promise<void> {
    let alerts: unknown;
    const holds = async (): Promise<boolean> => {
      alerts = await this.#query('ALERTS');
      return (await this.#query(query)).length > 0;
    };
    await waitUntil(query, holds, { ...WAIT, state: () => JSON.stringify(alerts) });
  }

  untilFiring(labels: string): Promise<void> {
    return this.until(`ALERTS{alertstate="firing", ${labels}}`);
  }

  /** A failed scrape clears most alerts too, and does not count. */
  untilClear(labels: string): Promise<void> {
    return this.until(`absent_over_time(ALERTS{${labels}}[6s]) and on () min_over_time(up[10s]) == 1`);
  }

  async ruleErrors(): Promise<string[]> {
    const { groups } = await this.#get<{ groups: { rules: Record<string, string>[] }[] }>('rules');
    return groups
      .flatMap(({ rules }) => rules)
      .filter(({ health }) => health !== 'ok')
      .map(({ lastError, name }) => `${name}: ${lastError}`);
  }

  async stop(): Promise<void> {
    if (this.child.kill('SIGKILL')) await once(this.child, 'exit');
  }

  async #query(query: string): Promise<unknown[]> {
    return (await this.#get<{ result: unknown[] }>(`query?${new URLSearchParams({ query })}`)).result;
  }

  async #get<Data>(path: string): Promise<Data> {
    return ((await (await fetch(`http://${this.address}/api/v1/${path}`)).json()) as { data: Data }).data;
  }
}
