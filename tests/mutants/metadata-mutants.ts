import type { Mutant } from './mutant';

const machine = 'tests/src/metadata/log/machine.test.ts';
const properties = 'tests/src/metadata/controller-property.test.ts';
const brokers = 'tests/src/metadata/controller/brokers.test.ts';
const growth = 'tests/src/broker/moves/growing-cluster.slow.test.ts';
const leaders = 'tests/src/metadata/leaders.test.ts';
const producerIds = 'tests/src/metadata/log/producer-ids.test.ts';

/** Slips in the metadata of a cluster, found by its tests. */
export const METADATA_MUTANTS: readonly Mutant[] = [
  {
    name: 'of several changes that are committed together, only the last one is reported',
    rule: 'reads see what was committed before',
    file: 'src/metadata/log/machine.ts',
    find: 'const touched = new Set(versions.flatMap((version) => [...version.touched]));',
    replace: 'const touched = versions.at(-1)!.touched;',
    simulation: machine,
  },
  {
    name: 'a snapshot forgets that a topic had an older one of its name',
    rule: 'terms never go back',
    file: 'src/metadata/log/snapshot.ts',
    find: 'partitionRecord(id, partition)',
    replace: 'partitionRecord(id, { ...partition, epochFloor: 0 })',
    simulation: machine,
  },
  {
    name: 'a snapshot takes the new disk of a broker for the first one',
    rule: 'an empty disk is a new replica',
    file: 'src/metadata/log/snapshot.ts',
    find: 'partitionRecord(id, partition)',
    replace: '{ ...partitionRecord(id, partition), directories: undefined }',
    simulation: machine,
  },
  {
    name: 'a snapshot forgets that a partition is to grow',
    rule: 'a factor is kept or reached',
    file: 'src/metadata/log/snapshot.ts',
    find: 'partitionRecord(id, partition)',
    replace: 'partitionRecord(id, { ...partition, wantedFactor: undefined })',
    simulation: growth,
  },
  {
    name: 'a new partition does not grow with its topic',
    rule: 'a factor is kept or reached',
    file: 'src/metadata/controller/partitions.ts',
    find: 'topic.partitions[0]!;',
    replace: '{ wantedFactor: undefined };',
    simulation: growth,
  },
  {
    name: 'the controller overrides the factor of a reassignment',
    rule: 'a factor is kept or reached',
    file: 'src/metadata/controller/reassignments.ts',
    find: 'isChoice ? { ...partition, wantedFactor: target.length } : partition',
    replace: 'partition',
    simulation: growth,
  },
  {
    name: 'a change of one setting drops the others of a broker',
    rule: 'committed entries stay',
    file: 'src/metadata/image.ts',
    find: 'edit = { type, name, configs: new Map(this.#base.resources.get(key)?.configs) };',
    replace: 'edit = { type, name, configs: new Map() };',
    simulation: properties,
  },
  {
    name: 'new partitions change the image that readers already have',
    rule: 'reads see what was committed before',
    file: 'src/metadata/image.ts',
    find: 'partitions: [...topic.partitions],',
    replace: 'partitions: topic.partitions as PartitionImage[],',
    simulation: machine,
  },
  {
    name: 'a fenced broker that returns stays fenced',
    rule: 'progress after every fault',
    file: 'src/metadata/controller/brokers.ts',
    find: '    !known.isFenced &&\n    known.incarnation === registration.incarnation &&',
    replace: '    known.incarnation === registration.incarnation &&',
    simulation: brokers,
  },
  {
    name: 'a broker that is reported late fences its successor on a new disk',
    rule: 'an empty disk is a new replica',
    file: 'src/metadata/controller/brokers.ts',
    find: 'const isOther = known === undefined || known.incarnation !== incarnation;',
    replace: 'const isOther = known === undefined || incarnation.length === 0;',
    simulation: brokers,
  },
  {
    name: 'the second deletion of a name forgets the epochs of the first',
    rule: 'terms never go back',
    file: 'src/metadata/deleted-epochs.ts',
    find: 'Math.max(before, leaderEpoch);',
    replace: 'leaderEpoch;',
    simulation: 'tests/src/metadata/deleted-epochs.test.ts',
  },
  {
    name: 'a leader that steps down within its epoch is still named',
    rule: 'progress after every fault',
    file: 'src/metadata/leaders.ts',
    find: 'if ((topic[index]?.leaderEpoch ?? -1) > leaderEpoch) continue;',
    replace: 'if ((topic[index]?.leaderEpoch ?? -1) >= leaderEpoch) continue;',
    simulation: leaders,
  },
  {
    name: 'a block of producer ids is used twice',
    rule: 'producers write each batch once',
    file: 'src/metadata/log/producer-ids.ts',
    find: '    this.#following = null;\n    this.#nextId = firstProducerId;',
    replace: '    this.#nextId = firstProducerId;',
    simulation: producerIds,
  },
];
