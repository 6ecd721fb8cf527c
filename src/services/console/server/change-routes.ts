/** Which requests change something. The page imports this file too, so it needs nothing of Node. */

const READING_COMMANDS: readonly unknown[] = ['time', 'status', 'faults', 'snapshots', 'explain'];

/** A read-only console rejects these requests, and the page reports their outcome if it gets no response. */
export function isChange(name: string, request: Readonly<Record<string, unknown>>): boolean {
  if (name === 'group/reset') return request.execute === true;
  if (name === 'test') return !READING_COMMANDS.includes(request.command);
  return name === 'produce' || name.includes('/');
}

/** Has a random id for each change, because a browser repeats a request by itself if a reused connection closes. */
export const CHANGE_HEADER = 'x-pyralog-change';
