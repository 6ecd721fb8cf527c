import { Administrator } from './administrator';
import { Bookmarker } from './bookmarker';
import { BundlingWriter } from './bundling-writer';
import type { SimulatedClient } from './client';
import { ConsumerMember } from './consumer-member';
import { Copier } from './copier';
import { Member } from './member';
import { Mover } from './mover';
import { NewProducer } from './new-producer';
import type { SimulatedNode } from './node';
import { Observer } from './observer';
import { brokerIdsOf } from './plan';
import type { Share } from './positions';
import { ShortLivedProducer } from './pressure';
import { IdempotentProducer, PlainProducer } from './producer';
import { Reader } from './reader';
import { RivalMember, type Seat } from './rival-members';
import { playRegistrars } from './rival-registrars';
import type { Scene } from './scene';
import { SettingsWatch } from './settings-watch';
import { ShareGroup } from './share-group';
import { ShareMember } from './share-member';
import { playSizeCap } from './size-cap';
import { Storm } from './storm';
import { StreamsMember } from './streams-member';
import { Ownership } from './tenants/ownership';
import { playTenants } from './tenants/tenants';
import { Tenures } from './tenures';
import { playTopicChanges } from './topic-changer';
import { TransactionalWriter } from './transactional';
import { WideReader } from './wide-reader';
import { within } from './within';

type Player = readonly [name: string, play: () => Promise<void>];

export class Workload {
  readonly observer: Observer;
  readonly storm: Storm;
  readonly shareGroups: readonly ShareGroup[];
  readonly #settings: SettingsWatch | null;
  readonly #ownership: Ownership | null;
  /** They stay up from one storm to the next. */
  #clients: readonly Player[] | null = null;
  #wideReaders: readonly WideReader[] = [];

  constructor(
    private readonly scene: Scene,
    private readonly nodes: readonly SimulatedNode[],
  ) {
    this.observer = new Observer(scene);
    this.#settings = scene.plan.features?.length ? new SettingsWatch(scene, nodes) : null;
    this.#ownership = scene.has('tenants') ? new Ownership(nodes) : null;
    this.storm = new Storm(scene, nodes);
    this.shareGroups = scene.plan.shareGroups.map(
      (group, at) => new ShareGroup(scene, nodes, `queue-${at + 1}`, group),
    );
  }

  async createTopics(): Promise<void> {
    const founder = new Administrator(this.scene, 'founder');
    // Before the topics, so that a broker that knows those knows the settings.
    for (const group of this.shareGroups) await new ShareMember(group, 'founder').configure();
    for (const { deadLetters } of this.shareGroups)
      if (deadLetters !== null) await founder.create(deadLetters.topic);
    for (const topic of this.scene.plan.topics) await founder.create(topic);
  }

  /** Called after every event. */
  follow(): void {
    this.#settings?.lookAtImages();
    this.#ownership?.follow();
  }

  /** Called every few events. */
  look(): void {
    this.#settings?.lookAtLogs();
    for (const reader of this.#wideReaders) reader.look();
    if (this.scene.plan.features !== undefined) this.observer.look(this.nodes);
  }

  replaceClients(): void {
    this.#clients = null;
  }

  /** Runs one storm, and waits for the operations that it has left open. */
  async run(durationMs = this.scene.plan.stormMs): Promise<void> {
    const { scene, storm } = this;
    scene.phase = 'storm';
    this.#clients ??= this.#players();
    const busy = new Set<string>();
    const players = this.#clients.map(async ([name, play]) => {
      busy.add(name);
      await play();
      busy.delete(name);
    });
    const faults = storm.play();
    await scene.pause(durationMs);
    scene.note(() => 'calm');
    scene.phase = 'calm';
    storm.calm();
    await within(scene, Promise.all([faults, ...players]), () => `what ${[...busy].join(', ')} began ends`);
  }

  #players(): Player[] {
    const { scene } = this;
    const { plan } = scene;
    const players: Player[] = [];
    const add = (count: number, create: (number: number) => SimulatedClient & { play(): Promise<void> }) => {
      for (let number = 1; number <= count; number++) {
        const player = create(number);
        players.push([player.name, () => player.play()]);
      }
    };
    add(plan.idempotentProducers, (number) => new IdempotentProducer(scene, `sure-${number}`));
    add(plan.newProducers ?? 0, (number) => new NewProducer(scene, `new-${number}`));
    add(plan.plainProducers, (number) => new PlainProducer(scene, `plain-${number}`));
    const Writer = scene.has('bundledBatches') ? BundlingWriter : TransactionalWriter;
    plan.transactionalProducers.forEach((count, at) => {
      const name = `exact-${at + 1}`;
      const waiting: (() => void)[] = [];
      add(count, (number) => new Writer(scene, `${name}.${number}`, name, waiting));
    });
    add(plan.readers, (number) => new Reader(scene, `reader-${number}`));
    const followedIds = plan.hasWideReaders ? brokerIdsOf(plan) : [];
    this.#wideReaders = followedIds.map((nodeId) => new WideReader(scene, this.nodes, nodeId));
    for (const reader of this.#wideReaders) add(1, () => reader);
    plan.groups.forEach((size, at) => {
      const assignments = new Set<string>();
      const groupId = `group-${at + 1}`;
      add(size, (number) => new Member(scene, `member-${at + 1}.${number}`, groupId, assignments));
    });
    plan.copiers.forEach((size, at) => {
      const assignments = new Set<string>();
      const groupId = `copies-${at + 1}`;
      add(size, (number) => new Copier(scene, `copier-${at + 1}.${number}`, groupId, assignments));
    });
    plan.consumerGroups.forEach((size, at) => {
      const tenures = new Tenures<Share>();
      const groupId = `assigned-${at + 1}`;
      add(size, (number) => new ConsumerMember(scene, `assigned-${at + 1}.${number}`, groupId, tenures));
    });
    plan.applications.forEach((size, at) => {
      const tenures = new Tenures<number>();
      const groupId = `application-${at + 1}`;
      add(size, (number) => new StreamsMember(scene, `instance-${at + 1}.${number}`, groupId, tenures));
    });
    for (const group of this.shareGroups)
      add(group.plan.members, (number) => new ShareMember(group, `${group.groupId}.${number}`));
    for (const name of plan.fleetingNames) {
      const administrator = new Administrator(scene, `admin-${name}`);
      players.push([administrator.name, () => administrator.playTopic(name)]);
    }
    plan.rivalGroups?.forEach((group, at) => {
      const seats: Seat[] = [];
      const groupId = `contested-${at + 1}`;
      add(2, (number) => new RivalMember(scene, `${groupId}.${number}`, groupId, group, seats));
    });
    if (scene.has('rivalRegistrars')) players.push(['registrars', () => playRegistrars(scene, this.nodes)]);
    if (scene.has('tenants'))
      players.push(['tenants', () => playTenants(scene, this.nodes, this.#ownership!)]);
    for (const topic of plan.changingTopics ?? []) {
      for (const number of scene.has('rivalAdministrators') ? [1, 2] : [1]) {
        const name = `admin-${topic.name}.${number}`;
        players.push([name, () => playTopicChanges(scene, name, topic)]);
      }
    }
    add(plan.changingTopics?.length ? 1 : 0, () => new Bookmarker(scene, 'bookmarker'));
    const keeper = new Administrator(scene, 'keeper');
    if (plan.features === undefined) players.push([keeper.name, () => keeper.playRecords()]);
    if (scene.has('deleteRecords')) players.push(['deletions', () => keeper.playDeletions()]);
    if (scene.has('policyChanges')) players.push(['policies', () => keeper.playPolicies()]);
    if (scene.has('retention')) players.push(['retention', () => keeper.playRetention()]);
    if (scene.has('sizeCap')) players.push(['size cap', () => playSizeCap(scene, this.nodes)]);
    for (const name of plan.hastyNames) {
      const administrator = new Administrator(scene, `hasty-${name}`);
      players.push([administrator.name, () => administrator.playHastily(name)]);
    }
    if (plan.movedFactors !== undefined) add(1, () => new Mover(scene, 'mover'));
    if (plan.fullNodeIds !== undefined && plan.features === undefined)
      add(8, (number) => new ShortLivedProducer(scene, `brief-${number}`));
    return players;
  }
}
