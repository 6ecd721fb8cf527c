/** The frames of a link between brokers, up to the point where they are delivered. */
import { AcceptedLink } from '../../../src/cluster/accepted-link';
import { FrameWriter } from '../../../src/cluster/frame-writer';
import { linkFormats } from '../../../src/cluster/hello';
import { FrameKind } from '../../../src/cluster/link-frames';
import { writeMessage } from '../../../src/cluster/message-codec';
import type { Stream } from '../../../src/host/host';
import type { SeededRandom } from '../../sim/random';
import { mutate } from '../mutate';
import { poser, raftMessage } from './link-messages';
import type { FuzzTarget, Outcome } from './target';

const hello = { ...poser, formats: linkFormats, clusterId: null, link: 1, host: '', port: 0 } as const;

function frames(random: SeededRandom): Buffer {
  const writer = new FrameWriter();
  writer.begin(FrameKind.log);
  writer.number(0);
  writer.name('topic');
  writer.number(0);
  writer.end();
  writeMessage(writer, 0, raftMessage(random, poser));
  writer.begin(random.pick([FrameKind.told, FrameKind.request, FrameKind.response, FrameKind.hello]));
  writer.number(1);
  writer.name('topic');
  writer.bytes(Buffer.from(JSON.stringify(hello)));
  writer.end();
  return Buffer.concat(writer.take());
}

export function createTarget(): FuzzTarget<Buffer> {
  const ignore = (): void => {};
  return {
    generate: (random) =>
      random.chance(0.2) ? frames(random) : mutate(random, frames(random), frames(random)),
    run(bytes) {
      let outcome: Outcome = 'malformed';
      let isClosed = false;
      const link = new AcceptedLink({ destroy: ignore } as Stream, hello, poser, 2 ** 20, {
        onHeard: ignore,
        onHeartbeat: ignore,
        onFarewell: ignore,
        onBody: ignore,
        onHelloAgain: ignore,
        onMessage: () => {
          outcome = 'accepted';
        },
        onLinkClosed: () => {
          isClosed = true;
          if (outcome === 'accepted') outcome = 'rejected';
        },
      });
      for (let at = 0; at < bytes.length && !isClosed;) {
        const sizeBytes = bytes.copy(link.readBuffer(), 0, at);
        at += sizeBytes;
        link.onData(sizeBytes);
      }
      return outcome;
    },
  };
}
