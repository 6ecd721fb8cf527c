/** `ssl.principal.mapping.rules`: maps the subjects of certificates to principal names. */
import { JavaPattern } from '../../text/regex/java-pattern';

/** The name for a distinguished name; null if no rule applies, so that the client is refused. */
export type PrincipalRules = (distinguishedName: string) => string | null;

const rule = String.raw`(DEFAULT)|RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?)`;
const listPattern = new RegExp(String.raw`\s*((?:${rule}).*?|.*?)\s*(?:,\s*|$)`, 'g');
const rulePattern = new RegExp(`^(?:${rule})$`);

/** @throws with a reason. */
export function parsePrincipalRules(text: string): PrincipalRules {
  const rules: PrincipalRules[] = [];
  for (const [, one] of text.trim().matchAll(listPattern)) {
    if (one === '') continue;
    const match = rulePattern.exec(one!);
    if (match === null)
      throw new Error(`${one} is not a rule: expected DEFAULT or RULE:pattern/replacement/[LU]`);
    const [, isDefault, pattern, replacement, letters] = match;
    try {
      rules.push(isDefault === undefined ? ruleOf(pattern!, replacement!, letters!) : (name) => name);
    } catch (error) {
      throw new Error(`${one}: ${(error as Error).message}`);
    }
  }
  return (name) => {
    for (const apply of rules) {
      const found = apply(name);
      if (found !== null) return found;
    }
    return null;
  };
}

function ruleOf(source: string, replacement: string, letters: string): PrincipalRules {
  const pattern = new JavaPattern(source);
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
