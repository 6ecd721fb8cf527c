import { checkReplicas } from '../../../../src/metadata/controller/assignments';
import { type ReplicaReport, reassign, takeReports } from '../../../../src/metadata/controller/reassignments';
import { checkReleases } from '../../../../src/metadata/controller/releases';
import { emptyImage, ImageEdit } from '../../../../src/metadata/image';
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecord,
} from '../../../../src/metadata/records';
import { hostsOf } from '../../../../src/metadata/transitions';

const topicId = '11111111-0000-4000-8000-000000000000';
const place = { topicId, index: 0 };
const registration = (id: number, rest = {}): MetadataRecord => ({
  kind: 'register-broker',
  broker: { id, incarnation: topicId, epoch: 0, endpoints: [], rack: null, isFenced: false, ...rest },
});
const version = (level: number): MetadataRecord => ({
  kind: 'feature-level',
  name: 'metadata.version',
  level,
});

/** Three brokers, and a partition on the first two. */
class Controller {
  image = emptyImage('c');

  constructor(level = 33) {
    this.apply([version(level), ...[1, 2, 3].map((id) => registration(id))]);
    this.apply([
      { kind: 'topic', name: 't', topicId },
      { kind: 'partition', ...place, replicas: [1, 2] },
    ]);
  }

  get partition() {
    return this.image.topicsById.get(topicId)!.partitions[0]!;
  }

  apply(records: readonly MetadataRecord[]): void {
    const edit = new ImageEdit(this.image);
    for (const record of records) edit.apply(decodeMetadataRecord(encodeMetadataRecord(record), 0));
    this.image = edit.done(this.image.endOffset + records.length);
  }

  move(replicas: readonly number[] | null): string | null {
    const { records, response } = reassign(this, {
      partitions: [{ name: 't', index: 0, replicas }],
      mayChangeFactor: true,
      timeoutMs: 0,
    });
    this.apply(records);
    return response[0]!.errorMessage;
  }

  report(report: ReplicaReport): void {
    this.apply(takeReports(this, { reports: [report] }).records);
  }
}

test('a node stays a host until the leader reports for the newest epoch', () => {
  const controller = new Controller();
  controller.move([3, 2]);
  controller.move(null);
  const settled = { ...place, kind: 'settled', at: { term: 2, index: 9 } } as const;
  controller.report({ ...settled, epoch: 1 });
  expect(hostsOf(controller.partition)).toEqual([2, 1, 3]);
  controller.report({ ...settled, epoch: 2 });
  expect(hostsOf(controller.partition)).toEqual([2, 1]);
  expect(controller.partition.transition?.floor).toEqual(settled.at);
});

test('after a move no replica is a first voter, which would begin the group anew', () => {
  const controller = new Controller();
  const voters = [1, 2].map((nodeId) => ({ nodeId, incarnation: topicId }));
  controller.apply([{ kind: 'partition', ...place, replicas: [1, 2], directories: [topicId, topicId] }]);
  expect(controller.partition.voters).toEqual(voters);
  controller.move([3, 2]);
  controller.report({ ...place, kind: 'settled', epoch: 1, at: { term: 2, index: 9 } });
  expect(controller.partition.voters).toEqual([]);
});

test('one replica holds the permit, until the group is whole in a later term', () => {
  const controller = new Controller();
  const holderAfter = (report: ReplicaReport) => {
    controller.report(report);
    return controller.partition.transition?.permit?.nodeId;
  };
  expect(holderAfter({ ...place, kind: 'stranded', epoch: 0, nodeId: 3, term: 4 })).toBeUndefined();
  expect(holderAfter({ ...place, kind: 'stranded', epoch: 0, nodeId: 1, term: 4 })).toBe(1);
  expect(holderAfter({ ...place, kind: 'stranded', epoch: 1, nodeId: 2, term: 5 })).toBe(1);
  expect(holderAfter({ ...place, kind: 'settled', epoch: 1, at: { term: 4, index: 9 } })).toBe(1);
  expect(holderAfter({ ...place, kind: 'settled', epoch: 1, at: { term: 5, index: 9 } })).toBeUndefined();
});

test('share.version 2 waits for the last broker without dead letters, and then keeps it out', () => {
  const controller = new Controller();
  const older = registration(3, { olderShareLevel: 1 });
  const share = (level: number): MetadataRecord => ({ kind: 'feature-level', name: 'share.version', level });
  const errorOf = (record: MetadataRecord) => checkReleases(controller.image, [record])?.errorMessage;
  controller.apply([share(1)]);
  expect(errorOf(older)).toBeUndefined();
  controller.apply([older]);
  expect([errorOf(share(1)), errorOf(share(2))]).toEqual([
    undefined,
    expect.stringMatching(/Broker 3 runs an older/),
  ]);
  controller.apply([registration(3)]);
  expect(errorOf(share(2))).toBeUndefined();
  controller.apply([share(2)]);
  expect(errorOf(older)).toMatch(/does not support share.version 2/);
});

test.each([
  [[1, 9], 'The list of replicas names broker 9, which is not registered.'],
  [[1, 3], 'The list of replicas adds broker 3, which is cordoned.'],
  [[2, 1], null],
])('with brokers 2 and 3 cordoned, a move to %j gives: %s', (replicas, expected) => {
  const controller = new Controller();
  controller.apply([2, 3].map((id) => registration(id, { isCordonedInFile: true })));
  expect(controller.move(replicas)).toBe(expected);
});

test('a new partition needs one broker that is not fenced', () => {
  const controller = new Controller();
  controller.apply([registration(3, { isFenced: true })]);
  expect([[3], [3, 1]].map((ids) => checkReplicas(0, ids, controller.image))).toEqual([
    'Partition 0 is assigned to fenced brokers only.',
    null,
  ]);
});

describe('a partition that has two of three wanted replicas', () => {
  const short = (): Controller => {
    const controller = new Controller();
    controller.apply([{ kind: 'partition', ...place, replicas: [1, 2], wantedFactor: 3 }]);
    return controller;
  };
  const send = (controller: Controller, replicas: readonly number[], isAutomatic: boolean): boolean => {
    const partitions = [{ name: 't', index: 0, replicas }];
    const { records, response } = reassign(controller, {
      partitions,
      mayChangeFactor: false,
      isAutomatic,
      timeoutMs: 0,
    });
    controller.apply(records);
    return response[0]!.errorMessage === null;
  };

  test.each([[[1]], [[1, 2]], [[3, 2]]])(
    'keeps the factor of the reassignment to %j against an older plan',
    (replicas) => {
      const controller = short();
      controller.move(replicas);
      expect([controller.partition.wantedFactor, send(controller, [1, 2, 3], true)]).toEqual([
        replicas.length,
        false,
      ]);
    },
  );

  test('still grows after a move that may not change the factor, but only through the controller', () => {
    const controller = short();
    const results = [
      send(controller, [3, 2], false),
      send(controller, [3, 2, 1], false),
      send(controller, [3, 2, 1], true),
    ];
    expect([results, controller.partition.wantedFactor]).toEqual([[true, false, true], 3]);
  });

  test('does not repeat a growth that a user has cancelled', () => {
    const controller = short();
    controller.move([1, 2, 3]);
    controller.move(null);
    expect(controller.partition.wantedFactor).toBe(2);
  });
});
