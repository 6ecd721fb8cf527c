/**
 * Some settings belong in the controller's file, because Kafka's controller acts on them. Here the brokers do, so a
 * broker that is not a controller itself gets them from the active one.
 */
import { json, noBody, peerCall } from '../cluster/peer-message';
import type { Peers } from '../cluster/types';
import type { BrokerConfig } from '../config/broker-config';
import type { Logger } from '../telemetry/logger';

const MIN_IN_SYNC = 'min.insync.replicas';
const KEYS: readonly string[] = [
  'auto.leader.rebalance.enable',
  'delegation.token.expiry.time.ms',
  'delegation.token.max.lifetime.ms',
  'delete.topic.enable',
  'leader.imbalance.check.interval.seconds',
  MIN_IN_SYNC,
];

/** In a broker's file these apply only to auto-created topics, as in Kafka. */
const TOPIC_COUNTS: readonly string[] = ['num.partitions', 'default.replication.factor'];

/** Returns the settings of the receiver's file that apply to all brokers while it is the controller. */
const settingsCall = peerCall({
  name: 'controller.settings',
  request: noBody,
  response: json<Readonly<Record<string, string | undefined>>>(),
});

const REQUEST_TIMEOUT_MS = 5_000;

export interface ControllerSettingsOptions {
  readonly config: BrokerConfig;
  readonly peers: Pick<Peers, 'request' | 'onRequest'>;
  readonly controllerId: () => number;
  readonly logger: Logger;
  readonly onChanged: () => void;
}

export class ControllerSettings {
  readonly #options: ControllerSettingsOptions;
  #values: ReadonlyMap<string, string> = new Map();
  /** The node that has responded, or has yet to. */
  #sourceId = -1;
  readonly #warnedKeys = new Set<string>();

  constructor(options: ControllerSettingsOptions) {
    this.#options = options;
    settingsCall.handle(options.peers, (_request, respond) =>
      respond(
        Object.fromEntries([...KEYS, ...TOPIC_COUNTS].map((key) => [key, options.config.settings.get(key)])),
      ),
    );
  }

  /** They override this broker's file. */
  get values(): ReadonlyMap<string, string> {
    return this.#values;
  }

  /** The node may have restarted with another file. */
  onPeerUp(nodeId: number): void {
    if (nodeId === this.#sourceId) this.#sourceId = -1;
  }

  /** Loads the settings if the controller has changed, or the last attempt has failed. */
  refresh(): void {
    if (this.#options.controllerId() !== this.#sourceId) this.load(() => {});
  }

  /** Calls `done` also after a failure, which leaves the values as they are. */
  load(done: () => void): void {
    const { config, controllerId, onChanged, peers } = this.#options;
    const nodeId = controllerId();
    if (config.cluster!.isVoter || nodeId < 0 || nodeId === config.nodeId) return done();
    this.#sourceId = nodeId;
    settingsCall.send(peers, nodeId, null, REQUEST_TIMEOUT_MS, (error, settings) => {
      if (nodeId !== this.#sourceId) return done();
      if (error === null) {
        this.#warnOfOtherCounts(settings);
        const before = JSON.stringify([...this.#values]);
        this.#values = new Map(
          KEYS.flatMap((key) => (this.#overrides(key, settings[key]) ? [[key, settings[key]]] : [])),
        );
        if (JSON.stringify([...this.#values]) !== before) onChanged();
      } else this.#sourceId = -1;
      done();
    });
  }

  #warnOfOtherCounts(settings: Readonly<Record<string, string | undefined>>): void {
    const { config, logger } = this.#options;
    for (const key of TOPIC_COUNTS) {
      const own = config.settings.get(key);
      const other = Number(settings[key] ?? config.defaultValue(key));
      if (own === undefined || Number(own) === other || this.#warnedKeys.has(key)) continue;
      this.#warnedKeys.add(key);
      logger.warn(
        `${key}=${own} applies only to auto-created topics. Other topics get the controller's value, ${other}: set it in the controllers' files too.`,
      );
    }
  }

  /** The controller never makes a broker's records less durable than its own file promises. */
  #overrides(key: string, value: unknown): value is string {
    const { config } = this.#options;
    const own = config.settings.get(key) ?? config.defaultValue(key);
    return typeof value === 'string' && (key === MIN_IN_SYNC ? Number(value) > Number(own) : value !== own);
  }
}
