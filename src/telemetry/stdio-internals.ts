/** What Node's standard streams offer only through their private handle. */

/** Returns false if this runtime has no such switch. The stream then works as documented: a terminal's writes block. */
export function maybeStopBlocking(stream: object): boolean {
  const handle = (stream as { readonly _handle?: { setBlocking?(isBlocking: boolean): number } })._handle;
  return handle?.setBlocking?.(false) === 0;
}
