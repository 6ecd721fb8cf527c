/** The predefined character classes of `java.util.regex`. */
import { type CharSet, complement, ofText, union } from './char-set';

const escapes: Readonly<Record<string, string>> = {
  d: '0-9',
  w: '0-9A-Za-z_',
  s: '\t-\r ',
  h: '\t \xa0\u1680\u180e\u2000-\u200a\u202f\u205f\u3000',
  v: '\n-\r\x85\u2028\u2029',
};

/** `\d`, `\W` and the like; null for other letters. */
export function escapedClass(letter: string): CharSet | null {
  if (!/^[dwshv]$/i.test(letter)) return null;
  const set = ofText(escapes[letter.toLowerCase()]!);
  return letter in escapes ? set : complement(set);
}

const posix: ReadonlyMap<string, string> = new Map([
  ['Lower', 'a-z'],
  ['Upper', 'A-Z'],
  ['ASCII', '\0-\x7f'],
  ['Alpha', 'A-Za-z'],
  ['Digit', '0-9'],
  ['Alnum', '0-9A-Za-z'],
  ['Punct', '!-/:-@[-`{-~'],
  ['Graph', '!-~'],
  ['Print', ' -~'],
  ['Blank', ' \t'],
  ['Cntrl', '\0-\x1f\x7f'],
  ['XDigit', '0-9A-Fa-f'],
  ['Space', '\t-\r '],
]);

const CATEGORY = /^(?:L[ultmoC]?|M[nce]?|N[dlo]?|Z[slp]?|C[cfosn]?|P[dsecoif]?|S[mcko]?)$/;

const category = (name: string): CharSet => ({ kind: 'property', type: 'category', name });
const binary = (name: string): CharSet => ({ kind: 'property', type: 'binary', name });

/** The class that `\p{name}` names; null if it is unknown or has no translation. */
export function propertyClass(name: string, ignoresCase: boolean): CharSet | null {
  const ascii = posix.get(ignoresCase && /^(Lower|Upper)$/.test(name) ? 'Alpha' : name);
  if (ascii !== undefined) return ofText(ascii);
  const short = name.replace(/^(?:Is|gc=|general_category=)/, '');
  if (CATEGORY.test(short)) {
    const isCased = short === 'LC' || (ignoresCase && /^L[ult]$/.test(short));
    return isCased ? union(['Lu', 'Ll', 'Lt'].map(category)) : category(short);
  }
  switch (name) {
    case 'IsLetter':
    case 'javaLetter':
      return category('L');
    case 'IsDigit':
    case 'javaDigit':
      return category('Nd');
    case 'javaLetterOrDigit':
      return union([category('L'), category('Nd')]);
    case 'IsPunctuation':
      return category('P');
    case 'IsAlphabetic':
    case 'IsWhite_Space':
      return binary(name.slice(2));
    case 'IsLowercase':
    case 'IsUppercase':
      return ignoresCase
        ? union([binary('Lowercase'), binary('Uppercase'), category('Lt')])
        : binary(name.slice(2));
    default:
      return scriptClass(/^(?:Is|sc=|script=)(\w+)$/.exec(name)?.[1]);
  }
}

function scriptClass(text: string | undefined): CharSet | null {
  if (text === undefined) return null;
  const name = text.toLowerCase().replace(/(?<=^|_)[a-z]/g, (letter) => letter.toUpperCase());
  try {
    new RegExp(`\\p{Script=${name}}`, 'u');
    return { kind: 'property', type: 'script', name };
  } catch {
    return null;
  }
}
