/** Chooses the address at which another node is dialled. */

export interface Address {
  readonly host: string;
  readonly port: number;
  /** The listener whose TLS and SASL settings apply. Left out: the controller listener. */
  readonly listenerName?: string;
  /** A link to it may carry records: see `RecordRoute`. */
  readonly isInterBroker?: boolean;
  /** It is dialled only after the node has sent a hello without `hasOwnSettings`. */
  readonly needsSharedSettings?: boolean;
  /** The proper settings have been rejected. Their error is the one to log, because these may never have fitted. */
  readonly isFallback?: boolean;
}

/**
 * A configured address always wins. A registered address takes precedence over the one in the node's hello,
 * which NAT may have invalidated. However, a node that has moved cannot register again until it is reached.
 */
export type AddressSource = 'configured' | 'registered' | 'announced';

export const isSameAddress = (one: Address | null, other: Address | null): boolean =>
  one?.host === other?.host && one?.port === other?.port && one?.listenerName === other?.listenerName;

export class PeerAddress {
  /** One address with each of the settings that may fit it. */
  #choices: readonly Address[] = [];
  #choiceIndex = 0;
  #sharesSettings = false;
  #isConfigured = false;
  #isInConfiguration = false;
  #announced: Address | null = null;
  #usesAnnounced = false;
  /** The last attempt started while the node was alive, and failed to reach it. */
  #hasMissed = false;

  get #given(): Address | null {
    const choice = this.#choices[this.#choiceIndex] ?? null;
    return choice?.needsSharedSettings === true && !this.#sharesSettings ? null : choice;
  }

  get current(): Address | null {
    return (this.#usesAnnounced ? this.#announced : null) ?? this.#given ?? this.#announced;
  }

  /** From the configuration or the metadata log; '' if neither has one. */
  get trustedHost(): string {
    return this.#given?.host ?? '';
  }

  get isConfigured(): boolean {
    return this.#isConfigured;
  }

  /** Unlike `isConfigured`, this stays true when a bootstrap server registers an address. */
  get isInConfiguration(): boolean {
    return this.#isInConfiguration;
  }

  /** @param choices  Empty if the source has no address that this node can dial. */
  learn(choices: readonly Address[], source: AddressSource): void {
    if (source === 'announced') {
      this.#announced = choices[0] ?? null;
      return;
    }
    if (source === 'configured' || JSON.stringify(choices) !== JSON.stringify(this.#choices)) {
      this.#usesAnnounced = this.#hasMissed = false;
      this.#choiceIndex = 0;
    }
    this.#choices = choices;
    this.#isConfigured = source === 'configured';
    this.#isInConfiguration ||= this.#isConfigured;
  }

  /**
   * The address for the next attempt.
   *
   * @param isAlive  The node has a link to this one.
   */
  next(isAlive: boolean): Address | null {
    if (this.#hasMissed && !this.#isConfigured) this.#usesAnnounced = !this.#usesAnnounced;
    this.#hasMissed = isAlive;
    return this.current;
  }

  onHello(hasOwnSettings: boolean): void {
    this.#sharesSettings = !hasOwnSettings;
  }

  /** The node keeps rejecting the present settings. */
  tryOtherSettings(): void {
    if (++this.#choiceIndex >= this.#choices.length) this.#choiceIndex = 0;
  }

  /** The process is gone, and the IP address that it announced may pass to any other. */
  lost(): void {
    this.#usesAnnounced = this.#hasMissed = false;
  }

  reached(): void {
    this.#hasMissed = false;
  }
}
