/** Faults that last until an episode ends them. */

import { noDiskFaults } from '../disk/faults';
import type { SimulatedNode } from './node';
import { VOTERS_MAX } from './plan';
import type { Scene } from './scene';

type LastingFault =
  'links' | 'isolation' | 'fullDisk' | 'failedDisk' | 'stalledDisk' | 'slowDisk' | 'slowLookups';

export class LastingFaults {
  readonly present: { readonly kind: LastingFault; readonly node: SimulatedNode }[] = [];
  readonly #scene: Scene;
  readonly #nodes: readonly SimulatedNode[];

  constructor(scene: Scene, nodes: readonly SimulatedNode[]) {
    this.#scene = scene;
    this.#nodes = nodes;
  }

  /** Healthy nodes have working disks and reach each other. */
  isHealthy(nodeId: number): boolean {
    return !this.present.some(({ kind, node }) => node.plan.nodeId === nodeId && kind !== 'slowLookups');
  }

  nodesWith(wanted: LastingFault): SimulatedNode[] {
    return this.present.filter(({ kind }) => kind === wanted).map(({ node }) => node);
  }

  /** Chooses faults for `begin`, of a minority of the nodes and of the voters; only slow look-ups can affect any node. */
  draw(): void {
    const { random } = this.#scene.world;
    const add = (kind: LastingFault, node: SimulatedNode): void => void this.present.push({ kind, node });
    const first = random.pick(this.#nodes);
    const observers = this.#nodes.slice(VOTERS_MAX).filter((node) => node !== first);
    const minority = observers.length > 0 && random.chance(0.6) ? [first, random.pick(observers)] : [first];
    if (random.chance(0.25)) add('slowLookups', random.pick(this.#nodes));
    for (const node of minority) {
      const affected = random.pick(['network', 'network', 'disk', 'disk', 'both']);
      if (affected !== 'disk') add(random.pick(['links', 'links', 'isolation']), node);
      if (affected !== 'network')
        add(random.pick(['fullDisk', 'failedDisk', 'stalledDisk', 'slowDisk']), node);
    }
  }

  begin(): void {
    for (const { kind, node } of this.present) this.#begin(kind, node);
  }

  inject(kind: LastingFault, node: SimulatedNode): void {
    this.present.push({ kind, node });
    this.#begin(kind, node);
  }

  /** Only a broker whose disk has failed is restarted. The others must recover by themselves. */
  end(): void {
    const { network } = this.#scene.world;
    this.#scene.note(() => 'the lasting faults end');
    network.heal();
    network.lookupMs.clear();
    for (const { kind, node } of this.present.splice(0)) {
      if (!kind.endsWith('Disk')) continue;
      Object.assign(node.machine.disk.faults, noDiskFaults());
      node.diskRepaired();
      if (kind === 'failedDisk') node.crash('process');
    }
  }

  #begin(kind: LastingFault, node: SimulatedNode): void {
    const { network, random } = this.#scene.world;
    const { disk } = node.machine;
    const others = this.#nodes.filter((other) => other !== node);
    this.#scene.begin(`lasting ${kind}`, `on node ${node.nodeId}`);
    if (kind.endsWith('Disk')) node.diskFails();
    switch (kind) {
      case 'links':
        for (let count = random.between(1, others.length - 1); count > 0; count--)
          this.#cut(node, random.pick(others));
        return;
      case 'isolation':
        for (const other of others) this.#cut(node, other);
        return;
      case 'fullDisk':
        // With 0, another program takes whatever space the broker frees.
        disk.faults.spaceSizeBytes = random.chance(0.7) ? disk.usedSizeBytes() : 0;
        return;
      case 'failedDisk':
        Object.assign(disk.faults, { writeErrorRate: 1, syncErrorRate: 1, readErrorRate: random.below(2) });
        return;
      case 'stalledDisk':
        disk.faults.isStalled = true;
        return;
      case 'slowDisk':
        disk.faults.syncMs = random.pick([100, 600, 2_000]);
        node.note(() => `has a lasting fault: a sync takes ${disk.faults.syncMs} ms`);
        return;
      case 'slowLookups':
        network.lookupMs.set(node.plan.address, random.pick([300, 1_000, 2_000]));
        // Only new connections need a look-up.
        node.crash('process');
        return;
    }
  }

  #cut(one: SimulatedNode, other: SimulatedNode): void {
    const { network, random } = this.#scene.world;
    const outward = [one, other] as const;
    const inward = [other, one] as const;
    const fault = random.pick(['cut', 'cut', 'reject'] as const);
    const effect = fault === 'cut' ? 'nothing that it sends reaches' : 'its connections are refused by';
    for (const [from, to] of random.pick([[outward], [inward], [outward, inward]])) {
      from.note(() => `has a lasting fault: ${effect} node ${to.plan.nodeId}`);
      network[fault](from.plan.address, to.plan.address);
    }
  }
}
