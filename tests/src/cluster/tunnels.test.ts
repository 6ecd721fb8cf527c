// Tunnels over real links on a simulated network.
import { randomBytes } from 'node:crypto';
import { CHUNK_SIZE_BYTES_MAX, Tunnel, TunnelFrame } from '../../../src/cluster/tunnel';
import { serve } from '../../../src/cluster/tunnel-streams';
import {
  OPEN_HEADER_SIZE_BYTES_MAX,
  TUNNELS_PER_PEER_MAX,
  type TunnelError,
  Tunnels,
} from '../../../src/cluster/tunnels';
import type { Stream } from '../../../src/host/host';
import { Cluster, limits } from './rig';

/** The smallest value of cluster.unsent.bytes. */
const unsentSizeBytesMax = 1024 * 1024;

class End {
  readonly chunks: Buffer[] = [];
  isReading = true;
  isClosed = false;

  constructor(readonly tunnel: Tunnel) {
    tunnel.receiver = {
      onChunk: (chunk) => {
        this.chunks.push(chunk);
        if (this.isReading) tunnel.acknowledge();
      },
      onClose: () => {
        this.isClosed = true;
      },
    };
  }

  get received(): Buffer {
    return Buffer.concat(this.chunks);
  }
}

/** Nodes 1 and 2 support tunnels; node 3 has no handlers for them, like a node that is starting. */
function setUp() {
  const tunnels = new Map<number, Tunnels>();
  const contactEvents: string[] = [];
  const cluster = new Cluster(1, [1, 2, 3], ({ nodeId }) => {
    const forward = (event: 'onPeerUp' | 'onPeerDown') => (peer: { nodeId: number }) => {
      contactEvents.push(event);
      tunnels.get(nodeId)?.[event](peer);
    };
    return {
      limits: { ...limits, unsentSizeBytesMax },
      listener: { onMessage() {}, onPeerUp: forward('onPeerUp'), onPeerDown: forward('onPeerDown') },
    };
  });
  const accepted: End[] = [];
  for (const { links, machine, nodeId } of cluster.nodes.slice(0, 2)) {
    const accept = (tunnel: Tunnel, header: Buffer): string | null => {
      if (header.length > 0) return `rejected: ${header}`;
      accepted.push(new End(tunnel));
      return null;
    };
    tunnels.set(nodeId, new Tunnels({ peers: links, host: machine.host, unsentSizeBytesMax, accept }));
  }
  cluster.advance(1_000);
  contactEvents.length = 0;
  const open = ({ from = 1, to = 2, count = 1, header = '' } = {}) => {
    const ends: End[] = [];
    const errors: TunnelError[] = [];
    for (let index = 0; index < count; index++) {
      tunnels.get(from)!.open(to, Buffer.from(header), 1_000, (result) => {
        if (result instanceof Tunnel) ends.push(new End(result));
        else errors.push(result);
      });
    }
    cluster.advance(100);
    return { ends, errors };
  };
  return { cluster, tunnels, accepted, contactEvents, open };
}

test('a tunnel carries bytes in order in both directions, and ends after the last one', () => {
  const { cluster, tunnels, accepted, open } = setUp();
  const near = open().ends[0]!;
  const far = accepted[0]!;
  const parts = [3, 0, CHUNK_SIZE_BYTES_MAX - 3, 700_000, 1].map((size) => randomBytes(size));
  const written: number[] = [];
  for (const [index, part] of parts.entries()) near.tunnel.write([part], () => written.push(index));
  far.tunnel.write([Buffer.from('a'), Buffer.from('b')], () => {});
  near.tunnel.end();
  cluster.advance(1_000);
  expect(far.received.equals(Buffer.concat(parts))).toBe(true);
  expect(near.received.toString()).toBe('ab');
  expect(written).toEqual([0, 1, 2, 3, 4]);
  expect([near.isClosed, far.isClosed]).toEqual([true, true]);
  expect([tunnels.get(1)!.count, tunnels.get(2)!.count]).toEqual([0, 0]);
});

test('tunnels with the same id in opposite directions stay separate', () => {
  const { cluster, accepted, open } = setUp();
  const ends = [...open().ends, ...open({ from: 2, to: 1 }).ends];
  for (const [index, { tunnel }] of ends.entries()) tunnel.write([Buffer.from(`${index}`)], () => {});
  cluster.advance(100);
  expect([...accepted, ...ends].map(({ received }) => received.toString())).toEqual(['0', '1', '', '']);
});

test('a receiver that does not read holds one chunk', () => {
  const { cluster, accepted, open } = setUp();
  const near = open().ends[0]!;
  accepted[0]!.isReading = false;
  near.tunnel.write([Buffer.alloc(4 * CHUNK_SIZE_BYTES_MAX)], () => {});
  cluster.advance(1_000);
  expect(accepted[0]!.received.length).toBe(CHUNK_SIZE_BYTES_MAX);
});

test('a served tunnel delivers nothing while its handler pauses, and the rest after it resumes', () => {
  const { cluster, accepted, open } = setUp();
  const near = open().ends[0]!;
  const buffer = Buffer.alloc(2);
  const reads: string[] = [];
  let stream!: Stream;
  serve(accepted[0]!.tunnel, cluster.nodes[1]!.machine.host, (served) => {
    stream = served;
    return {
      readBuffer: () => buffer,
      onData(sizeBytes) {
        if (reads.push(buffer.toString('utf8', 0, sizeBytes)) === 1) stream.pauseReading();
      },
      onClose: () => void reads.push('closed'),
    };
  });
  near.tunnel.write([Buffer.from('abcde')], () => {});
  near.tunnel.end();
  cluster.advance(100);
  expect(reads).toEqual(['ab']);
  stream.resumeReading();
  cluster.advance(100);
  expect(reads).toEqual(['ab', 'cd', 'e', 'closed']);
});

test('many busy tunnels do not break the link by its backlog', () => {
  const { cluster, accepted, contactEvents, open } = setUp();
  const data = Buffer.alloc(CHUNK_SIZE_BYTES_MAX);
  for (const { tunnel } of open({ count: 40 }).ends) tunnel.write([data], () => {});
  cluster.advance(2_000);
  expect(accepted.map(({ received }) => received.length)).toEqual(Array(40).fill(data.length));
  expect(contactEvents).toEqual([]);
});

test('a peer rejects tunnels above the limit until one closes', () => {
  const { open } = setUp();
  const { ends, errors } = open({ count: TUNNELS_PER_PEER_MAX + 1 });
  expect(errors).toMatchObject([{ message: expect.stringContaining('limit of 1000') }]);
  ends[0]!.tunnel.destroy();
  expect(open().errors).toEqual([]);
});

test('a rejected tunnel reports the reason and leaves nothing open', () => {
  const { tunnels, open } = setUp();
  expect(open({ header: 'x' }).errors).toMatchObject([{ message: 'rejected: x' }]);
  expect(tunnels.get(2)!.count).toBe(0);
});

test('a header of the maximum size reaches the peer', () => {
  const header = 'x'.repeat(OPEN_HEADER_SIZE_BYTES_MAX);
  expect(setUp().open({ header }).errors).toMatchObject([{ message: `rejected: ${header}` }]);
});

test('an oversized header is not sent, so it cannot break the link', () => {
  const { contactEvents, open } = setUp();
  const { errors } = open({ header: 'x'.repeat(2 * unsentSizeBytesMax) });
  expect(contactEvents).toEqual([]);
  expect(errors).toMatchObject([{ message: 'the tunnel header has 2097152 bytes; the limit is 16384' }]);
});

test.each([
  { name: 'a truncated', sizeBytes: 5, reason: 'the request is truncated' },
  {
    name: 'an oversized',
    sizeBytes: 6 + 16_385,
    reason: 'the tunnel header has 16385 bytes; the limit is 16384',
  },
])('a peer rejects $name open request and keeps the link', ({ sizeBytes, reason }) => {
  const { cluster, contactEvents } = setUp();
  const responses: string[] = [];
  cluster.nodes[0]!.links.request(2, 'tunnel-open', Buffer.alloc(sizeBytes), 1_000, (_error, response) => {
    responses.push(String(response));
  });
  cluster.advance(100);
  expect(responses).toEqual([reason]);
  expect(contactEvents).toEqual([]);
});

test('a peer without tunnels keeps its link, and the opener gets an error', () => {
  const { contactEvents, open } = setUp();
  expect(open({ to: 3 }).errors).toMatchObject([{ name: 'TunnelError' }]);
  expect(contactEvents).toEqual([]);
});

test('a tunnel to an unknown node is unavailable', () => {
  expect(setUp().open({ to: 9 }).errors).toMatchObject([{ name: 'TunnelError' }]);
});

test('the loss of a peer closes its tunnels and completes their writes', () => {
  const { cluster, tunnels, accepted, open } = setUp();
  const opened = open().ends[0]!;
  open({ from: 2, to: 1 });
  const ends = [opened, accepted[1]!];
  cluster.nodes[1]!.machine.crash('process');
  let writtenCount = 0;
  for (const { tunnel } of ends) tunnel.write([Buffer.alloc(1)], () => writtenCount++);
  cluster.advance(1_000);
  expect(ends.map(({ isClosed }) => isClosed)).toEqual([true, true]);
  expect(writtenCount).toBe(2);
  expect(tunnels.get(1)!.count).toBe(0);
});

test.each([
  { name: 'an unknown frame kind', kinds: [99] },
  { name: 'an acknowledgement of nothing', kinds: [TunnelFrame.ack] },
  { name: 'a second unacknowledged chunk', kinds: [TunnelFrame.data, TunnelFrame.data] },
])('$name closes the tunnel but not the link', ({ kinds }) => {
  const { cluster, accepted, contactEvents, open } = setUp();
  const near = open().ends[0]!;
  accepted[0]!.isReading = false;
  const { links } = cluster.nodes[0]!;
  links.tell(2, 'tunnel-to-acceptor', Buffer.of(1));
  for (const kind of kinds) links.tell(2, 'tunnel-to-acceptor', Buffer.of(kind, 0, 0, 0, 0, 0, 1));
  cluster.advance(100);
  expect([near.isClosed, accepted[0]!.isClosed]).toEqual([true, true]);
  expect(contactEvents).toEqual([]);
});

test('a tunnel that the peer accepts after the timeout is closed', () => {
  const { accepted, cluster, tunnels } = setUp();
  const done = jest.fn();
  tunnels.get(1)!.open(2, Buffer.alloc(0), 0, done);
  cluster.advance(100);
  expect([done.mock.calls, accepted]).toMatchObject([[[{ name: 'TunnelError' }]], [{ isClosed: true }]]);
});
