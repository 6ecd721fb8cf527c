import { signal } from '@preact/signals';

/** The message in the corner. `command` is null for a failure. */
export const toast = signal<{ message: string; command: string | null } | null>(null);

export function showFailure(message: string): void {
  toast.value = { message, command: null };
}
