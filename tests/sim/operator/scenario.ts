/** What a seed of the operator simulation draws: the layout of the cluster, and what is done to it. */

import type { Roles } from '../brokers/plan';
import type { SeededRandom } from '../random';

export interface Layout {
  readonly name: string;
  /** Of the nodes 1, 2, 3 and so on. */
  readonly roles: readonly Roles[];
  /** `controller.quorum.voters`; null: node 1 is the only bootstrap server. */
  readonly staticVoters: readonly number[] | null;
  /** The voters that the operator appoints once the cluster runs. */
  readonly laterVoters?: readonly number[];
}

const both = 'broker,controller';

const LAYOUTS: readonly Layout[] = [
  { name: 'three voters', roles: [both, both, both], staticVoters: [1, 2, 3] },
  { name: 'three voters and a broker', roles: [both, both, both, 'broker'], staticVoters: [1, 2, 3] },
  { name: 'one controller', roles: ['controller', 'broker', 'broker', 'broker'], staticVoters: [1] },
  { name: 'one voter', roles: [both, 'broker', 'broker'], staticVoters: [1] },
  { name: 'one bootstrap server', roles: [both, both, both], staticVoters: null, laterVoters: [1, 2, 3] },
  {
    name: 'a founder without a vote',
    roles: [both, 'controller', 'controller', 'controller'],
    staticVoters: null,
    laterVoters: [2, 3, 4],
  },
];

export const EPISODES = [
  'restart',
  'wipe',
  'disaster',
  'emptyFounder',
  'lostMajority',
  'lateReturn',
  'lostTarget',
  'oldDisk',
  'secondHistory',
  'lostEnd',
  'returnedDisk',
  'clone',
  'role',
  'deletion',
  'move',
] as const;
export type Episode = (typeof EPISODES)[number];

export interface Scenario {
  readonly layout: Layout;
  readonly clusterId: string | null;
  /** Node 1 starts long after the others, which may then found the cluster without it. */
  readonly isFounderLate: boolean;
  /** The founder is restored from a snapshot that was taken before the other voters were appointed. */
  readonly isFounderRestored: boolean;
  readonly snapshotsOften: boolean;
  readonly episodes: readonly Episode[];
}

export function drawScenario(random: SeededRandom): Scenario {
  const layout = random.pick(LAYOUTS);
  const weighted: readonly Episode[] = [...EPISODES, 'wipe', 'disaster', 'lostMajority', 'oldDisk'];
  return {
    layout,
    clusterId: random.chance(0.5) ? 'AAAAAAAAAAAAAAAAAAAAAQ' : null,
    isFounderLate: layout.name === 'one bootstrap server' && random.chance(0.3),
    snapshotsOften: random.chance(0.3),
    episodes: Array.from({ length: random.between(1, 4) }, () => random.pick(weighted)),
    isFounderRestored: layout.laterVoters !== undefined && random.chance(0.3),
  };
}
