/** Faults injected at startup: a YAML or JSON file with a list of rules. */
import { TestControlError, type TestControls } from './controls';

export function injectFaults(controls: TestControls, path: string, text: string): void {
  // Loaded only if there is such a file.
  const { LineCounter, parseDocument } = require('yaml') as typeof import('yaml');
  const lineCounter = new LineCounter();
  const document = parseDocument(text, { lineCounter, prettyErrors: false });
  const [problem] = document.errors;
  if (problem !== undefined)
    throw new TestControlError(`${path}:${lineCounter.linePos(problem.pos[0]).line}: ${problem.message}`);
  const rules: unknown = document.toJS();
  if (!Array.isArray(rules))
    throw new TestControlError(`${path}: expected a list of faults, such as - { api: Produce, delay: 2s }`);
  for (const [at, rule] of rules.entries()) {
    try {
      controls.fault(rule);
    } catch (error) {
      const start =
        (document.getIn([at], true) as { readonly range?: readonly number[] | null }).range?.[0] ?? 0;
      const { line } = lineCounter.linePos(start);
      const lines = (error as Error).message.split('\n').map((words) => `${path}:${line}: ${words}`);
      throw new TestControlError(lines.join('\n'));
    }
  }
}
