/** Decides whether the general plan kills a mutant. All limits are processor time, so a busy machine changes no result. */
import { existsSync, readFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { Worker } from 'node:worker_threads';
import { build, type Plugin } from 'esbuild';
import type { SeedJob, SeedResult } from './plan-worker';

/** A seed takes a few seconds at most. One that takes this long is in an endless loop. */
const SEED_SECONDS_MAX = 60;
const RESOURCE_LIMITS = { maxYoungGenerationSizeMb: 96, maxOldGenerationSizeMb: 3072 };
const ENTRY = `
  import { workerData } from 'node:worker_threads';
  import { Probes } from './probes';
  globalThis.mutantProbes = new Probes(workerData);
  require('./plan-worker');`;

function processorSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

export class PlanTrial {
  /** For each mutant, the seeds in which it makes a difference. Runs repeat exactly, so no other seed can kill it. */
  readonly seedsOf = new Map<string, number[]>();
  #triggeredByLoading: readonly string[] = [];
  #code = '';
  /** All mutants share one thread, so that the program is compiled and optimized only once. */
  #thread: Worker | null = null;

  /** Plays seeds without a mutant for `seconds`, and returns their number. `folder` has the instrumented sources. */
  async measure(folder: string, first: number, seconds: number): Promise<number> {
    this.#code = await bundle(folder);
    const until = processorSeconds() + seconds;
    let seed = first;
    for (; processorSeconds() < until; seed++) {
      const { failure, triggered, triggeredByLoading } = await this.#play({ seed, mutantId: null });
      if (failure !== null) throw new Error(`Seed ${seed} fails without a mutant: ${failure}`);
      this.#triggeredByLoading = triggeredByLoading;
      for (const id of new Set([...triggered, ...triggeredByLoading]))
        this.seedsOf.set(id, [...(this.seedsOf.get(id) ?? []), seed]);
    }
    return seed - first;
  }

  /** Returns the first seed that fails with the mutant, and its failure; or null. */
  async findKiller(mutantId: string): Promise<string | null> {
    const needsOwnThread = this.#triggeredByLoading.includes(mutantId);
    if (needsOwnThread) this.stop();
    try {
      for (const seed of this.seedsOf.get(mutantId) ?? []) {
        const { failure } = await this.#play({ seed, mutantId });
        if (failure !== null) return `seed ${seed}: ${failure.split('\n')[0]!.slice(0, 200)}`;
      }
      return null;
    } finally {
      if (needsOwnThread) this.stop();
    }
  }

  stop(): void {
    void this.#thread?.terminate();
    this.#thread = null;
  }

  #play(job: SeedJob): Promise<SeedResult> {
    const options = { eval: true, workerData: job.mutantId, resourceLimits: RESOURCE_LIMITS };
    this.#thread ??= new Worker(this.#code, options);
    const thread = this.#thread;
    const until = processorSeconds() + SEED_SECONDS_MAX;
    return new Promise((done) => {
      const finish = (result: SeedResult): void => {
        clearInterval(watch);
        thread.off('message', finish).off('error', abort);
        done(result);
      };
      const abort = (reason: unknown): void => {
        this.stop();
        finish({ failure: String(reason), triggered: [], triggeredByLoading: [] });
      };
      const watch = setInterval(() => processorSeconds() > until && abort('the seed does not end'), 1000);
      thread.on('message', finish).on('error', abort).postMessage(job);
    });
  }
}

async function bundle(folder: string): Promise<string> {
  const instrumented: Plugin = {
    name: 'instrumented',
    setup: (bundler) =>
      bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const copy = join(folder, relative('.', path));
        return existsSync(copy) ? { contents: readFileSync(copy, 'utf8'), loader: 'ts' } : null;
      }),
  };
  const { outputFiles } = await build({
    stdin: { contents: ENTRY, resolveDir: resolve('tests/mutants/generated') },
    bundle: true,
    platform: 'node',
    target: 'node26',
    packages: 'external',
    write: false,
    plugins: [instrumented],
  });
  // In a function, because the top-level variables of evaluated code would be global, and slow.
  return `(() => {${outputFiles[0]!.text}})();`;
}
