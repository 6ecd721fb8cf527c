/** The settings of a registry or proxy, under Confluent's keys. It records which were read, to report the others. */
import { hasEmptyValue } from '../../../config/empty-values';
import { variableFor } from '../../../config/environment/variables';
import { RefusedSettingError } from '../../../security/refused-setting';

export interface SettingsInput {
  readonly values: ReadonlyMap<string, string>;
  /** The variable that a setting comes from. */
  readonly variableOf: ReadonlyMap<string, string>;
  /** The variables that count as unset because they are empty, by their setting. */
  readonly emptyVariables?: ReadonlyMap<string, string>;
  /** In a container, messages name a missing setting as a variable with this prefix. */
  readonly variablePrefix: string | null;
  /** The address to listen on, from the command line. */
  readonly host?: string | undefined;
  /** The JAAS file of the JVM options; null if there is none. */
  readonly jaasFile: string | null;
}

/** Keys that restrict or authenticate clients. Ignoring one would leave the port more open than intended. */
const RESTRICTING =
  /^(?:authentication\.|ssl\.|listener\.name\.|oauthbearer\.|csrf\.prevention\.enable$|network\.forwarded|access\.control\.(?!skip)|reject\.|api\.endpoints\.|confluent\.(?:metadata\.|.*auth)|schema\.registry\.(?:.*\.)?(?:authorizer|auth\.mechanism))|resource\.extension\.class|servlet\.initializor\.classes/;

/** Values with which a restricting key restricts nothing. */
const INACTIVE = /^(?:false|none)?$/i;

export class Settings {
  readonly jaasFile: string | null;
  readonly host: string | null;
  readonly warnings: string[] = [];
  readonly #input: SettingsInput;
  readonly #read = new Set<string>();

  constructor(input: SettingsInput) {
    this.#input = input;
    this.jaasFile = input.jaasFile;
    this.host = input.host ?? null;
  }

  /** The key as the user has written it, or would write it. */
  nameOf(key: string): string {
    const { values, variableOf, variablePrefix } = this.#input;
    if (values.has(key) || variablePrefix === null) return variableOf.get(key) ?? key;
    return variableFor(variablePrefix, key);
  }

  refuse(key: string, reason: string): never {
    throw new RefusedSettingError(`${this.nameOf(key)}: ${reason}`);
  }

  /**
   * Refuses a protection that is written down without a value, as an unset shell variable leaves it.
   *
   * @param remedy  Also tells how to run without the protection.
   */
  refuseEmpty(synonyms: readonly string[], remedy: string): void {
    const { emptyVariables, values } = this.#input;
    const empty = synonyms.find((key) => values.has(key) || emptyVariables?.has(key));
    if (empty !== undefined && !synonyms.some((key) => values.get(key)?.trim()))
      throw new RefusedSettingError(`${this.nameOf(empty)} is empty. ${remedy}`);
  }

  /** The value of the first of the synonyms that is set and not empty. */
  text(...keys: readonly string[]): string | null {
    return this.#entry(keys)?.[1] ?? null;
  }

  boolean(key: string, otherwise: boolean): boolean {
    return this.choice([key], ['true', 'false'], otherwise ? 'true' : 'false') === 'true';
  }

  integer(keys: readonly string[], otherwise: number, min = 1, max = 2 ** 31 - 1): number {
    const [key, text] = this.#entry(keys) ?? [];
    if (key === undefined) return otherwise;
    if (/^-?\d+$/.test(text!) && Number(text) >= min && Number(text) <= max) return Number(text);
    return this.refuse(key, `expected an integer from ${min} to ${max}, not ${text}`);
  }

  /** Ignores case. */
  choice<T extends string>(keys: readonly string[], choices: readonly T[], otherwise: T): T {
    const [key, text] = this.#entry(keys) ?? [];
    if (key === undefined) return otherwise;
    const choice = choices.find((one) => one.toLowerCase() === text!.toLowerCase());
    return choice ?? this.refuse(key, `expected ${choices.join(' or ')}, not ${text}`);
  }

  /** The settings that begin with `prefix`, without it. They do not count as read. */
  under(prefix: string): ReadonlyMap<string, string> {
    const found = [...this.#input.values].filter(([key]) => key.startsWith(prefix));
    return new Map(found.map(([key, value]) => [key.slice(prefix.length), value]));
  }

  markRead(keys: Iterable<string>): void {
    for (const key of keys) this.#read.add(key);
  }

  /** Call after all settings are read. Messages quote no values. @throws RefusedSettingError */
  checkUnread(): void {
    const unread = [...this.#input.values].filter(([key]) => !this.#read.has(key));
    const restricting = unread.filter(
      ([key, value]) => RESTRICTING.test(key) && !INACTIVE.test(value.trim()),
    );
    // After a missing backslash, the rest of a password or a PEM key is read as a key.
    const namesOf = (entries: typeof unread): string => {
      const isShown = (key: string): boolean =>
        this.#input.variableOf.has(key) || /^[a-z]\w*\.[\w.-]+$/.test(key);
      return entries
        .map(([key]) => (isShown(key) ? this.nameOf(key) : '(a line that is not a setting)'))
        .join(', ');
    };
    if (restricting.length > 0) {
      throw new RefusedSettingError(
        `These security settings cannot be enforced: ${namesOf(restricting)}. Remove them only if you do not rely on them.`,
      );
    }
    const empty = [...this.#input.values].filter(
      ([key, value]) =>
        this.#read.has(key) && RESTRICTING.test(key) && value.trim() === '' && !hasEmptyValue(key),
    );
    if (empty.length > 0) this.warnings.push(`Ignoring security settings that are empty: ${namesOf(empty)}`);
    if (unread.length > 0) this.warnings.push(`These settings have no effect: ${namesOf(unread)}`);
  }

  #entry(keys: readonly string[]): readonly [key: string, value: string] | undefined {
    this.markRead(keys);
    return keys
      .map((key) => [key, this.#input.values.get(key)?.trim() ?? ''] as const)
      .find(([, value]) => value !== '');
  }
}
