/** The line that `--ready-json` prints. Programs in other languages read it: add fields, and change none. */
import { addressText } from '../../../protocol';
import type { RunningBroker } from '../../broker/broker';
import type { WithApis } from '../../launch/apis';
import { version } from '../../version';
import type { StartArguments } from './arguments';

interface Address {
  readonly host: string;
  readonly port: number;
}

type AdminAddress = Address & { readonly scheme?: string };

/** With `--ready-json`, standard output has that line alone. */
export const logStreamOf = ({ readyJson }: StartArguments): typeof process.stdout | typeof process.stderr =>
  readyJson ? process.stderr : process.stdout;

/** An address that a client can connect to, also for a server that listens on all interfaces. */
const reachable = ({ host, port }: Address): Address => ({
  host: host === '0.0.0.0' || host === '::' ? 'localhost' : host,
  port,
});

export const httpUrl = (server: AdminAddress): string =>
  `${server.scheme ?? 'http'}://${addressText(reachable(server))}`;

/** @param admin  null if the admin port is off. */
export function readyLine(
  brokers: readonly (Pick<RunningBroker, 'clusterId' | 'listeners' | 'nodeId'> & WithApis)[],
  admin: AdminAddress | null,
  pid: number,
  warnings: readonly string[] = [],
): string {
  // A client uses one protocol for all bootstrap servers, so each node gives its first listener. A controller has none.
  const nodes = brokers.flatMap(({ apis, listeners, nodeId }) =>
    listeners.slice(0, 1).map((first) => ({
      nodeId,
      ...reachable(first),
      registryUrl: apis.registry?.url ?? null,
      restUrl: apis.rest?.url ?? null,
      listeners: listeners.map((listener) => ({ name: listener.name, ...reachable(listener) })),
    })),
  );
  const ready = {
    bootstrapServers: nodes.map(addressText).join(','),
    adminUrl: admin === null ? null : httpUrl(admin),
    registryUrl: nodes[0]?.registryUrl ?? null,
    restUrl: nodes[0]?.restUrl ?? null,
    clusterId: brokers[0]!.clusterId,
    version,
    pid,
    nodes,
    warnings: warnings.length > 0 ? warnings : undefined,
  };
  return `${JSON.stringify(ready)}\n`;
}
