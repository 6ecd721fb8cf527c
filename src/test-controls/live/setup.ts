/**
 * The rule that separates tests: what is created during a setup belongs to the application, and everything else to the
 * test that created it. The brokers start in a setup, and a test begins with `begin-test`. Until that is first used,
 * each `reset` or `restore` begins one. A setup declares its topics until it is released and its clients have stopped.
 *
 * See docs/reference/test-resets.md.
 */
import type { MetadataImage, TopicImage } from '../../metadata/types';
import type { ClientActivity } from '../../telemetry/client-activity';
import { connectsInBackground } from '../../telemetry/client-software';
import { areEqual } from './clear-settings';
import type { Links } from './links';
import { isStreamsTopic, type LiveGroup } from './members';
import type { Operations } from './operations';
import { SetupClients } from './setup-clients';

/** How long a client that connects in the background may take to look for its group. */
const CONNECTING_MS = 500;

const isSame = (one: TopicImage, other: TopicImage | undefined): boolean =>
  one.partitions.length === other?.partitions.length && areEqual(one.configs, other.configs);

interface Declaration {
  /** As it was at the end of its setup. */
  readonly topic: TopicImage;
  /** The name of that setup; '' if it has none, and null if it was not marked. */
  readonly setup: string | null;
  isReleased: boolean;
}

export class Setup {
  readonly clients: SetupClients;
  /** Oldest first. Those that have ended are forgotten at the next reset. */
  #declarations: Declaration[] = [];
  #name = '';
  /** The topics of other setups that a client has tried to create during this one. */
  readonly #requested = new Set<string>();
  #isOpen = true;
  #isExplicit = false;
  #marksTests = false;
  #test = 0;
  #isAfterFailure = false;
  #afterLastReset: MetadataImage | null = null;
  /** At the first start, with the seeds. */
  #initial: MetadataImage | null = null;
  #atBeginning: MetadataImage | null = null;
  #connectingAtBeginning: readonly ClientActivity[] = [];

  /** @param hasConsumers  Whether a consumer that a setup of this name has started is still running. */
  constructor(
    private readonly operations: Operations,
    links: Links,
    private readonly hasConsumers: (name: string) => boolean,
  ) {
    this.clients = new SetupClients(links);
  }

  /** That of the open setup, or else of the last one. */
  get name(): string {
    return this.#name;
  }

  /** By name: the application's topics, each as its latest setup has declared it. */
  get topics(): ReadonlyMap<string, TopicImage> {
    const current = this.#declarations.filter((one) => !this.#hasEnded(one));
    return new Map(current.map(({ topic }) => [topic.name, topic]));
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Whether a setup that has been released still declares a topic. */
  get hasReleased(): boolean {
    return this.#declarations.some(({ isReleased }) => isReleased);
  }

  /** Whether the tests mark their setups. If not, an application may also have started after a reset. */
  get isExplicit(): boolean {
    return this.#isExplicit;
  }

  /** The number of the current test. */
  get test(): number {
    return this.#test;
  }

  /** Call once the brokers are ready. */
  serve(): void {
    this.#initial = this.operations.metadata.image;
    this.#atBeginning = this.#initial;
  }

  begin(name: string): void {
    if (!this.#isOpen) this.#connectingAtBeginning = this.#connecting();
    this.end();
    this.#atBeginning = this.operations.metadata.image;
    this.clients.begin();
    this.#name = name;
    this.#isOpen = true;
  }

  /** Ends the declarations of the setups with this name. One that is still open continues without a name. */
  release(name: string): void {
    if (this.#isOpen && this.#name === name) this.begin('');
    for (const one of this.#declarations) one.isReleased ||= one.setup === name;
    this.clients.release(name);
  }

  /** Whether all setups that have declared this topic have ended since the last reset. */
  isReleased(name: string): boolean {
    const own = this.#declarations.filter(({ topic }) => topic.name === name);
    return own.length > 0 && own.every((one) => this.#hasEnded(one));
  }

  /** The first of several blocks or classes may start an application that they all share. */
  #hasEnded({ isReleased, setup }: Declaration): boolean {
    return isReleased && !this.hasConsumers(setup!) && !this.clients.hasAnyOf(setup!);
  }

  /** A setup also declares a topic that it would have created if another had not done so. */
  noteCreation(name: string): void {
    if (this.#isOpen && this.#declarations.some(({ topic }) => topic.name === name))
      this.#requested.add(name);
  }

  /**
   * The topic of a released setup may still exist for a client that is about to close, or because a node is down. A setup
   * that looks for it would not create it, and so declares it.
   *
   * @param topics  null for all.
   */
  noteLookUp(topics: readonly { readonly name: string | null }[] | null): void {
    if (!this.#isOpen || this.#name === '') return;
    const isLeft = ({ isReleased, setup }: Declaration): boolean => isReleased && !this.hasConsumers(setup!);
    for (const name of new Set(this.#declarations.filter(isLeft).map(({ topic }) => topic.name))) {
      const isNamed = topics?.some((one) => one.name === name) ?? true;
      if (isNamed && this.#declarations.every((one) => one.topic.name !== name || isLeft(one)))
        this.#requested.add(name);
    }
  }

  /** Ends the declarations that match. */
  withdraw(matches: (topicName: string, isMarked: boolean) => boolean): void {
    this.#declarations = this.#declarations.filter(
      ({ setup, topic }) => !matches(topic.name, setup !== null),
    );
  }

  /** Call before the setup ends, so that its consumers are not taken for those of the first test. */
  async awaitClients(): Promise<void> {
    const isSettled = (): boolean =>
      this.#connecting().every((one) => this.#connectingAtBeginning.includes(one));
    if (this.#isOpen && !isSettled()) await this.operations.until(isSettled, 2 * CONNECTING_MS);
    this.#connectingAtBeginning = [];
  }

  /** Such a client closes its first connection before it opens the next one. */
  #connecting(): ClientActivity[] {
    return this.operations
      .brokers()
      .flatMap(({ services: { counters, host } }) =>
        [...counters.clients.open, ...counters.clients.closed]
          .filter(
            ([{ openedMs }, { software }]) =>
              connectsInBackground(software?.name) && host.monotonic.nowMs() < openedMs + CONNECTING_MS,
          )
          .map(([activity]) => activity),
      );
  }

  /** Declares the topics that were created or altered since the beginning. */
  end(): void {
    this.#isExplicit = true;
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.clients.end(this.#name);
    const { topicsById, topicsByName } = this.#atBeginning!;
    this.withdraw((name) => topicsByName.has(name) && !this.operations.metadata.image.topicsByName.has(name));
    for (const topic of this.operations.topics())
      if (this.#requested.has(topic.name) || !isSame(topic, topicsById.get(topic.id)))
        this.#declare(topic, this.#name);
    this.#requested.clear();
  }

  #declare(topic: TopicImage, setup: string | null): void {
    const others = this.#declarations.filter((one) => one.setup !== setup || one.topic.name !== topic.name);
    this.#declarations = [...others, { topic, setup, isReleased: false }];
  }

  beginTest(): void {
    this.end();
    this.#marksTests = true;
    this.#test++;
  }

  beforeReset(hasFailed: boolean): void {
    this.#isAfterFailure = hasFailed;
    this.#declarations = this.#declarations.filter((one) => !this.#hasEnded(one));
    if (hasFailed || !this.#marksTests) this.#test++;
  }

  afterReset(): void {
    this.#afterLastReset = this.operations.metadata.image;
  }

  /**
   * Whether what a test has left running is a leak. The kits mark the tests of every suite, also of one whose first test
   * starts the application, so with them only a failure shows that.
   */
  isLeak(isOfFailedTest: boolean): boolean {
    return this.#isExplicit && (isOfFailedTest || !this.#marksTests);
  }

  /** Like `isLeak`, during a reset and for a topic in use that is not declared. */
  isLeakedTopic(topic: TopicImage): boolean {
    return this.isLeak(
      this.#isAfterFailure && !isSame(topic, this.#afterLastReset?.topicsById.get(topic.id)),
    );
  }

  /**
   * Ends a setup that is still open at a reset. Unless it was marked, a test may have run already, so its declarations
   * last only as long as their clients.
   *
   * @param declaredAs  The form in which a new topic is declared in that case; null if it counts as a test's.
   */
  endAtReset(declaredAs: (topic: TopicImage) => TopicImage | null): void {
    if (this.#isExplicit) this.end();
    if (!this.#isOpen) return;
    this.#isOpen = false;
    for (const topic of this.operations.topics()) {
      const declared = this.#initial!.topicsByName.has(topic.name) ? null : declaredAs(topic);
      if (declared !== null) this.#declare(declared, null);
    }
  }

  /** The settings with which a topic goes into the next test; undefined if a test has created it. */
  settingsOf({ configs, name }: TopicImage, groups: readonly LiveGroup[]): TopicImage['configs'] | undefined {
    const declared = this.topics.get(name) ?? this.#initial!.topicsByName.get(name);
    // Kafka Streams creates its topics in the background, often after the first test has begun.
    return declared?.configs ?? (groups.some((group) => isStreamsTopic(group, name)) ? configs : undefined);
  }
}

/** The warning for a topic of a test that running clients keep in existence. */
export const lostSettings = ({ configs, name }: TopicImage): string[] =>
  configs.size === 0
    ? []
    : [
        `Topic ${name} stays for its running clients, but without its settings (${[...configs.keys()].join(', ')}), because it counts as a test's. If the application creates it, let it do so between begin-setup and end-setup, or seed the topic`,
      ];
