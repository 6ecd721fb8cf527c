import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { condaProgram } from '../conda';
import { runOk } from '../process';

const PACKAGES = ['mysql-server=9.6', 'mysql-client=9.6'];

/** A MySQL or MariaDB server on loopback, with a row-based binary log and the database `test`. Its root has no password. */
export class MySql {
  private constructor(
    private readonly child: ChildProcess,
    private readonly folder: string,
    readonly port: number,
    private readonly client: string,
  ) {}

  static async start(dialect: 'mariadb' | 'mysql'): Promise<MySql> {
    const isMariaDb = dialect === 'mariadb';
    const server = isMariaDb ? 'mariadbd' : await condaProgram('mysqld', PACKAGES);
    const client = isMariaDb ? 'mariadb' : await condaProgram('mysql', PACKAGES);
    const [folder, port] = [mkdtempSync(join(tmpdir(), `compat-${dialect}-`)), await freePort()];
    const common = ['--no-defaults', `--datadir=${join(folder, 'data')}`, `--user=${userInfo().username}`];
    const [installer, option] = isMariaDb
      ? ['mariadb-install-db', '--auth-root-authentication-method=normal']
      : [server, '--initialize-insecure'];
    await runOk(installer, [...common, option], { timeoutMs: 600_000 });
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
      ...(isMariaDb ? [] : ['--mysqlx=OFF']),
    ];
    const env = { ...process.env, PATH: `${process.env.PATH}:/usr/sbin` };
    const database = new MySql(spawn(server, args, { env, stdio: 'ignore' }), folder, port, client);
    try {
      const create = 'DROP DATABASE IF EXISTS test; CREATE DATABASE test CHARACTER SET utf8mb4; SELECT 1';
      await waitUntil(dialect, () => database.run(create, 'mysql'), {
        timeoutMs: 300_000,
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
  run(statements: string, database = 'test'): Promise<string> {
    const server = ['--no-defaults', `--socket=${join(this.folder, 'socket')}`, '--user=root'];
    const output = ['--batch', '--binary-as-hex', '--default-character-set=utf8mb4'];
    return runOk(this.client, [...server, ...output, database], { input: statements });
  }

  /** Stops the server and removes its data. */
  async stop(): Promise<void> {
    if (this.child.kill('SIGKILL')) await once(this.child, 'exit');
    rmSync(this.folder, { recursive: true, force: true });
  }
}
