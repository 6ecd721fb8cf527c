/** Chooses the address at which another node is dialled. */

export interface Address {
  readonly host: string;
  readonly port: number;
  /** It is dialled with the settings of the inter-broker listener instead of those of the controller listener. */
  readonly isInterBroker?: boolean;
}

/**
 * A configured address always wins. A registered address takes precedence over the one in the node's hello,
 * which NAT may have invalidated. However, a node that has moved cannot register again until it is reached.
 */
export type AddressSource = 'configured' | 'registered' | 'announced';

export const isSameAddress = (one: Address | null, other: Address | null): boolean =>
  one?.host === other?.host && one?.port === other?.port && one?.isInterBroker === other?.isInterBroker;

export class PeerAddress {
  #given: Address | null = null;
  #isConfigured = false;
  #isInConfiguration = false;
  #announced: Address | null = null;
  #usesAnnounced = false;
  /** The last attempt started while the node was alive, and failed to reach it. */
  #hasMissed = false;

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

  learn(address: Address, source: AddressSource): void {
    if (source === 'announced') {
      this.#announced = address;
      return;
    }
    if (source === 'configured' || !isSameAddress(address, this.#given))
      this.#usesAnnounced = this.#hasMissed = false;
    this.#given = address;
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

  /** The process is gone, and the IP address that it announced may pass to any other. */
  lost(): void {
    this.#usesAnnounced = this.#hasMissed = false;
  }

  reached(): void {
    this.#hasMissed = false;
  }
}
