/** The listener for in-process clients. Every broker has it, and it has no socket. */

/** Configured listener names are upper case, so none can be equal to this one. */
export const IN_PROCESS_LISTENER = 'in-process';

/** In-process clients address brokers by node id. The domain is reserved and never resolves (RFC 6761). */
export const inProcessEndpoint = (nodeId: number): { host: string; port: number } => ({
  host: `broker-${nodeId}.invalid`,
  port: 0,
});

export function nodeIdOfInProcessHost(host: string): number | null {
  const match = /^broker-(\d+)\.invalid$/.exec(host);
  return match === null ? null : Number(match[1]);
}
