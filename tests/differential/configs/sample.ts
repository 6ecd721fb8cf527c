/** A few judged files that stand in the tree: for each kind of verdict the shortest one. */
import type { CheckResult, Values } from './compare';

export interface CheckedFile {
  /** In Latin-1. */
  readonly file: string;
  readonly verdict: CheckResult;
}

export class Sample {
  readonly #defaults: Values;
  readonly #byKind = new Map<string, CheckedFile>();

  constructor(defaults: Values) {
    this.#defaults = defaults;
  }

  add(file: Buffer, verdict: CheckResult, differences: readonly string[]): void {
    const text = file.toString('latin1');
    const kind = `${kindOf(verdict)} ${differences.length === 0}`;
    const known = this.#byKind.get(kind);
    if (known === undefined || known.file.length > text.length)
      this.#byKind.set(kind, { file: text, verdict });
  }

  /** The defaults, then one line for each file. */
  get text(): string {
    const checked = [...this.#byKind]
      .sort(([one], [other]) => (one < other ? -1 : 1))
      .map(([, file]) => file);
    return [this.#defaults, ...checked].map((line) => `${JSON.stringify(line)}\n`).join('');
  }
}

/** Files that are taken differ by the names of their listeners. */
function kindOf({ refused, values }: CheckResult): string {
  if (values !== undefined) return `taken ${(values['(listeners)'] ?? '').replace(/\/[^ ]*/g, '')}`;
  return refused
    .replace(/configuration [^ ]*/, '')
    .replace(/[^ ]*[\d/:'`"[.=][^ ]*/g, '#')
    .slice(0, 80);
}
