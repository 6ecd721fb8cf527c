/** The preset `copies`: storms, backups, restores, exports, imports and mirrors in random order. */
import { audit } from '../brokers/audit';
import { CONTENTION_FEATURES, type Feature } from '../brokers/features';
import { drawMixedPlan } from '../brokers/general-plan';
import { SimulatedNode } from '../brokers/node';
import { type Episode, type NodePlan, type Plan, votersOf, withStormOf } from '../brokers/plan';
import { clusterBackup, directoryBackup, kafkaExport } from './copies';
import { History, type SavedState } from './history';
import { mirrorAndPromote } from './mirror';
import { type Contents, Witness } from './witness';

const STORM_MS = 700;
const STEP_COUNT = 10;
/** These rely on the nodes, replicas and topics of one cluster, which a restore or a mirror replaces. */
const OMITTED: readonly Feature[] = ['moves', 'rebuilds', ...CONTENTION_FEATURES];

export function drawCopiesPlan(seed: number): Plan {
  const plan = withStormOf(STORM_MS, drawMixedPlan(seed, OMITTED));
  const { 'controller.quorum.voters': _, ...brokerSettings } = plan.brokerSettings;
  return {
    ...plan,
    brokerSettings: { ...brokerSettings, 'registry.port': '0' },
    nodes: planNodes(plan.nodes.length, 0),
    episodes: [playSteps],
  };
}

/** The settings that depend on the size of a cluster belong to its nodes, because a run has several clusters. */
function planNodes(count: number, subnet: number): readonly NodePlan[] {
  const nodes = Array.from({ length: count }, (_, at) => ({
    nodeId: at + 1,
    address: `10.0.${subnet}.${at + 1}`,
    port: 9092,
  }));
  const replicas = String(Math.min(3, count));
  const settings = {
    'offsets.topic.replication.factor': replicas,
    'transaction.state.log.replication.factor': replicas,
    'share.coordinator.state.topic.replication.factor': replicas,
    ...(count > 1 && { 'controller.quorum.voters': votersOf(nodes) }),
  };
  return nodes.map((node) => ({ ...node, settings }));
}

const playSteps: Episode = async (scene, nodes, workload) => {
  const steps = new Steps(new History(scene, nodes, workload));
  for (let count = 0; count < STEP_COUNT; count++) await steps.next();
};

class Steps {
  #witness: Witness;
  #saved: (SavedState & { readonly contents: Contents })[] = [];

  constructor(private history: History) {
    this.#witness = new Witness(history.operator, history.nodes);
  }

  next(): Promise<void> {
    const { history } = this;
    const { plan, world } = history.scene;
    // Neither an export nor a mirror has the state of share groups, and a mirror stops at a topic that is created again.
    const canExport = plan.shareGroups.length === 0;
    const canMirror = canExport && plan.fleetingNames.length === 0;
    const steps: readonly (readonly [weight: number, step: () => Promise<void>])[] = [
      [4, () => history.shortStorm()],
      [3, () => this.#witness.registerSchema()],
      [1, () => this.#witness.replaceTopic()],
      [2, () => this.#save(() => history.saveInStorm())],
      [1, () => this.#save(() => history.save(clusterBackup))],
      [history.nodes.length === 1 ? 3 : 0, () => this.#save(() => history.save(directoryBackup))],
      [canExport ? 2 : 0, () => this.#save(() => history.save(kafkaExport))],
      [this.#saved.length > 0 ? 7 : 0, () => this.#goBack()],
      [canMirror ? 1 : 0, () => this.#migrate()],
    ];
    return world.random.pick(steps.flatMap(([weight, step]) => Array<typeof step>(weight).fill(step)))();
  }

  async #save(save: () => Promise<SavedState>): Promise<void> {
    const contents = await this.#witness.contents();
    await this.#witness.receiveIds(false);
    await this.#witness.joinGroups();
    this.#saved.push({ ...(await save()), contents });
  }

  /** To any earlier copy, including one that was restored before, or that was made after another restore. */
  async #goBack(): Promise<void> {
    const { nodes, operator, scene, workload } = this.history;
    const saved = scene.world.random.pick(this.#saved);
    const { kind } = saved.copy;
    await this.#witness.receiveIds(false);
    await operator.stop(nodes);
    this.#use(
      this.#newNodes(kind === 'cluster' ? scene.world.random.pick([1, 1, 2, 3, 4]) : 1, scene.migrations),
    );
    await this.history.restore(saved);
    // An import keeps the members, as if Kafka had restarted.
    if (kind !== 'export') await this.#witness.checkExpelled();
    await this.#witness.receiveIds(true);
    await this.#witness.checkContents(saved.contents);
    if (scene.world.random.chance(0.5)) await this.history.shortStorm();
    await audit(scene, nodes, workload.shareGroups);
  }

  /** The clients move to another cluster, and so start again. */
  async #migrate(): Promise<void> {
    const { nodes, operator, scene, workload } = this.history;
    const contents = await this.#witness.contents();
    const target = this.#newNodes(scene.world.random.pick([1, 1, 3]), scene.migrations + 1);
    await mirrorAndPromote(this.history, target);
    this.#use(target);
    scene.migrations++;
    workload.replaceClients();
    this.history = new History(scene, nodes, workload, operator);
    this.#witness = new Witness(operator, nodes);
    this.#saved = [];
    await this.#witness.checkContents(contents);
    await this.history.shortStorm();
    await audit(scene, nodes, workload.shareGroups);
  }

  #newNodes(count: number, subnet: number): readonly SimulatedNode[] {
    return planNodes(count, subnet).map((plan) => new SimulatedNode(this.history.scene, plan));
  }

  /** All parts of the run share these two lists. */
  #use(next: readonly SimulatedNode[]): void {
    const { nodes, scene } = this.history;
    const replace = <T>(list: readonly T[], items: readonly T[]) =>
      (list as T[]).splice(0, list.length, ...items);
    replace(nodes, next);
    replace(
      scene.plan.nodes,
      next.map(({ plan }) => plan),
    );
  }
}
