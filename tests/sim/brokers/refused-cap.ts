/** One broker gets a size cap before the others do. They refuse to shorten their logs, which must not cost it an archive. */
import { check } from '../violation';
import { awaitAgreement } from './agreement';
import { configure, createOn, drawBrokers, handTo, replicaOn, write } from './episode-steps';
import type { SimulatedNode } from './node';
import type { Episode } from './plan';
import { SIZE_CAP_KEY } from './size-cap';

const [ARCHIVE, ORDINARY] = ['archive', 'beside-archive'];
const BATCH_SIZE_BYTES_MAX = 900_000;
const TRANSFERS_MS = 50;
/** Several checks of retention. */
const CHECKS_MS = 400;

const sizeOfLogs = ({ broker }: SimulatedNode): number =>
  broker!.upkeep
    .replicas()
    .flatMap(({ log }) => log.segments.filter(({ nextOffset }) => nextOffset > log.startOffset))
    .reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);

export const capOneBroker: Episode = async (scene, nodes) => {
  await awaitAgreement(scene, nodes);
  const [host, other] = drawBrokers(scene, nodes);
  if (host === undefined || other === undefined) return;
  await createOn(scene, nodes, ARCHIVE, [host], { 'retention.ms': '-1' });
  await createOn(scene, nodes, ORDINARY, [other, host]);
  // The cap ignores an archive that is small beside the other logs.
  const sizeBytes = Math.min(BATCH_SIZE_BYTES_MAX, 100_000 + Math.floor(sizeOfLogs(host) / 4));
  for (const name of [ARCHIVE, ORDINARY]) {
    await write(scene, nodes, name, [{ sizeBytes }]);
    for (const node of nodes) replicaOn(node, name)?.log.roll();
    await write(scene, nodes, name, [{}]);
  }
  // The ledgers know nothing of this cap, so its broker must lead no other log that it could shorten.
  const ledHere = () =>
    host.userReplicas().filter(({ isLeader, topicName }) => isLeader && topicName !== ARCHIVE);
  for (const replica of ledHere()) {
    const successorId = replica.replicas.find((nodeId) => nodeId !== host.nodeId);
    if (successorId !== undefined) replica.transferLeadership(successorId);
  }
  await scene.pause(TRANSFERS_MS);
  const isReady = (await handTo(scene, nodes, ORDINARY, other)) && replicaOn(host, ORDINARY) !== undefined;
  if (!isReady || ledHere().length > 0) return;
  scene.begin('cap of one broker', `node ${host.nodeId}`);
  await configure(scene, host, host, {
    [SIZE_CAP_KEY]: String(Math.floor(sizeBytes / 2)),
    'log.total.retention.order': 'unlimited-last',
  });
  await scene.pause(CHECKS_MS);
  await configure(scene, host, host, { [SIZE_CAP_KEY]: '-1' });
  check(
    !replicaOn(host, ARCHIVE)?.startOffset,
    () => `log-start: node ${host.nodeId} has shortened ${ARCHIVE} because another broker refused`,
  );
};
