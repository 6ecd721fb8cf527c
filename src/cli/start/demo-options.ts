/** What `--demo` implies, and what it cannot be combined with. */
import type { BrokerConfig } from '../../config/broker-config';
import { type StartArguments, UsageError } from './arguments';

/** Adds `--memory`. @throws UsageError */
export function withDemo(options: StartArguments): StartArguments {
  if (!options.demo) return options;
  if (options.dataDir === undefined && options.processes === undefined) return { ...options, memory: true };
  const other = options.dataDir === undefined ? '--processes' : '--data-dir';
  throw new UsageError(
    `--demo cannot be combined with ${other}: it keeps its data in the memory of one process`,
  );
}

/** @throws UsageError */
export function checkDemo({ demo, nodes }: StartArguments, config: BrokerConfig): void {
  if (!demo) return;
  if (config.int('registry.port') < 0)
    throw new UsageError('--demo needs the schema registry, but its port is set to -1');
  if (nodes === undefined && config.cluster !== null)
    throw new UsageError(
      '--demo cannot join a cluster, which would keep the sample data; use --nodes for several brokers',
    );
}
