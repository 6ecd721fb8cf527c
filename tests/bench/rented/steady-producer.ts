/** A real producer at a fixed rate, which runs until it is stopped. A wait counts from the time that its record was due. */
import { randomUUID } from 'node:crypto';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { waitUntil } from '../../support/wait';
import { folder } from '../brokers';
import { report } from '../generator';
import { defer } from './cleanup';
import { type Deployment, POLLING } from './deployment';
import { Waits } from './waits';

/** The clients of Java and librdkafka also retry after 100 ms. */
const FLAGS = '--duration 20m --backoff 100ms --consumer=false --waits';
const TIMEOUT_MS = 1_800_000;

/** Resolves after its warm-up, with the function that stops it. @param flags  Those of the generator's `latency`. */
export async function startProducer({ processes }: Deployment, flags: string): Promise<() => Promise<Waits>> {
  const file = join(folder, randomUUID());
  const command = ['latency', ...`${FLAGS} ${flags}`.split(' '), '--while-file', file];
  const running = report(command, { addresses: processes.addresses, pids: [] }, TIMEOUT_MS);
  defer(() => rmSync(file, { force: true }));
  await Promise.race([running, waitUntil('the producer to start', () => existsSync(file), POLLING)]);
  return async () => {
    rmSync(file);
    const found = await running;
    return new Waits(found.start_unix_ms as number, found.rate as number, found.waits_ms as number[]);
  };
}
