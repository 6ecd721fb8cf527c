/** A consumer reads 16 KiB at a time from each of 200 partitions, while 64 connections produce as fast as they can. */
import { generate } from './generator';
import type { Figures } from './turns';

export const CATCH_UP_TOPICS = ['bench-catch-up', 'bench-busy'] as const;

/** @param isCold  The files leave the page cache before each pass over the topic. */
export async function catchUpLoad(
  addresses: string,
  seconds: number,
  pids: readonly number[],
  isCold: boolean,
): Promise<Figures> {
  const count = addresses.split(',').length;
  const run = (command: string): Promise<Figures> =>
    generate([...command.split(' '), '--replication', String(Math.min(count, 3))], { addresses, pids });
  const [old, busy] = CATCH_UP_TOPICS;
  const fetch = `raw-fetch --topic ${old} --partitions 200 --conns ${count} --fill 40M --batch-bytes 4K`;
  const produce = `small --topic ${busy} --partitions 64 --conns 64`;
  // Both loads must begin at the same time, so their topics are prepared first.
  await run(`${fetch} --duration 1ms`);
  await run(`${produce} --duration 1ms`);
  const [fetched, produced] = await Promise.all([
    run(`${fetch} --partition-max-bytes 16K --duration ${seconds}s${isCold ? ' --evict' : ''}`),
    run(`${produce} --duration ${seconds}s`),
  ]);
  const { p50_ms, p99_ms, requests_s } = produced;
  return { mb_s: fetched.mb_s!, requests_s: requests_s!, p50_ms: p50_ms!, p99_ms: p99_ms! };
}
