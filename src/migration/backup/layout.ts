/** Decides which nodes a restored cluster has, and where its replicas are. */
import { RescueError } from '../../data-dir/errors';
import { counted } from '../../text/counted';

/** What is absent stays as it was in the cluster that was backed up. */
export interface LayoutOptions {
  readonly brokerIds?: readonly number[] | undefined;
  /** With other brokers, the default is the first three of them. A voter that is not a broker is only a controller. */
  readonly voterIds?: readonly number[] | undefined;
  readonly replicationFactor?: number | undefined;
}

export interface Layout {
  readonly nodeIds: readonly number[];
  readonly voterIds: readonly number[];
  /** For each partition, in the order of the input. */
  readonly replicas: readonly (readonly number[])[];
}

const VOTERS_DEFAULT = 3;

/** @throws RescueError */
export function planLayout(
  saved: Pick<Layout, 'replicas' | 'voterIds'> & { readonly brokerIds: readonly number[] },
  options: LayoutOptions,
): Layout {
  const { brokerIds = saved.brokerIds, replicationFactor } = options;
  const { length } = brokerIds;
  if (replicationFactor !== undefined && replicationFactor > length)
    throw new RescueError(`${replicationFactor} replicas do not fit on ${counted(length, 'broker')}`);
  const voterIds = options.voterIds ?? options.brokerIds?.slice(0, VOTERS_DEFAULT) ?? saved.voterIds;
  const isSame = length === saved.brokerIds.length && brokerIds.every((id) => saved.brokerIds.includes(id));
  const replicas = saved.replicas.map((before, at) => {
    const count = replicationFactor ?? Math.min(before.length, length);
    return isSame && count === before.length && before.every((id) => brokerIds.includes(id))
      ? before
      : Array.from({ length: count }, (_, next) => brokerIds[(at + next) % length]!);
  });
  return { nodeIds: [...new Set([...brokerIds, ...voterIds])].sort((a, b) => a - b), voterIds, replicas };
}
