import { writeFileSync } from 'node:fs';
import { mirrorCommand } from '../../../../src/cli/commands/mirror';
import { openTransaction, runCommand } from '../../../support/admin-broker';
import { useSites } from '../../../support/backup-sites';

const { path, run, start } = useSites();

const config = {
  listeners: 'PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config':
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";',
};

const mirror = ({ address }: { readonly address: string }, line: string): Promise<string> =>
  runCommand(mirrorCommand, [...line.split(' '), '-b', address]);

test.each([
  ['by itself', false],
  ['once it has its password again', true],
])('a restored mirror continues inside an open transaction, %s', async (_, hasPassword) => {
  const [source, original] = [await start('source', { config }), await start('data')];
  await source.create('orders');
  await source.write('orders', ['before']);
  const transaction = await openTransaction(source.cluster, 'writer', 'orders');
  writeFileSync(path('password'), 'secret');
  const options = hasPassword
    ? `--source 127.0.0.1:${source.broker.listeners[1]!.port} --source-sasl alice --source-sasl-mechanism PLAIN --source-password-file ${path('password')}`
    : `--source ${source.address}`;
  await mirror(original, `start old ${options}`);
  expect(await mirror(original, `verify old ${options}`)).toContain('No difference');

  const output = (await run(`backup @backup -b ${original.address}`)) + (await run('restore @backup @new'));
  expect(/not saved: .* of mirror old/.test(output)).toBe(hasPassword);
  await original.stop();
  await transaction.commit();
  await source.write('orders', ['after']);

  const restored = await start('new');
  await expect(restored.write('orders', ['local'])).rejects.toThrow('POLICY_VIOLATION');
  if (hasPassword) expect(await mirror(restored, `start old ${options}`)).not.toContain('exit');
  expect(await mirror(restored, 'promote old --quiet-ms 0')).toContain('clients can write');
  expect(await restored.read('orders')).toEqual(['before', 'v', 'after']);
});
