/** Decides who may do what, as Kafka's StandardAuthorizer (KIP-801). */
import type { BrokerConfig } from '../../config/broker-config';
import type { Logger } from '../../telemetry/logger';
import { type Principal, principalText, thisBroker } from '../principal';
import { RefusedSettingError } from '../refused-setting';
import { operationNames, Resource, resourceNames } from './actions';
import { AllowedTopics } from './allowed-topics';
import { everyRight, type Rights } from './rights';
import { type AclRule, type Client, hostOf, RuleBook } from './rules';

export interface Asker {
  readonly principal: Principal;
  readonly remoteAddress: string;
  /** Name of the request, for the log. */
  readonly request: string;
}

export interface AuthorizerOptions {
  readonly config: BrokerConfig;
  /** Each line says who was refused what. */
  readonly logger: Logger;
  /** The rules at present. The same object stands for the same rules. */
  rules(): ReadonlyMap<string, AclRule>;
}

const SERVED_CLASS = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer';

/** null: the settings name no authorizer, and every client may do everything. @throws RefusedSettingError */
export function authorizerOf(options: AuthorizerOptions): Authorizer | null {
  const name = options.config.value('authorizer.class.name')?.trim() ?? '';
  if (name === '') return null;
  if (name !== SERVED_CLASS)
    throw new RefusedSettingError(`authorizer.class.name=${name}: only ${SERVED_CLASS} is served`);
  return new Authorizer(options);
}

export class Authorizer {
  readonly #options: AuthorizerOptions;
  readonly #superUsers: ReadonlySet<string>;
  readonly #isOpenWithoutRule: boolean;
  #rules: ReadonlyMap<string, AclRule> | null = null;
  #book = new RuleBook([]);
  /** Counts the books. */
  #edition = 0;

  constructor(options: AuthorizerOptions) {
    this.#options = options;
    const { config } = options;
    this.#superUsers = superUsersIn(config.value('super.users') ?? '');
    this.#isOpenWithoutRule = config.bool('allow.everyone.if.no.acl.found');
  }

  /** They follow changes of the rules, and may be kept. */
  rightsOf(asker: Asker): Rights {
    if (asker.principal === thisBroker) return everyRight;
    const client: Client = {
      principal: principalText(asker.principal),
      host: hostOf(asker.remoteAddress),
    };
    if (this.#superUsers.has(client.principal)) return everyRight;
    const allowed = new AllowedTopics();
    const decide = (operation: number, type: number, name: string, isLogged: boolean): boolean => {
      const book = this.#currentBook();
      const isOfTopic = type === Resource.topic;
      if (isOfTopic && allowed.has(this.#edition, operation, name)) return true;
      const found = book.decide(client, operation, type, name);
      const isAllowed = found?.isAllowed ?? this.#isOpenWithoutRule;
      if (isAllowed && isOfTopic) allowed.add(this.#edition, operation, name);
      if (!isAllowed && isLogged) this.#log(asker, client, operation, type, name, found?.rule ?? null);
      return isAllowed;
    };
    return {
      may: (operation, type, name) => decide(operation, type, name, true),
      sees: (operation, type, name) => decide(operation, type, name, false),
      // As in Kafka, a name that no rule has stands for the resources without one.
      mayAny: (operation, type) =>
        decide(operation, type, 'hardcode', false) || this.#currentBook().allowsAny(client, operation, type),
    };
  }

  /** The rules are put in order when they are asked for the first time after a change. */
  #currentBook(): RuleBook {
    const rules = this.#options.rules();
    if (rules !== this.#rules) {
      this.#book = new RuleBook(rules.values());
      this.#rules = rules;
      this.#edition++;
    }
    return this.#book;
  }

  /** In Kafka's words, which programs look for. */
  #log(
    { request }: Asker,
    { host, principal }: Client,
    operation: number,
    type: number,
    name: string,
    rule: AclRule | null,
  ): void {
    const resource = `${resourceNames[type]}:LITERAL:${name}`;
    this.#options.logger.info(
      `Principal = ${principal} is Denied operation = ${operationNames[operation]} from host = ${host} on resource = ${resource} for request = ${request} based on rule ${rule === null ? 'DefaultDeny' : `of ${rule.principal}`}`,
    );
  }
}

/** `User:admin;User:CN=broker,O=Example` */
function superUsersIn(text: string): ReadonlySet<string> {
  const users = text
    .split(';')
    .map((user) => user.trim())
    .filter((user) => user !== '');
  const wrong = users.find((user) => !/^[^:]+:./.test(user));
  if (wrong !== undefined)
    throw new RefusedSettingError(`super.users: ${wrong} has no type; write User:${wrong}`);
  return new Set(users);
}
