/** The users of `authentication.method=BASIC`: Jetty's password file, which a JAAS section names. */
import { createHash, timingSafeEqual } from 'node:crypto';
import { listElements } from '../../../config/keys';
import { readProperties } from '../../../config/properties';
import type { OwnersFiles } from '../../../host/host';
import type { UserSource, Verification } from '../../../http/security/authenticator';
import { shown } from '../../../security/sasl/exchange';
import { parseJaasFile } from '../../../security/sasl/jaas';
import { explained } from '../../../security/tls/client-settings';
import type { Logger } from '../../../telemetry/logger';
import type { Settings } from './settings';

interface User {
  /** How the file stores the password; `digest` is of that kind. */
  readonly isMd5: boolean;
  readonly digest: Buffer;
  readonly roles: readonly string[];
}

const LOGIN_MODULE = /^org\.eclipse\.jetty\.(?:security\.)?jaas\.spi\.PropertyFileLoginModule$/;

const sha256 = (password: string): Buffer => createHash('sha256').update(password).digest();
const md5 = (password: string): Buffer => createHash('md5').update(password, 'latin1').digest();

/** Reloads the file when it changes. */
export class PasswordFile implements UserSource {
  readonly realm: string;
  readonly close: () => void;
  /** A user needs one of them. */
  readonly #roles: readonly string[];
  #users: ReadonlyMap<string, User>;

  /** @throws RefusedSettingError */
  constructor(settings: Settings, files: OwnersFiles, logger: Logger) {
    this.realm =
      settings.text('authentication.realm') ??
      settings.refuse(
        'authentication.realm',
        'BASIC authentication needs the name of a section of the JAAS file',
      );
    this.#roles = listElements(settings.text('authentication.roles') ?? '*');
    const path = pathOf(this.realm, settings, files);
    const read = () => explained(`The password file ${path}`, () => parseUsers(files.read(path)));
    this.#users = read();
    this.close = files.watch(path, () => {
      try {
        this.#users = read();
      } catch (error) {
        // The change may have been meant to remove a user.
        this.#users = new Map();
        logger.error(`${(error as Error).message}. All passwords are rejected until it is corrected.`);
      }
    });
  }

  version(): unknown {
    return this.#users;
  }

  async verifyPassword(name: string, password: string): Promise<Verification> {
    const user = this.#users.get(name);
    // An unknown user takes as long as a wrong password.
    const [asMd5, asSha256] = [md5(password), sha256(password)];
    const isRight = timingSafeEqual(user?.isMd5 ? asMd5 : asSha256, user?.digest ?? asSha256);
    if (user === undefined || !isRight) return { failure: `user ${shown(name)} or the password is wrong` };
    const hasRole = this.#roles.some((role) => role === '*' || role === '**' || user.roles.includes(role));
    return hasRole ? { user: name, endsMs: null } : { forbidden: 'The user has none of the required roles' };
  }
}

function pathOf(realm: string, settings: Settings, files: OwnersFiles): string {
  const { jaasFile } = settings;
  if (jaasFile === null)
    settings.refuse(
      'authentication.method',
      'BASIC needs -Djava.security.auth.login.config=FILE in the JVM options',
    );
  const modules = explained(jaasFile, () => parseJaasFile(files.read(jaasFile))).get(realm);
  if (modules === undefined) settings.refuse('authentication.realm', `${jaasFile} has no section ${realm}`);
  const path =
    modules.length === 1 && LOGIN_MODULE.test(modules[0]!.module) && modules[0]!.options.get('file');
  return (
    path ||
    settings.refuse(
      'authentication.realm',
      `section ${realm} of ${jaasFile} must have only Jetty's PropertyFileLoginModule, with a file; Java classes cannot be loaded`,
    )
  );
}

/** Lines of the form `name: password,role,role`. Errors quote no password. */
function parseUsers(file: Uint8Array): ReadonlyMap<string, User> {
  const users = new Map<string, User>();
  for (const [name, line] of readProperties(file).values) {
    const [stored = '', ...roles] = listElements(line);
    if (stored === '') continue;
    if (stored.startsWith('MD5:')) {
      if (!/^MD5:[\da-f]{32}$/i.test(stored))
        throw new Error(`user ${shown(name)} has a malformed MD5 digest`);
      users.set(name, { isMd5: true, digest: Buffer.from(stored.slice('MD5:'.length), 'hex'), roles });
    } else if (/^(?:CRYPT|MD|PBKDF2):/.test(stored)) {
      throw new Error(`the password of user ${shown(name)} must be plain text, OBF: or MD5:`);
    } else {
      const password = stored.startsWith('OBF:') ? deobfuscate(name, stored.slice('OBF:'.length)) : stored;
      users.set(name, { isMd5: false, digest: sha256(password), roles });
    }
  }
  return users;
}

/** Each byte is four digits in base 36; after a `U`, in another encoding. */
function deobfuscate(name: string, text: string): string {
  if (!/^(?:U?[\da-z]{4})+$/.test(text)) throw new Error(`user ${shown(name)} has a malformed OBF password`);
  const bytes = [...text.matchAll(/(U?)([\da-z]{4})/g)].map(([, mark, digits]) => {
    const number = Number.parseInt(digits!, 36);
    return mark === 'U' ? number >> 8 : ((number >> 8) + (number & 0xff) - 254) / 2;
  });
  return Buffer.from(bytes).toString();
}
