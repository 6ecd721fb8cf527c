/** Reports the progress of an import or export: as a bar on a terminal, else as a line every few seconds. */
import { sizeText } from './files';

export interface Reporter {
  warn(message: string): void;
  progress(doneSizeBytes: number, totalSizeBytes: number): void;
}

export interface ReporterOutput {
  info(message: string): void;
  warn(message: string): void;
  /** Writes to a terminal, without a line break. null if there is none. */
  readonly draw: ((text: string) => void) | null;
}

const BAR_WIDTH = 24;
const BAR_INTERVAL_MS = 100;
const LINE_INTERVAL_MS = 5_000;
const CLEAR_LINE = '\r\x1b[K';

/** `end` removes the bar. */
export function progressReporter(
  action: string,
  { draw, info, warn }: ReporterOutput,
  nowMs: () => number = Date.now,
): Reporter & { end(): void } {
  let startMs: number | null = null;
  let shownMs = 0;
  const end = (): void => draw?.(CLEAR_LINE);
  return {
    end,
    warn(message) {
      end();
      warn(message);
    },
    progress(done, total) {
      const atMs = nowMs();
      if (startMs === null) shownMs = startMs = atMs;
      if (done === 0 || atMs - shownMs < (draw === null ? LINE_INTERVAL_MS : BAR_INTERVAL_MS)) return;
      shownMs = atMs;
      const part = Math.min(1, done / total);
      const secondsLeft = Math.ceil(((atMs - startMs) / 1000) * (1 / part - 1));
      const text = `${Math.floor(100 * part)}% of ${sizeText(total)}, ${secondsLeft} s left`;
      const bar = '#'.repeat(Math.floor(BAR_WIDTH * part)).padEnd(BAR_WIDTH, '.');
      if (draw === null) info(`${action}: ${text}`);
      else draw(`${CLEAR_LINE}${action} [${bar}] ${text}`);
    },
  };
}
