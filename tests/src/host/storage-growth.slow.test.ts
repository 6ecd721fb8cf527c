import { readFileSync } from 'node:fs';
import { Kafka, logLevel } from 'kafkajs';
import { nodeMemoryPlan } from '../../../src/host/node/heap';
import { killBrokers, startBrokerProcess } from '../../support/broker-process';
import { isLinux, testIf } from '../../support/platform';

const TOTAL_BYTES = 512 * 1024 * 1024;

afterEach(killBrokers);

testIf(isLinux)(
  'storage in memory grows beyond its share, and is full before the process outgrows the total',
  async () => {
    const address = ['--host', '127.0.0.1', '--port', '0', '--admin-port', '0'];
    const broker = await startBrokerProcess({
      args: ['--memory', ...address, '--override', `total.memory.bytes=${TOTAL_BYTES}`],
    });
    const kafka = new Kafka({ brokers: [broker.address], logLevel: logLevel.NOTHING });
    const producer = kafka.producer({ retry: { retries: 2, initialRetryTime: 50 } });
    await producer.connect();
    const value = Buffer.alloc(1e6, 1);
    let storedBytes = 0;
    const fill = async (): Promise<void> => {
      for (; storedBytes < TOTAL_BYTES; storedBytes += value.length)
        await producer.send({ topic: 'orders', messages: [{ value }] });
    };
    await expect(fill().finally(() => producer.disconnect())).rejects.toThrow(/disk/i);
    const peakKib = Number(
      /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${broker.child.pid}/status`, 'utf8'))![1],
    );
    const { storageBytes } = nodeMemoryPlan({ totalBytes: TOTAL_BYTES, storage: 'planned' });
    expect(storedBytes).toBeGreaterThan(1.1 * storageBytes);
    expect(peakKib * 1024).toBeLessThan(TOTAL_BYTES);
  },
  // KafkaJS computes the checksums of hundreds of megabytes in JavaScript.
  600_000,
);
