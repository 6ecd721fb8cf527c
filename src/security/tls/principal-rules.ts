/** `ssl.principal.mapping.rules`: maps the subjects of certificates to principal names. */
import { StepBudget } from '../../text/regex/backtracking';
import { JavaPattern } from '../../text/regex/java-pattern';

/**
 * The name for a distinguished name; null if no rule applies, so that the client is refused.
 * @throws PatternTooExpensiveError only if the rules are bounded.
 */
export type PrincipalRules = (distinguishedName: string) => string | null;

/** For all rules and one name: about 10 ms. An ordinary rule takes a few steps for each character. */
const STEPS_MAX = 200_000;

const rule = String.raw`(DEFAULT)|RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?)`;
/** A rule may contain commas. */
const listPattern = new RegExp(String.raw`[\s,]*((?:${rule})?[^,]*)`, 'g');
const rulePattern = new RegExp(`^(?:${rule})$`);

/** @param isBounded  For rules from a client, which could backtrack for ever. @throws with a reason. */
export function parsePrincipalRules(text: string, isBounded = false): PrincipalRules {
  const budget = isBounded ? new StepBudget(0) : null;
  const rules: PrincipalRules[] = [];
  for (const [, element] of text.matchAll(listPattern)) {
    const one = element!.trim();
    if (one === '') continue;
    const match = rulePattern.exec(one);
    if (match === null)
      throw new Error(`${one} is not a rule: expected DEFAULT or RULE:pattern/replacement/[LU]`);
    const [, isDefault, pattern, replacement, letters] = match;
    try {
      rules.push(
        isDefault === undefined
          ? ruleOf(new JavaPattern(pattern!, budget), replacement!, letters!)
          : (name) => name,
      );
    } catch (error) {
      throw new Error(`${one}: ${(error as Error).message}`);
    }
  }
  return (name) => {
    if (budget !== null) budget.stepsLeft = STEPS_MAX;
    for (const apply of rules) {
      const found = apply(name);
      if (found !== null) return found;
    }
    return null;
  };
}

function ruleOf(pattern: JavaPattern, replacement: string, letters: string): PrincipalRules {
  // As in Kafka, a reference to a group that does not exist is literal text, unless the pattern has no groups.
  const escaped = replacement.replace(/\\.|\$([1-9])/gs, (text, digit: string | undefined) =>
    pattern.groupCount > 0 && Number(digit) > pattern.groupCount ? `\\${text}` : text,
  );
  // As in Kafka, a pattern such as `.*` also matches the empty end, and the replacement appears twice.
  const replace = pattern.replacer(escaped);
  return (name) => {
    if (!pattern.matches(name)) return null;
    const found = replace(name);
    if (letters === 'L') return found.toLowerCase();
    return letters === 'U' ? found.toUpperCase() : found;
  };
}
