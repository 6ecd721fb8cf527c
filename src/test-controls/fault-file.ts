/** Faults injected at startup: a YAML list of rules, or JSON in any layout that a seed file may have. */
import { decodeText, InputError, NOT_UTF8 } from '../text/encoding';
import { type JsonItem, JsonStream } from '../text/json-stream';
import { jsonBytesOf, membersOf, plainValueOf } from '../text/json-syntax';
import { TestControlError, type TestControls } from './controls';

interface RuleAt {
  readonly line: number;
  readonly rule: unknown;
}

const EXPECTED_LIST = 'expected a list of faults, such as - { api: Produce, delay: 2s }';

/** These fields are names, even if they are written as `2024` or `007`. */
const nameFields: readonly unknown[] = ['topic', 'group', 'transaction', 'clientId'];

/** Returns warnings about the parts of rules that have no effect in this process. */
export function injectFaults(
  controls: TestControls,
  path: string,
  file: Uint8Array | string,
): readonly string[] {
  const errorAt = (line: number, message: string): TestControlError =>
    new TestControlError(message.replace(/^/gm, () => `${path}:${line}: `));
  let rules: readonly RuleAt[] | null;
  try {
    rules = rulesIn(decodeText(typeof file === 'string' ? Buffer.from(file) : file, 'replace'));
  } catch (error) {
    throw error instanceof InputError ? errorAt(error.line, error.reason) : error;
  }
  if (rules === null) throw new TestControlError(`${path}: ${EXPECTED_LIST}`);
  return rules.flatMap(({ line, rule }) => {
    try {
      if (JSON.stringify(rule).includes('\ufffd'))
        throw new Error(`the text is ${NOT_UTF8}: save it as UTF-8`);
      return controls.faultFromFile(rule).map((warning) => `${path}:${line}: ${warning}`);
    } catch (error) {
      throw errorAt(line, (error as Error).message);
    }
  });
}

/** null: the file is not a list. @throws InputError */
function rulesIn(text: string): readonly RuleAt[] | null {
  const items = new JsonStream().add(Buffer.from(text), true);
  const problem = items.find((item) => item instanceof InputError);
  if (problem === undefined) return (items as readonly JsonItem[]).map(jsonRule);
  try {
    return yamlRules(text);
  } catch (error) {
    const isMeantAsJson = /^[[\s]*\{\s*"/.test(text.replace(/^\s*(?:#|\/\/).*/gm, ''));
    throw isMeantAsJson ? problem : error;
  }
}

function jsonRule({ line, node }: JsonItem): RuleAt {
  const rule = plainValueOf(node);
  for (const [key, value] of node.kind === 'object' ? membersOf(node) : []) {
    const name = plainValueOf(key) as string;
    if (nameFields.includes(name) && value.kind === 'number')
      (rule as Record<string, unknown>)[name] = jsonBytesOf(value).toString();
  }
  return { line, rule };
}

function yamlRules(text: string): readonly RuleAt[] | null {
  // Loaded only if there is such a file.
  const { LineCounter, isScalar, isSeq, parseAllDocuments, visit } = require('yaml') as typeof import('yaml');
  const lineCounter = new LineCounter();
  const lineAt = (position: number): number => lineCounter.linePos(position).line;
  const documents = parseAllDocuments(text.replace(/\r\n?/g, '\n'), { lineCounter, prettyErrors: false });
  const [problem] = 'empty' in documents ? documents.errors : documents.flatMap(({ errors }) => errors);
  if (problem !== undefined) throw new InputError(lineAt(problem.pos[0]), problem.message);
  const found: RuleAt[] = [];
  for (const document of documents) {
    visit(document, {
      Pair(_, { key, value }) {
        if (isScalar(key) && nameFields.includes(key.value) && isScalar(value) && value.value !== null)
          value.value = value.source;
      },
    });
    const { contents } = document;
    const rules = document.toJS() as readonly unknown[] | null;
    if (rules === null) continue;
    if (!isSeq(contents)) {
      if (documents.length === 1) return null;
      throw new InputError(lineAt(contents!.range[0]), EXPECTED_LIST);
    }
    for (const [at, rule] of rules.entries())
      found.push({ rule, line: lineAt(contents.items[at]!.range[0]) });
  }
  return found;
}
