/**
 * The language of `scenarios/*.txt`. One step per line; a line continues while a bracket is open.
 *
 *     alone                                    # first lines only: no scenario runs in parallel
 *     config key=value key=value               # first lines only: separate brokers with these settings
 *     nodes 3                                  # first lines only: clusters of brokers 1 to 3
 *     node 3 key=value key=                    # first lines only: settings of one node; `key=` removes one
 *     for codec in none gzip                   # ... end; $codec in between, also as the name of a client
 *     a Produce v3,9 { ... }                   # connection a (opened on first use) sends it in both versions
 *     a Metadata each { ... }                  # versions: v4  v4,9  v4-9  v9+  lowest  middle  highest  edges  each
 *       keep id = topics[0].topicId            # $id, separate for each broker
 *       until topics[0].errorCode = 0          # repeat until this holds for both
 *       mine                                   # compare only elements with names of this scenario
 *       expect UNKNOWN_TOPIC_OR_PARTITION      # error in Kafka's answer; NONE, closed, silent, timeout
 *     a JoinGroup v5 { ... } later             # do not wait for the answer
 *     a receive                                # wait for it here, and compare it
 *     a Produce v9 { acks: 0 ... } silent      # has no answer, but may close the connection
 *     a raw hex(00ff)                          # any bytes
 *     a close
 *     a at 2                                   # from here on a uses node 2 instead of node 1
 *     a from 127.0.0.2                         # from here on a comes from this address
 *     kill 2                                   # kills a node in both clusters
 *     start 2
 *     pause 1500 ms
 *     restart                                  # both brokers, in order; needs separate brokers
 *
 * Options of a request follow it on the same line or on lines below it, separated by `;`.
 */
import { type Expression, isBalanced, parseValue, ScenarioSyntaxError } from './values';

export interface RequestStep {
  readonly kind: 'request';
  readonly line: number;
  readonly client: string;
  readonly api: string;
  readonly versions: string;
  readonly body: Expression;
  readonly keep: readonly { readonly name: string; readonly path: string }[];
  /** All must hold in one answer. */
  readonly until: readonly { readonly path: string; readonly value: Expression }[];
  readonly expect: readonly string[];
  readonly isLater: boolean;
  readonly isSilent: boolean;
  readonly isMine: boolean;
}

export type Step =
  | RequestStep
  | { readonly kind: 'receive'; readonly line: number; readonly client: string }
  | { readonly kind: 'close'; readonly line: number; readonly client: string }
  | {
      readonly kind: 'raw';
      readonly line: number;
      readonly client: string;
      readonly bytes: Expression;
      readonly expect: readonly string[];
    }
  | { readonly kind: 'restart'; readonly line: number }
  | {
      readonly kind: 'from';
      readonly line: number;
      readonly client: string;
      readonly address: string;
    }
  | { readonly kind: 'at'; readonly line: number; readonly client: string; readonly node: Expression }
  | { readonly kind: 'kill' | 'start'; readonly line: number; readonly node: Expression }
  | { readonly kind: 'pause'; readonly line: number; readonly milliseconds: number }
  | {
      readonly kind: 'for';
      readonly line: number;
      readonly name: string;
      /** Words, or one call that returns a list. */
      readonly over: string;
      readonly steps: readonly Step[];
    };

export interface Scenario {
  readonly name: string;
  readonly isAlone: boolean;
  /** Settings of the brokers beyond `broker.properties`. Those of one node begin with its id and a colon. */
  readonly config: readonly string[];
  /** Number of brokers in each of the two clusters. */
  readonly nodeCount: number;
  readonly steps: readonly Step[];
}

interface Line {
  readonly number: number;
  readonly text: string;
}

const MODIFIER = /^(keep|until|expect|later|silent|mine)\b/;
const VERSIONS = /^(v[\d$][\w$,+-]*|lowest|middle|highest|edges|each)$/;

export function parseScenario(name: string, text: string): Scenario {
  const lines = logicalLines(name, text);
  let isAlone = false;
  const config: string[] = [];
  let nodeCount = 1;
  for (; lines.length > 0; lines.shift()) {
    const { text: head } = lines[0]!;
    const words = head.split(/\s+/).slice(1);
    if (head === 'alone') isAlone = true;
    else if (head.startsWith('config ')) config.push(...words);
    else if (/^node \d /.test(head)) config.push(...words.slice(1).map((text) => `${words[0]}:${text}`));
    else if (/^nodes \d$/.test(head)) nodeCount = Number(head.slice(6));
    else break;
  }
  return { name, isAlone, config, nodeCount, steps: new StepReader(name, lines).steps(false) };
}

/** Without comments, with continued lines joined. */
function logicalLines(name: string, text: string): Line[] {
  const lines: Line[] = [];
  let open: { number: number; text: string } | null = null;
  for (const [index, raw] of text.split('\n').entries()) {
    const bare = raw.replace(/(^|\s)#.*$/, '').trim();
    if (bare === '') continue;
    if (open === null) open = { number: index + 1, text: bare };
    else open.text += ` ${bare}`;
    if (!isBalanced(open.text)) continue;
    lines.push(open);
    open = null;
  }
  if (open !== null) throw new ScenarioSyntaxError(`${name}:${open.number}: a bracket is never closed`);
  return lines;
}

class StepReader {
  #next = 0;

  constructor(
    readonly name: string,
    readonly lines: readonly Line[],
  ) {}

  steps(isNested: boolean): Step[] {
    const steps: Step[] = [];
    for (;;) {
      const line = this.lines[this.#next];
      if (line === undefined) {
        if (isNested) throw new ScenarioSyntaxError(`${this.name}: end is missing`);
        return steps;
      }
      this.#next++;
      if (line.text === 'end') {
        if (isNested) return steps;
        throw new ScenarioSyntaxError(`${this.name}:${line.number}: end without for`);
      }
      try {
        steps.push(this.#step(line));
      } catch (error) {
        if (!(error instanceof ScenarioSyntaxError) || error.message.startsWith(`${this.name}:`)) throw error;
        throw new ScenarioSyntaxError(`${this.name}:${line.number}: ${error.message}`);
      }
    }
  }

  #step({ number: line, text }: Line): Step {
    const loop = /^for (\w+) in (.+)$/.exec(text);
    if (loop !== null) return { kind: 'for', line, name: loop[1]!, over: loop[2]!, steps: this.steps(true) };
    const pause = /^pause (\d+) ms$/.exec(text);
    if (pause !== null) return { kind: 'pause', line, milliseconds: Number(pause[1]) };
    if (text === 'restart') return { kind: 'restart', line };
    const [, action, id] = /^(kill|start) (\S+)$/.exec(text) ?? [];
    if (id !== undefined) return { kind: action as 'kill' | 'start', line, node: parseValue(id).value };
    const [, client, word, rest] = /^(\$?\w+)\s+(\S+)\s*(.*)$/.exec(text) ?? [];
    if (client === undefined || word === undefined) throw new ScenarioSyntaxError(`not a step: ${text}`);
    if (word === 'receive' || word === 'close') return { kind: word, line, client };
    if (word === 'from') return { kind: 'from', line, client, address: rest! };
    if (word === 'at') return { kind: 'at', line, client, node: parseValue(rest!).value };
    if (word === 'raw') {
      const { value, end } = parseValue(rest!);
      return { kind: 'raw', line, client, bytes: value, expect: this.#modifiers(rest!.slice(end)).expect };
    }
    return this.#request(line, client, word, rest!);
  }

  #request(line: number, client: string, api: string, rest: string): RequestStep {
    const [, versions, tail] = /^(\S+)\s*(.*)$/.exec(rest) ?? [];
    if (versions === undefined || !VERSIONS.test(versions)) {
      throw new ScenarioSyntaxError(`expected versions behind ${api}, not ${rest}`);
    }
    let body: Expression = { kind: 'object', entries: [] };
    let modifiers = tail!;
    if (tail !== '' && !MODIFIER.test(tail!)) {
      const parsed = parseValue(tail!);
      body = parsed.value;
      modifiers = tail!.slice(parsed.end);
    }
    return { kind: 'request', line, client, api, versions, body, ...this.#modifiers(modifiers) };
  }

  #modifiers(
    first: string,
  ): Pick<RequestStep, 'keep' | 'until' | 'expect' | 'isLater' | 'isSilent' | 'isMine'> {
    const texts = first.split(';');
    for (let line = this.lines[this.#next]; line !== undefined; line = this.lines[this.#next]) {
      if (!MODIFIER.test(line.text)) break;
      texts.push(...line.text.split(';'));
      this.#next++;
    }
    const keep: { name: string; path: string }[] = [];
    const expect: string[] = [];
    const until: RequestStep['until'][number][] = [];
    let isLater = false;
    let isSilent = false;
    let isMine = false;
    for (const text of texts.map((each) => each.trim()).filter((each) => each !== '')) {
      const kept = /^keep (\w+) = (\S+)$/.exec(text);
      const waited = /^until (\S+) = (.+)$/.exec(text);
      if (kept !== null) keep.push({ name: kept[1]!, path: kept[2]! });
      else if (waited !== null) until.push({ path: waited[1]!, value: parseValue(waited[2]!).value });
      else if (/^expect \w/.test(text)) expect.push(...text.slice(7).trim().split(/\s+/));
      else if (text === 'later') isLater = true;
      else if (text === 'silent') isSilent = true;
      else if (text === 'mine') isMine = true;
      else throw new ScenarioSyntaxError(`unknown modifier: ${text}`);
    }
    return { keep, until, expect, isLater, isSilent, isMine };
  }
}

/** Names of the APIs that a scenario uses. */
export function apisOf(steps: readonly Step[]): ReadonlySet<string> {
  const names = new Set<string>();
  for (const step of steps) {
    if (step.kind === 'request') names.add(step.api);
    else if (step.kind === 'for') for (const name of apisOf(step.steps)) names.add(name);
  }
  return names;
}

/** The served versions that `text` selects. */
export function versionsOf(text: string, served: readonly [number, number]): readonly number[] {
  const [low, high] = served;
  const middle = Math.floor((low + high) / 2);
  const named: Readonly<Record<string, readonly number[]>> = {
    lowest: [low],
    middle: [middle],
    highest: [high],
    edges: [...new Set([low, middle, high])],
    each: span(low, high),
  };
  const known = named[text];
  if (known !== undefined) return known;
  return text
    .slice(1)
    .split(',')
    .flatMap((part) => {
      const [, from, dash, to] = /^(\d+)([-+]?)(\d*)$/.exec(part) ?? [];
      if (from === undefined) throw new ScenarioSyntaxError(`${text} names no versions`);
      if (dash === '') return [Number(from)];
      return span(Number(from), dash === '+' ? high : Number(to));
    });
}

function span(from: number, to: number): readonly number[] {
  return Array.from({ length: Math.max(0, to - from + 1) }, (_, index) => from + index);
}
