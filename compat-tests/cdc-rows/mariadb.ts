import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { runOk } from '../process';

/** A MariaDB server on loopback, with a row-based binary log and the database `test`. Its root has no password. */
export class MariaDb {
  private constructor(
    private readonly child: ChildProcess,
    private readonly folder: string,
    readonly port: number,
  ) {}

  static async start(): Promise<MariaDb> {
    const [folder, port] = [mkdtempSync(join(tmpdir(), 'compat-mariadb-')), await freePort()];
    const common = ['--no-defaults', `--datadir=${join(folder, 'data')}`, `--user=${userInfo().username}`];
    await runOk('mariadb-install-db', [...common, '--auth-root-authentication-method=normal']);
    const log = join(folder, 'error.log');
    const args = [
      ...common,
      '--bind-address=127.0.0.1',
      `--port=${port}`,
      `--socket=${join(folder, 'socket')}`,
      `--log-error=${log}`,
      '--log-bin=binlog',
      '--binlog-format=ROW',
      '--default-time-zone=+00:00',
      '--innodb-flush-log-at-trx-commit=0',
    ];
    const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin` };
    const database = new MariaDb(spawn('mariadbd', args, { env, stdio: 'ignore' }), folder, port);
    try {
      await waitUntil('MariaDB', () => database.run('ALTER DATABASE test CHARACTER SET utf8mb4; SELECT 1'), {
        intervalMs: 200,
        state: () => readFileSync(log, 'utf8'),
      });
      return database;
    } catch (error) {
      await database.stop();
      throw error;
    }
  }

  /** Resolves with a line of column names and a line for each row, with tabs between the values. */
  run(statements: string): Promise<string> {
    const server = ['--no-defaults', `--socket=${join(this.folder, 'socket')}`, '--user=root'];
    const output = ['--batch', '--binary-as-hex', '--default-character-set=utf8mb4'];
    return runOk('mariadb', [...server, ...output, 'test'], { input: statements });
  }

  /** Stops the server and removes its data. */
  async stop(): Promise<void> {
    if (this.child.kill('SIGKILL')) await once(this.child, 'exit');
    rmSync(this.folder, { recursive: true, force: true });
  }
}
