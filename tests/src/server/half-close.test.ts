// Real sockets, because the simulated network has no half-close.
import { connect } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { encodeRequest, MetadataRequest, ProduceRequest, ProduceResponse } from '../../../protocol';
import { Broker } from '../../../src/embedded';
import { certificatePath, certificateText } from '../../support/certificates';
import { decodeReply } from '../../support/memory-client';
import { freePorts } from '../../support/ports';
import { batch } from '../../support/topics';

const header = { correlationId: 1, clientId: 'test' };
let broker: Broker;
let ports: number[];

beforeAll(async () => {
  ports = await freePorts(2);
  const listeners = `PLAINTEXT://127.0.0.1:${ports[0]},SSL://127.0.0.1:${ports[1]}`;
  broker = await Broker.start({ config: { listeners, 'ssl.keystore.location': certificatePath('broker') } });
});
afterAll(() => broker.stop());

test.each(['plaintext', 'tls'])(
  'requests before a half-close run and get their responses: %s',
  async (name) => {
    const topicData = [{ name, partitionData: [{ index: 0, records: batch(['x']) }] }];
    const produce = (acks: number) =>
      encodeRequest(ProduceRequest, 9, header, { acks, timeoutMs: 30_000, topicData });
    const create = encodeRequest(MetadataRequest, 1, header, { topics: [{ name }] });
    const host = '127.0.0.1';
    const socket =
      name === 'tls'
        ? connectTls({ host, port: ports[1]!, ca: certificateText('ca') })
        : connect(ports[0]!, host);
    socket.end(Buffer.concat([create, ...Array(2_000).fill(produce(0)), produce(1)].flat()));
    const received = Buffer.concat(await socket.toArray());
    const { responses } = decodeReply(ProduceResponse, 9, received.subarray(8 + received.readInt32BE(0)));
    expect(responses[0]!.partitionResponses[0]).toMatchObject({ errorCode: 0, baseOffset: 2_000 });
  },
);
