import { FIRST_EPOCH } from '../modern/epochs';

/** The state that is stored with the group epoch. */
export interface GroupEpoch {
  readonly epoch: number;
  /** See `hashOfTopics`; a bigint if Kafka wrote it. */
  readonly topicsHash: number | bigint;
  /** The topology epoch for which all topics existed; -1: none. */
  readonly validatedTopologyEpoch: number;
  /** Settings with which tasks were assigned last. */
  readonly assignmentConfigs: ReadonlyMap<string, string>;
  /** Epochs of topologies whose description a plug-in of Kafka has stored or refused; -1: none. */
  readonly storedDescriptionEpoch: number;
  readonly failedDescriptionEpoch: number;
}

export const NEW_GROUP: GroupEpoch = {
  epoch: FIRST_EPOCH,
  topicsHash: 0,
  validatedTopologyEpoch: -1,
  assignmentConfigs: new Map(),
  storedDescriptionEpoch: -1,
  failedDescriptionEpoch: -1,
};
