/** The subject of a client certificate, with values of every ASN.1 type, and damaged certificates. */
import assert from 'node:assert';
import { distinguishedName } from '../../../src/security/tls/distinguished-name';
import { parsePrincipalRules } from '../../../src/security/tls/principal-rules';
import type { SeededRandom } from '../../sim/random';
import { certificateWithSubject, type NameAttribute } from '../../support/der';
import type { FuzzTarget } from './target';
import { mutateText } from './text';

const OIDS = ['550403', '550403', '55040a', '55040b', '0992268993f22c640119', '2a864886f70d010901', '550405'];
const BMP_STRING = 0x1e;
const STRING_TAGS = [0x0c, 0x12, 0x13, 0x14, 0x16, 0x1b, BMP_STRING];

function attribute(random: SeededRandom, isValid: boolean): NameAttribute {
  const tag = isValid ? random.pick(STRING_TAGS) : random.below(256);
  const text = mutateText(random, 'alice smith', [...'+<>#;', ',CN=admin']).slice(0, 2_000);
  const value =
    tag === BMP_STRING
      ? Buffer.from(text, 'utf16le').swap16()
      : Buffer.from(text, random.pick(['utf8', 'latin1'] as const));
  return { oid: Buffer.from(random.pick(OIDS), 'hex'), tag, value };
}

export function createTarget(): FuzzTarget<{ certificate: Buffer; attributeCount: number | null }> {
  const rules = parsePrincipalRules('RULE:^CN=([^,]*),.*$/$1/L,DEFAULT');
  return {
    generate(random) {
      const isValid = random.chance(0.5);
      const names = Array.from({ length: random.between(1, 4) }, () =>
        Array.from({ length: random.pick([1, 1, 2]) }, () =>
          attribute(random, isValid || random.chance(0.7)),
        ),
      );
      const certificate = certificateWithSubject(names);
      for (let count = isValid ? 0 : random.below(3); count > 0; count--)
        certificate[random.below(certificate.length)] = random.below(256);
      return { certificate, attributeCount: isValid ? names.flat().length : null };
    },
    run({ attributeCount, certificate }) {
      const name = distinguishedName(certificate);
      // No value may look like a further attribute.
      if (attributeCount !== null)
        assert.strictEqual(name?.replace(/\\./gs, '').split(/[,+]/).length, attributeCount);
      if (name === null) return 'malformed';
      assert.notStrictEqual(rules(name), null);
      return 'accepted';
    },
  };
}
