/** What the page knows about the broker on every screen. */
import { batch, computed, effect, signal } from '@preact/signals';
import type { Session } from '../../server/api';
import { type PyralogCommand, shownCommand } from '../../server/shown-commands';
import { ApiError, asApiError, call, logoutReason, noticingDelay, token } from './api';
import { NO_RESPONSE } from './failure';
import { isVisible, poll } from './poll';
import { toast } from './toast';

export const session = signal<Session | null>(null);
export const sessionError = signal<ApiError | null>(null);

/** The broker's clock, which tests can move. */
export const nowMs = computed(() => session.value?.nowMs ?? Date.now());
export const isReadOnly = computed(() => session.value?.isReadOnly ?? true);
export const isRestricted = computed(() => session.value?.isRestricted ?? false);
export const hasSchemas = computed(() => session.value?.hasSchemas ?? false);

/** A `pyralog` command for this cluster. */
export const commandFor = (
  command: PyralogCommand,
  names: readonly string[],
  options: readonly (string | number)[] = [],
): string =>
  shownCommand(command, names, [
    ...options,
    ...(session.peek()?.[command.startsWith('schema ') ? 'registryConnection' : 'connection'] ?? []),
  ]);

/** Counts restarts. Behind a load balancer, successive responses come from different brokers. */
export const restarts = signal(0);
const startTimes = signal<Readonly<Record<number, number>>>({});

function noteStart({ clusterId, nodeId, startedAtMs }: Session): void {
  const isOtherCluster = (session.peek()?.clusterId ?? clusterId) !== clusterId;
  if (isOtherCluster || (startTimes.peek()[nodeId] ?? startedAtMs) !== startedAtMs) restarts.value++;
  startTimes.value = { ...startTimes.peek(), [nodeId]: startedAtMs };
}

/** Everything on the screen is requested again when this changes. */
export const revision = signal(0);

export function refresh(): void {
  revision.value = revision.peek() + 1;
}

export function watchSession(): void {
  effect(() => {
    void [token.value, revision.value];
    if (!isVisible.value && session.peek() !== null) return undefined;
    return poll(2000, async (abort) => {
      try {
        const current = await noticingDelay(call('session', {}, abort), () => {
          sessionError.value = new ApiError('offline', NO_RESPONSE);
        });
        batch(() => {
          if (sessionError.peek() !== null) refresh();
          sessionError.value = null;
          if (token.peek() !== null && current.loginReason) logoutReason.value = current.loginReason;
          // A message is not for the next user.
          if (current.principal !== session.peek()?.principal) toast.value = null;
          noteStart(current);
          session.value = current;
        });
      } catch (error) {
        if (!abort.aborted) sessionError.value = asApiError(error);
      }
      return true;
    });
  });
}
