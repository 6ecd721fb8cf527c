// Tools with `--command-config`, on a broker with TLS and SASL. `UPDATE=1 npm run compat -- kafka-tools-secured` records.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Broker } from '../../../../src/embedded';
import { securedListener } from '../../../support/secured-listener';
import { replay, runOwn } from '../../../support/tool-script';

test('tools say who they are, and tell when a broker does not take it', async () => {
  const broker = await Broker.start({ config: securedListener });
  const script = readFileSync(join(__dirname, 'secured.txt'), 'utf8');
  const world = { bootstrap: broker.bootstrapServers, prefix: 'compat-tools-12345678-theirs-', run: runOwn };
  expect(await replay(script, world)).toBe(script);
  await broker.stop();
});
