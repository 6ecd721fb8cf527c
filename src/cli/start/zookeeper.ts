/** As much of ZooKeeper's protocol as is needed to keep an ephemeral node in the root, and to list the others. */
import { on } from 'node:events';
import type { Socket } from 'node:net';

type Field = number | string | Buffer;

const [FRAME_SIZE_BYTES_MAX, SESSION_MS] = [1 << 20, 4_000];
const [CREATE, GET_CHILDREN, EPHEMERAL_SEQUENTIAL] = [1, 8, 3];
const FALSE = Buffer.of(0);
const READABLE_BY_ALL: readonly Field[] = [1, 1, 'world', 'anyone'];

function encode(field: Field): Buffer {
  if (typeof field === 'string')
    return Buffer.concat([Buffer.byteLength(field), Buffer.from(field)].map(encode));
  return typeof field === 'number' ? Buffer.from(Uint32Array.of(field).buffer).swap32() : field;
}

/** Creates `/PREFIX` with a rising number of ten digits, and lists the root at each step, which also keeps the session alive. */
export async function* ephemeralNode(socket: Socket, prefix: string) {
  const chunks = on(socket, 'data', { close: ['close'] });
  const send = async (...fields: Field[]): Promise<Buffer> => {
    const body = Buffer.concat(fields.map(encode));
    socket.write(Buffer.concat([encode(body.length), body]));
    for (let frame = Buffer.alloc(0); ;) {
      const { done, value } = await chunks.next();
      if (done) throw new Error('the connection has ended');
      frame = Buffer.concat([frame, value[0]]);
      const sizeBytes = frame.length < 4 ? 0 : frame.readUInt32BE(0);
      if (sizeBytes > FRAME_SIZE_BYTES_MAX) throw new Error('another program has its port');
      if (frame.length >= 4 + sizeBytes) return frame.subarray(4);
    }
  };
  const request = async (...fields: Field[]): Promise<Buffer> => {
    const response = await send(1, ...fields);
    if (response.readInt32BE(12) !== 0) throw new Error(`error ${response.readInt32BE(12)}`);
    return response.subarray(16);
  };
  const session = await send(0, Buffer.alloc(8), SESSION_MS, Buffer.alloc(8), '\0'.repeat(16), FALSE);
  const path = await request(CREATE, `/${prefix}`, '', ...READABLE_BY_ALL, EPHEMERAL_SEQUENTIAL);
  for (;;) {
    const [list, names] = [await request(GET_CHILDREN, '/', FALSE), [] as string[]];
    for (let at = 4; at < list.length; at += 4 + list.readUInt32BE(at))
      names.push(list.toString('utf8', at + 4, at + 4 + list.readUInt32BE(at)));
    yield { names, own: path.toString('utf8', 5), timeoutMs: session.readInt32BE(4) };
  }
}
