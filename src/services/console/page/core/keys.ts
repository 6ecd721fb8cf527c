import { useLayoutEffect, useRef } from 'preact/hooks';

/**
 * Handles keys that are pressed outside fields and dialogs, without Ctrl, Alt or Meta.
 *
 * @param handle  Returns whether it used the key.
 */
export function useKeys(handle: (key: string, target: Element) => boolean): void {
  const latest = useRef(handle);
  latest.current = handle;
  useLayoutEffect(() => {
    const listener = (event: KeyboardEvent): void => {
      const target = event.target as Element;
      if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return;
      if (target.closest('input:not([type=checkbox]), textarea, select, dialog') !== null) return;
      if (latest.current(event.key, target)) event.preventDefault();
    };
    document.addEventListener('keydown', listener);
    return () => document.removeEventListener('keydown', listener);
  }, []);
}
