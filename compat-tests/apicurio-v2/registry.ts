import assert from 'node:assert/strict';
import { freePort } from '../../tests/support/ports';
import { startBroker } from '../broker';
import { buildCode } from '../build-code';

export interface RegistryUnderTest {
  readonly bootstrap: string;
  readonly url: string;
  get(path: string): Promise<unknown>;
}

export async function buildBroker(): Promise<void> {
  await buildCode();
}

/** Runs `use` with a broker of its own that has a registry. */
export async function withRegistry(use: (registry: RegistryUnderTest) => Promise<void>): Promise<void> {
  const port = await freePort();
  const broker = await startBroker(['--registry-port', String(port)]);
  const url = `http://127.0.0.1:${port}`;
  let problem: string | null;
  try {
    await use({ bootstrap: broker.bootstrap, url, get: async (path) => (await fetch(url + path)).json() });
  } finally {
    problem = await broker.stop();
  }
  assert.equal(problem, null);
}
