/** Finds, creates and takes over the registry's topic. */
import { ErrorCode } from '../../../../protocol';
import { ResourceType } from '../../../config/config-entry';
import { MIRROR_NAME } from '../../../config/mirror-config';
import { resolveTopicConfig } from '../../../config/topic-config';
import { schemasTopicRequest } from '../../../metadata/internal-topics';
import {
  isProtectedSchemasTopic,
  SCHEMAS_TOPIC_CONFIGS,
  SCHEMAS_TOPIC_NAME,
} from '../../../metadata/schemas-topic';
import type { Result, TopicImage } from '../../../metadata/types';
import { otherRegistriesCall } from '../../../replicated/schema-log/messages';
import { RegistryErrorCode } from '../state/errors';
import { type LogClient, type StoreServices, storeError, TransientError } from './log-client';

const CONTROLLER_TIMEOUT_MS = 3_000;
const GROUPS_TIMEOUT_MS = 1_000;

const isTransient = (errorCode: ErrorCode): boolean =>
  errorCode === ErrorCode.REQUEST_TIMED_OUT || errorCode === ErrorCode.NOT_CONTROLLER;

const transient = (message: string): TransientError =>
  new TransientError(RegistryErrorCode.STORE_ERROR, message);

export class SchemasTopic {
  readonly #services: StoreServices;
  readonly #client: LogClient;
  /** No other registry was running at some time. One that starts later cannot write to the protected topic. */
  #isOnlyRegistry = false;

  constructor(services: StoreServices, client: LogClient) {
    this.#services = services;
    this.#client = client;
  }

  /** As far as this broker knows. */
  get image(): TopicImage | undefined {
    return this.#services.metadata.image.topicsByName.get(SCHEMAS_TOPIC_NAME);
  }

  /** The mirror that copies the topic, which is read-only meanwhile. */
  get mirrorName(): string | undefined {
    return this.image?.configs.get(MIRROR_NAME);
  }

  get batchSizeBytesMax(): number {
    return resolveTopicConfig(this.image?.configs ?? new Map(), this.#services.config).maxMessageSizeBytes;
  }

  /** The topic's id; null if it does not exist, which in a cluster only the controller can tell. @throws RegistryError */
  async find(): Promise<string | null> {
    if (this.image === undefined && this.#services.schemaLog.peers !== null) {
      const { errorCode, errorMessage } = await this.#create(true);
      const mayExist = errorCode === ErrorCode.TOPIC_ALREADY_EXISTS || isTransient(errorCode);
      if (mayExist && this.image === undefined)
        throw transient(`This broker lacks the current metadata of ${SCHEMAS_TOPIC_NAME}: ${errorMessage}`);
    }
    const topic = this.image;
    if (topic !== undefined && topic.partitions.length > 1) {
      throw storeError(
        `${SCHEMAS_TOPIC_NAME} has ${topic.partitions.length} partitions, and the schema registry needs exactly one. Turn the registry off, and create the topic again.`,
      );
    }
    return topic?.id ?? null;
  }

  /** Otherwise the topic is not protected, and may belong to another registry. @throws RegistryError */
  checkIsOn(): void {
    const { config, metadata } = this.#services;
    if (config.int('registry.port') >= 0 || isProtectedSchemasTopic(SCHEMAS_TOPIC_NAME, metadata.image))
      return;
    throw storeError('Schemas are read-only, because no broker has the schema registry on (registry.port)');
  }

  /** @throws RegistryError */
  async create(): Promise<void> {
    check(await this.#create(false), `${SCHEMAS_TOPIC_NAME} cannot be created`);
    this.#isOnlyRegistry = true;
  }

  /** Corrects the settings of a topic that another program has created. @throws RegistryError */
  async secure(): Promise<void> {
    const { logger, metadata } = this.#services;
    const topic = this.image;
    if (topic === undefined) return;
    const wrong = SCHEMAS_TOPIC_CONFIGS.filter(({ name, value }) => topic.configs.get(name) !== value);
    if (wrong.length === 0) return;
    const changes = wrong.map((config) => ({ ...config, operation: 'set' as const }));
    const resources = [{ type: ResourceType.topic, name: SCHEMAS_TOPIC_NAME, replacesAll: false, changes }];
    const [result] = await this.#client.wait<readonly Result[]>(CONTROLLER_TIMEOUT_MS, (done) =>
      metadata.alterConfigs({ resources, validateOnly: false }, done),
    );
    const settings = wrong.map(({ name, value }) => `${name}=${value}`).join(', ');
    check(result!, `${SCHEMAS_TOPIC_NAME} cannot be given ${settings}`);
    logger.warn(`The schema registry has taken over ${SCHEMAS_TOPIC_NAME}, and has set ${settings}`);
  }

  /** Confluent's registry and Karapace elect their writer in a group. @throws RegistryError  while one has members. */
  async checkIsOnlyRegistry(): Promise<void> {
    if (this.#isOnlyRegistry) return;
    const { metadata, nodeId, schemaLog } = this.#services;
    const groupsOf = (id: number): Promise<readonly string[] | null | 'unreachable'> =>
      this.#client
        .wait<readonly string[] | null>(GROUPS_TIMEOUT_MS, (resolve, reject) => {
          if (id === nodeId) return schemaLog.otherRegistries(resolve);
          otherRegistriesCall.send(schemaLog.peers!, id, null, GROUPS_TIMEOUT_MS, (error, groupIds) =>
            error === null ? resolve(groupIds) : reject(error),
          );
        })
        .catch(() => 'unreachable');
    const responses = await Promise.all([...metadata.image.brokers.keys()].map(groupsOf));
    if (responses.includes(null)) throw transient('The consumer groups are still loading');
    const [groupId] = responses.flatMap((groupIds) => (groupIds === 'unreachable' ? [] : groupIds));
    // A broker that is down must not stop all writes: its groups move to other brokers.
    this.#isOnlyRegistry = groupId === undefined && !responses.includes('unreachable');
    if (groupId === undefined) return;
    throw storeError(
      `Another schema registry is running: its group ${JSON.stringify(groupId)} has members. Schemas are read-only until it stops.`,
    );
  }

  async #create(validateOnly: boolean): Promise<Result> {
    const { config, metadata } = this.#services;
    const request = {
      topics: [schemasTopicRequest(config)],
      validateOnly,
      timeoutMs: CONTROLLER_TIMEOUT_MS,
      isAutomatic: !validateOnly,
    };
    const [result] = await this.#client.wait<readonly Result[]>(2 * CONTROLLER_TIMEOUT_MS, (done) =>
      metadata.createTopics(request, done),
    );
    return result!;
  }
}

function check({ errorCode, errorMessage }: Result, failure: string): void {
  if (errorCode === ErrorCode.NONE) return;
  throw (isTransient(errorCode) ? transient : storeError)(`${failure}: ${errorMessage}`);
}
