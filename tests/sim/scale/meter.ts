/** Counts what the brokers of a simulated cluster send to each other, and the work that they do. */
import type { Network } from '../../../src/host/host';
import type { Blocks } from '../../bench/age/work';
import type { Cost } from './growth';

export class Meter {
  readonly #takeBlocks: () => Blocks;
  #messages = 0;
  #bytes = 0;

  constructor(takeBlocks: () => Blocks) {
    this.#takeBlocks = takeBlocks;
  }

  /** A broker sends only on the links that it dials, and each of its writes has whole frames. */
  watch(network: Network): void {
    const { connect } = network;
    network.connect = (at, handler, done) =>
      connect(at, handler, (error, stream) => {
        if (stream !== null) {
          const write = stream.write.bind(stream);
          stream.write = (buffers, written) => {
            this.#count(Buffer.concat(buffers));
            write(buffers, written);
          };
        }
        done(error, stream);
      });
  }

  /** Returns the cost since the previous call. */
  take(): Cost {
    const cost = { messages: this.#messages, bytes: this.#bytes, blocks: this.#takeBlocks() };
    this.#messages = this.#bytes = 0;
    return cost;
  }

  #count(frames: Buffer): void {
    this.#bytes += frames.length;
    for (let at = 0; at !== frames.length; at += 4 + frames.readUInt32BE(at)) this.#messages++;
  }
}

/** Subtracts `background` from `cost`, and divides the rest by `count`. */
export function costPer(count: number, cost: Cost, background?: Cost): Cost {
  const net = (value: number, other = 0): number => Math.max(0, value - other) / count;
  return {
    messages: net(cost.messages, background?.messages),
    bytes: net(cost.bytes, background?.bytes),
    blocks: new Map(
      [...cost.blocks].map(([name, value]) => [name, net(value, background?.blocks.get(name))]),
    ),
  };
}
