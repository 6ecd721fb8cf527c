import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { freePort } from '../../tests/support/ports';
import { runOk } from '../process';

/** A PostgreSQL server with logical decoding, made by Debian's pg_virtualenv. */
export class Postgres {
  readonly #child: ChildProcess;
  readonly #environment: Readonly<Record<string, string>>;

  private constructor(child: ChildProcess, environment: Readonly<Record<string, string>>) {
    this.#child = child;
    this.#environment = environment;
  }

  static async start(): Promise<Postgres> {
    // The server runs as long as this command, which ends when its input is closed.
    const command = ['sh', '-c', 'env; echo ready; cat'];
    const settings = ['wal_level=logical', 'max_replication_slots=40', 'max_wal_senders=40'];
    // With a temporary directory and a port of its own, it can run beside other servers.
    const args = ['-t', ...settings.flatMap((setting) => ['-o', setting]), ...command];
    const env = { ...process.env, PGPORT: String(await freePort()) };
    const child = spawn('pg_virtualenv', args, { env, stdio: ['pipe', 'pipe', 'inherit'] });
    const environment: Record<string, string> = {};
    for await (const line of createInterface({ input: child.stdout })) {
      if (line === 'ready') return new Postgres(child, environment);
      const [, name = '', value = ''] = /^(PG\w+)=(.*)$/.exec(line) ?? [];
      if (name !== '') environment[name] = value;
    }
    throw new Error('PostgreSQL did not start');
  }

  get address() {
    const { PGHOST = '', PGPORT = '', PGUSER = '', PGPASSWORD = '', PGDATABASE = '' } = this.#environment;
    return { host: PGHOST, port: PGPORT, user: PGUSER, password: PGPASSWORD, database: PGDATABASE };
  }

  run(statements: string): Promise<string> {
    const args = [
      '--quiet',
      '--tuples-only',
      '--no-align',
      '--set',
      'ON_ERROR_STOP=1',
      '--command',
      statements,
    ];
    return runOk('psql', args, { env: this.#environment });
  }

  /** Keeps the data. */
  async control(action: 'start' | 'stop'): Promise<void> {
    const mode = action === 'stop' ? ['--mode=immediate'] : [];
    const args = ['--skip-systemctl-redirect', ...mode, this.#environment.PGVERSION!, 'regress', action];
    await runOk('pg_ctlcluster', args, { env: this.#environment });
  }

  /** Stops the server and removes its data. */
  async stop(): Promise<void> {
    const ended = once(this.#child, 'exit');
    this.#child.stdin?.end();
    await ended;
  }
}
