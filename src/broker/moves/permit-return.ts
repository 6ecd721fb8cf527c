/**
 * A broker that holds the permit of a partition takes it along when it stops, and the other replica cannot lead
 * until it returns (docs/internals/decisions/0020-two-replicas.md). So a stop first waits for those permits to be returned.
 */
import type { Peers } from '../../cluster/types';
import type { MonotonicClock } from '../../host/host';
import { targetOf } from '../../metadata/transitions';
import type { Metadata } from '../../metadata/types';
import type { Logger } from '../../telemetry/logger';
import { counted } from '../../text/counted';
import type { ReassignmentReporter } from './reassignment-reporter';

/** For a replica that is catching up. Container runtimes kill a process 10 s after SIGTERM. */
const TIMEOUT_MS = 5_000;
/** For a replica that is silent but not fenced: it may only have been paused, or be dialling again. */
const SILENT_TIMEOUT_MS = 1_500;
/** For an election of the controller, or its response. */
const CONTROLLER_TIMEOUT_MS = 250;
const INTERVAL_MS = 10;

export interface PermitReturnOptions {
  readonly clock: MonotonicClock;
  readonly peers: Pick<Peers, 'peer' | 'self'>;
  readonly logger: Logger;
  readonly metadata: Metadata;
  readonly reassignmentReporter: Pick<ReassignmentReporter, 'isReporting' | 'permitted'>;
}

/** `done` when no permit is left that can be returned in time. */
export function returnPermits(options: PermitReturnOptions, done: () => void): void {
  const { clock, logger, metadata, peers, reassignmentReporter } = options;
  const startMs = clock.nowMs();
  const check = (): void => {
    const elapsedMs = clock.nowMs() - startMs;
    const isEarly = elapsedMs < CONTROLLER_TIMEOUT_MS;
    const mayCatchUp = (nodeId: number): boolean =>
      nodeId !== peers.self.nodeId &&
      (peers.peer(nodeId)?.isHeard === true ||
        (elapsedMs < SILENT_TIMEOUT_MS && metadata.image.brokers.get(nodeId)?.isFenced === false));
    const { isReporting, permitted } = reassignmentReporter;
    const isOpen = (isReporting && isEarly) || permitted.some((one) => targetOf(one).some(mayCatchUp));
    if (isOpen && elapsedMs < TIMEOUT_MS && (isEarly || metadata.controllerId >= 0)) {
      clock.after(INTERVAL_MS, check);
      return;
    }
    if (permitted.length > 0)
      logger.warn(
        `${counted(permitted.length, 'partition')} will have no leader until this broker returns: the other replica is not in sync`,
      );
    done();
  };
  check();
}
