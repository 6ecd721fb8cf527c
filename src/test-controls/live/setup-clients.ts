/** The connections that each setup has opened. While one is open, the application of that setup is still running. */
import { Key } from './api-keys';
import type { Link, Links } from './links';

export class SetupClients {
  /** By the name of the setup. */
  readonly #ofSetups = new Map<string, readonly Link[]>();
  readonly #released = new Set<string>();
  #atBeginning: readonly Link[] = [];

  constructor(private readonly links: Links) {}

  begin(): void {
    // A later client with the same id must not revive a setup that has ended.
    for (const name of [...this.#released].filter((one) => !this.hasAnyOf(one))) {
      this.#ofSetups.delete(name);
      this.#released.delete(name);
    }
    this.#atBeginning = this.#open();
  }

  end(name: string): void {
    const earlier = new Set(this.#atBeginning);
    const clients = new Set(this.#atBeginning.map(({ client }) => client));
    // A client that outlives many setups may open another connection in one of them, typically to create its topics.
    const isOfEarlierClient = ({ client, connection, isClientUnique }: Link): boolean =>
      clients.has(client) && (isClientUnique || connection.activity!.requests[Key.createTopics]! > 0);
    const opened = this.#open().filter((one) => !earlier.has(one) && !isOfEarlierClient(one));
    const all = [...(this.#ofSetups.get(name) ?? []), ...opened];
    if (name !== '' && all.length > 0) this.#ofSetups.set(name, all);
    this.#atBeginning = [];
  }

  release(name: string): void {
    this.#released.add(name);
  }

  /** If a control has closed a connection, its client returns on another. */
  hasAnyOf(name: string): boolean {
    return (this.#ofSetups.get(name) ?? []).some(
      (own) =>
        own.isOpen || (own.expectedUntilMs > 0 && this.#open().some(({ client }) => client === own.client)),
    );
  }

  #open(): readonly Link[] {
    return this.links.live().filter(({ isInProcess, isOpen }) => isOpen && !isInProcess);
  }
}
