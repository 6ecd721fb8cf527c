/** Copies one log of a store over another one, with all offsets, gaps and producer state. */
import { type LogEntry, RebuildEndedError, type StoredLog } from '../../../storage';
import { savedStateOf } from '../log/saved-state';

const PIECE_SIZE_BYTES = 1 << 20;

/**
 * Neither log may be open as a replica. `to` is replaced atomically and durably before `done(null)`; after an
 * error or a crash it is unchanged.
 *
 * @param last  An entry without records to append after those of `from`.
 */
export function copyLog(
  { from, to }: { readonly from: StoredLog; readonly to: StoredLog },
  last: LogEntry | null,
  done: (error: Error | null) => void,
): void {
  if (from.quarantine !== null) return done(new RebuildEndedError(from.quarantine.reason));
  const { compacted, endOffset, epochs, firstIndex, lastIndex, lastTerm, startOffset } = from;
  const rebuild = to.rebuild({
    index: firstIndex,
    offset: from.segments[0]?.baseOffset ?? endOffset,
    previousTerm: from.termAt(firstIndex - 1) ?? 0,
  });
  const saved = savedStateOf(from);
  const edge = {
    index: last?.index ?? lastIndex,
    term: last?.term ?? lastTerm,
    nextOffset: endOffset,
    startOffset,
    epochs:
      last === null
        ? epochs
        : [...epochs, { epoch: last.term, startOffset: endOffset, startIndex: last.index }],
    termIds: from.termIds,
    state: saved.bytes,
    stateIndex: saved.index,
    isStateChecked: saved.isChecked === true,
    awaitedState: saved.awaited,
    compactedIndex: compacted.index,
  };
  const add = (entries: readonly LogEntry[], next: () => void): void =>
    rebuild.add(entries, (error) => (error === null ? next() : done(error)));
  const finish = (): void => add(last === null ? [] : [last], () => rebuild.finish(edge, done));
  const copyFrom = (index: number): void => {
    if (index > lastIndex) return finish();
    from.readEntries(index, PIECE_SIZE_BYTES, (error, entries) => {
      if (error !== null) {
        rebuild.abort();
        done(error);
      } else if (entries.length === 0) finish();
      else add(entries, () => copyFrom(entries.at(-1)!.index + 1));
    });
  };
  copyFrom(firstIndex);
}
