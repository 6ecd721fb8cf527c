import { signal } from '@preact/signals';

/** The message in the corner. `command` is null for a failure. A lasting message stays until the user dismisses it. */
export const toast = signal<{ message: string; command: string | null; isLasting?: boolean } | null>(null);

export function showFailure(message: string, isLasting = false): void {
  toast.value = { message, command: null, isLasting };
}
