/** `npm run sim -- copies` calls the code behind these commands. Here they run from their command lines, on real sockets. */
import type { Argv } from 'yargs';
import { declareCommand, runCommand as dispatch } from '../../../../src/cli/commands/commands';
import { openTransaction, runCommand } from '../../../support/admin-broker';
import { useSites } from '../../../support/backup-sites';

const { path, start } = useSites();

/** It must exit with 0. An argument `@NAME` is a path in the temporary folder. */
async function pyralog(line: string): Promise<void> {
  const args = line.split(' ').map((word) => (word.startsWith('@') ? path(word.slice(1)) : word));
  const name = args[0]!;
  const usage = ['import', 'export'].includes(name) ? `${name} <dir..>` : name;
  const declare = (parser: Argv): Argv =>
    parser.command(
      usage,
      '',
      (own) => declareCommand(name, own),
      (argv) => dispatch(name, argv),
    );
  expect(await runCommand(declare, args)).not.toMatch(/^exit/m);
}

test('records and schemas pass through every command that copies a cluster', async () => {
  const schemas = new Map<number, string>();
  /** Checks what the earlier clusters have stored, and adds a record and a schema. */
  async function continueOn(site: Awaited<ReturnType<typeof start>>, name: string): Promise<void> {
    const { registryUrl } = site.broker;
    const found = (await (await fetch(`${registryUrl}/schemas`)).json()) as { id: number; subject: string }[];
    expect(new Map(found.map(({ id, subject }) => [id, subject]))).toEqual(schemas);
    expect(await site.read('events')).toEqual([...schemas.values()]);
    await site.write('events', [name]);
    const response = await fetch(`${registryUrl}/subjects/${name}/versions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ schema: JSON.stringify({ type: 'fixed', name, size: 1 }) }),
    });
    schemas.set(((await response.json()) as { id: number }).id, name);
  }

  const first = await start('first', { registry: true });
  await first.create('events');
  await continueOn(first, 'first');
  await pyralog('cluster backup @first @directory');
  await pyralog('cluster backups verify @directory');
  await pyralog('cluster restore @directory @second');

  const second = await start('second', { registry: true });
  await continueOn(second, 'second');
  await openTransaction(second.cluster, 'writer', 'events');
  await pyralog(`cluster backup @cluster -b ${second.address}`);
  await pyralog('cluster backups verify @cluster');
  await pyralog('cluster restore @cluster @third --nodes=2');

  const third = await start('third', { registry: true, nodes: 2 });
  await continueOn(third, 'third');
  await third.stop();
  await pyralog('export @third/0 @third/1 --to @kafka');
  await pyralog('import @kafka --data-dir @fourth');

  const [fourth, fifth] = [
    await start('fourth', { registry: true }),
    await start('fifth', { registry: true }),
  ];
  await pyralog(`mirror start old --source ${fourth.address} -b ${fifth.address}`);
  await continueOn(fourth, 'fourth');
  for (const action of ['promote old --quiet-ms=100', 'verify old', 'remove old'])
    await pyralog(`mirror ${action} -b ${fifth.address}`);
  await continueOn(fifth, 'fifth');
  expect(schemas.size).toBe(5);
}, 60_000);
