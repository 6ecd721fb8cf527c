/**
 * The initial SCRAM users of a cluster, in the syntax of `kafka-storage format --add-scram` and separated by
 * `;`: `SCRAM-SHA-512=[name=alice,password=secret]`.
 */

export interface FirstUser {
  readonly mechanism: 'SCRAM-SHA-256' | 'SCRAM-SHA-512';
  readonly name: string;
  /** null: the allowed minimum. */
  readonly iterations: number | null;
  /** null: a salt is generated. */
  readonly salt: Buffer | null;
  /** Plain text, or salted and hashed. */
  readonly password: string | Buffer;
}

const [ITERATIONS_MIN, ITERATIONS_MAX] = [4096, 16_384];

const userPattern = /^(SCRAM-SHA-(?:256|512))=\[(.*)\]$/s;
const fields: readonly string[] = ['name', 'salt', 'iterations', 'password', 'saltedpassword'];

/** @throws with a message that does not contain the password. */
export function parseFirstUser(text: string): FirstUser {
  const [, mechanism, inner] = userPattern.exec(text.trim()) ?? [];
  if (inner === undefined)
    throw new Error('expected SCRAM-SHA-256=[name=NAME,password=SECRET], or the same with SCRAM-SHA-512');
  const values = new Map(
    inner.split(',').map((part) => {
      const [name, value = ''] = splitAt(part, part.indexOf('='));
      // Do not quote the text: it may be the rest of a password.
      if (!fields.includes(name)) throw new Error(`expected ${fields.join(', ')}, separated by commas`);
      return [name, value.replace(/^"(.*)"$/s, '$1')];
    }),
  );
  const [name, salt, password, salted] = ['name', 'salt', 'password', 'saltedpassword'].map((field) =>
    values.get(field),
  );
  if (!name) throw new Error("You must supply 'name' to add-scram");
  if (password === undefined && salted === undefined)
    throw new Error("You must supply one of 'password' or 'saltedpassword' to add-scram");
  if (password === undefined && salt === undefined)
    throw new Error("You must supply 'salt' with 'saltedpassword' to add-scram");
  const given = values.get('iterations');
  const iterations = given === undefined ? null : Number(given);
  if (iterations !== null && !(iterations >= ITERATIONS_MIN && iterations <= ITERATIONS_MAX))
    throw new Error(`The 'iterations' value must be from ${ITERATIONS_MIN} to ${ITERATIONS_MAX}`);
  return {
    mechanism: mechanism as FirstUser['mechanism'],
    name,
    iterations,
    salt: salt === undefined ? null : Buffer.from(salt, 'base64'),
    password: password ?? Buffer.from(salted!, 'base64'),
  };
}

const splitAt = (text: string, at: number): readonly [string, string?] =>
  at < 0 ? [text] : [text.slice(0, at), text.slice(at + 1)];

/** @throws with a message that does not contain the password. */
export const parseFirstUsers = (text: string): readonly FirstUser[] =>
  text
    .split(';')
    .filter((part) => part.trim() !== '')
    .map(parseFirstUser);

/** The inverse of `parseFirstUser`. Values must not contain commas or semicolons. */
export function firstUserText({ iterations, mechanism, name, password, salt }: FirstUser): string {
  const values = {
    name,
    ...(iterations === null ? {} : { iterations }),
    ...(salt === null ? {} : { salt: salt.toString('base64') }),
    ...(typeof password === 'string' ? { password } : { saltedpassword: password.toString('base64') }),
  };
  return `${mechanism}=[${Object.entries(values).map(([field, value]) => `${field}="${value}"`)}]`;
}
