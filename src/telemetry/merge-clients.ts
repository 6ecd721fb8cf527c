/** Adds up the connections of each client, on one broker or on several. */
import type { ConnectionsReport, TrafficReport } from './reports';

/** Changes and reuses the reports. Later ones supply the last error and the software. */
export function mergeClients(reports: readonly ConnectionsReport[]): ConnectionsReport[] {
  const keyOf = ({ address, clientId, principal }: ConnectionsReport): string =>
    JSON.stringify([address, principal, clientId]);
  const clients = merged(reports, keyOf, (sum, next) => {
    sum.software = next.software ?? sum.software;
    sum.connections += next.connections;
    sum.brokers = [...new Set([...sum.brokers, ...next.brokers])];
    sum.advertised = [...new Set([...sum.advertised, ...next.advertised])];
    sum.firstSeenMs = Math.min(sum.firstSeenMs, next.firstSeenMs);
    sum.lastSeenMs = Math.max(sum.lastSeenMs, next.lastSeenMs);
    sum.requests.push(...next.requests);
    if (next.removedVersions !== undefined)
      sum.removedVersions = [...new Set([...(sum.removedVersions ?? []), ...next.removedVersions])];
    for (const traffic of next.writes) sum.writes.push(traffic);
    for (const traffic of next.reads) sum.reads.push(traffic);
  });
  for (const client of clients) {
    client.writes = mergeTraffic(client.writes);
    client.reads = mergeTraffic(client.reads);
    client.requests = merged(
      client.requests,
      ({ api }) => api,
      (sum, next) => {
        sum.count += next.count;
        sum.errors += next.errors;
        sum.lastError = next.lastError ?? sum.lastError;
      },
    );
  }
  return clients;
}

const mergeTraffic = (traffic: readonly TrafficReport[]): TrafficReport[] =>
  merged(
    traffic,
    ({ topic }) => topic,
    (sum, next) => {
      sum.bytes += next.bytes;
      sum.lastAtMs = Math.max(sum.lastAtMs, next.lastAtMs);
    },
  );

function merged<T>(items: readonly T[], keyOf: (item: T) => string, add: (sum: T, next: T) => void): T[] {
  const sums = new Map<string, T>();
  for (const item of items) {
    const key = keyOf(item);
    const sum = sums.get(key);
    if (sum === undefined) sums.set(key, item);
    else add(sum, item);
  }
  return [...sums.values()];
}
