/**
 * Finds the mutants of a source file, and writes a form of the file that contains them all. A global selects the
 * active one, so the file is compiled only once.
 */
import { createHash } from 'node:crypto';
import { parse } from '@babel/parser';
import type { CallExpression, Node } from '@babel/types';

/** When a mutant can differ from the original: always, for some values of it, or if its operands are equal. */
type Trigger = 'reached' | 'truthy' | 'falsy' | 'nullish' | 'equal';

interface Change {
  readonly replacement: string;
  readonly trigger: Trigger;
}

export interface GeneratedMutant extends Change {
  /** The digest of the file and a number, joined by a hyphen. */
  readonly id: string;
  readonly file: string;
  readonly line: number;
  readonly original: string;
}

const BOUNDARIES: Readonly<Record<string, string>> = { '<': '<=', '<=': '<', '>': '>=', '>=': '>' };
const ARITHMETIC: Readonly<Record<string, string>> = { '+': '-', '-': '+', '*': '/', '/': '*' };
const COMPARISONS = new Set([...Object.keys(BOUNDARIES), '===', '!==', '==', '!=']);
const OPPOSITE_METHODS = new Map(
  Object.entries({ min: 'max', max: 'min', some: 'every', every: 'some', findLast: 'find' }),
);
const REMOVABLE_METHODS = new Set(['filter', 'slice', 'sort', 'toSorted', 'reverse', 'trim', 'toLowerCase']);
const IGNORED_CALLS = /^(assert\w*|super)$|\blogger\.\w+$/;
const TRUE: Change = { replacement: 'true', trigger: 'falsy' };
const FALSE: Change = { replacement: 'false', trigger: 'truthy' };

export const digestOf = (text: string): string => createHash('sha1').update(text).digest('hex').slice(0, 10);

const always = (replacement: string): Change[] => [{ replacement, trigger: 'reached' }];
const textOf = (source: string, node: Node): string => source.slice(node.start!, node.end!);

function childrenOf(node: Node): Node[] {
  // These may have two children at the same position.
  if (node.type === 'ExportSpecifier') return [];
  if (node.type === 'ObjectProperty' && node.shorthand) return [node.value];
  return Object.values(node)
    .flat()
    .filter((value): value is Node => typeof value?.type === 'string')
    .sort((left, right) => left.start! - right.start!);
}

const isText = (node: Node): boolean =>
  node.type === 'StringLiteral' ||
  node.type === 'TemplateLiteral' ||
  (node.type === 'BinaryExpression' && (isText(node.left) || isText(node.right)));

/** Types, log lines, assertions and the values of named numeric constants decide nothing. */
function isIgnored(source: string, node: Node): boolean {
  if (node.type === 'VariableDeclarator') return /^[A-Z_]+ = [\d_ *+<-]+$/.test(textOf(source, node));
  if (node.type === 'CallExpression') return IGNORED_CALLS.test(textOf(source, node.callee));
  return node.type === 'TSLiteralType' || node.type === 'ImportDeclaration';
}

/** Drops an operand of `&&` or `||`, or replaces a whole condition by a constant. */
function conditionChanges(node: Node, parent: Node): Change[] {
  const operator = node.type === 'LogicalExpression' ? node.operator : null;
  if (parent.type === 'LogicalExpression' && parent.operator !== '??')
    return operator === parent.operator ? [] : [parent.operator === '&&' ? TRUE : FALSE];
  const isTest = 'test' in parent && parent.test === node && parent.type !== 'SwitchCase';
  if (isTest && parent.type !== 'IfStatement' && parent.type !== 'ConditionalExpression') return [FALSE];
  if (operator === '&&') return [FALSE];
  if (operator === '||') return [TRUE];
  return isTest || (node.type === 'BinaryExpression' && COMPARISONS.has(node.operator)) ? [TRUE, FALSE] : [];
}

function callChanges(source: string, { callee, end }: CallExpression): Change[] {
  if (callee.type !== 'MemberExpression' || callee.property.type !== 'Identifier') return [];
  const object = `(${textOf(source, callee.object)})`;
  if (REMOVABLE_METHODS.has(callee.property.name)) return always(object);
  const opposite = OPPOSITE_METHODS.get(callee.property.name);
  return opposite === undefined ? [] : always(`${object}.${opposite}${source.slice(callee.end!, end!)}`);
}

function valueChanges(source: string, node: Node, parent: Node): Change[] {
  if (parent.type === 'ExpressionStatement') return always('undefined');
  if (node.type === 'BooleanLiteral') return always(String(!node.value));
  if (node.type === 'CallExpression') return callChanges(source, node);
  if (node.type === 'LogicalExpression' && node.operator === '??')
    return [{ replacement: textOf(source, node.left), trigger: 'nullish' }];
  if (node.type !== 'BinaryExpression' || isText(node)) return [];
  const operator = BOUNDARIES[node.operator] ?? ARITHMETIC[node.operator];
  if (operator === undefined) return [];
  const replacement = `(${textOf(source, node.left)}) ${operator} (${textOf(source, node.right)})`;
  return [{ replacement, trigger: node.operator in BOUNDARIES ? 'equal' : 'reached' }];
}

/** The instrumented text needs a `Probes` as the global `mutantProbes`. It contains the mutants of `ids`, or all. */
export function generate(
  file: string,
  source: string,
  ids?: ReadonlySet<string>,
): { mutants: GeneratedMutant[]; instrumented: string } {
  const digest = digestOf(file + source);
  const mutants: GeneratedMutant[] = [];

  function withChildren(node: Node): string {
    let text = '';
    let at = node.start!;
    for (const child of childrenOf(node)) {
      text += source.slice(at, child.start!) + instrument(child, node);
      at = child.end!;
    }
    return text + source.slice(at, node.end!);
  }

  function withOperandProbe(node: Node, first: GeneratedMutant | undefined): string {
    if (node.type === 'LogicalExpression' && first?.trigger === 'nullish')
      return `$probes.nullish('${first.id}', (${instrument(node.left, node)})) ?? (${instrument(node.right, node)})`;
    if (node.type !== 'BinaryExpression' || first?.trigger !== 'equal') return withChildren(node);
    const operands = `(${instrument(node.left, node)}), (${instrument(node.right, node)})`;
    return `$probes.compare('${first.id}', ${operands}) ${node.operator} 0`;
  }

  function instrument(node: Node, parent: Node): string {
    const original = textOf(source, node);
    if (isIgnored(source, node)) return original;
    const own = [...valueChanges(source, node, parent), ...conditionChanges(node, parent)].map(
      (change, at) => ({
        ...change,
        id: `${digest}-${mutants.length + at}`,
        file,
        line: node.loc!.start.line,
        original,
      }),
    );
    mutants.push(...own);
    const chosen = own.filter(({ id }) => ids?.has(id) ?? true);
    let text = withOperandProbe(node, chosen[0]);
    for (const { id, replacement, trigger } of chosen) {
      if (trigger === 'reached') text = `$probes.triggered.add('${id}'), ${text}`;
      if (trigger === 'truthy' || trigger === 'falsy') text = `$probes.${trigger}('${id}', (${text}))`;
      text = `($probes.active === '${id}' ? (${replacement}) : (${text}))`;
    }
    return text;
  }

  const { program } = parse(source, { sourceType: 'module', plugins: ['typescript'], attachComment: false });
  return { mutants, instrumented: `const $probes = mutantProbes; ${withChildren(program)}` };
}
