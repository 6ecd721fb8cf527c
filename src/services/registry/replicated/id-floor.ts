/** Finds the id above which new schemas continue after a restore. A node that has joined since gets it from the others. */
import { idFloorCall } from '../../../replicated/schema-log/messages';
import type { LogClient, StoreServices } from './log-client';

const TIMEOUT_MS = 1_000;

export class IdFloor {
  #value: number;
  /** The brokers whose floor is included. It changes only when the whole cluster starts again. */
  readonly #known: Set<number>;

  constructor(
    private readonly services: StoreServices,
    private readonly client: LogClient,
  ) {
    this.#value = services.host.idFloors?.schemaId ?? 0;
    this.#known = new Set([services.nodeId]);
  }

  /** A broker that is down must not stop all writes, so it is tried again next time. */
  async find(): Promise<number> {
    const { metadata, schemaLog } = this.services;
    if (this.#value > 0 || schemaLog.peers === null) return this.#value;
    const requests = [...metadata.image.brokers.keys()]
      .filter((nodeId) => !this.#known.has(nodeId))
      .map(async (nodeId) => {
        const floor = await this.client.wait<number>(TIMEOUT_MS, (resolve, reject) =>
          idFloorCall.send(schemaLog.peers!, nodeId, null, TIMEOUT_MS, (error, value) =>
            error === null ? resolve(value!) : reject(error),
          ),
        );
        this.#value = Math.max(this.#value, floor);
        this.#known.add(nodeId);
      });
    await Promise.allSettled(requests);
    return this.#value;
  }
}
