import { getHeapStatistics } from 'node:v8';
import { garbageLimiter, trafficGarbageLimiter } from '../../../protocol/batch/garbage';

const MIB = 1024 * 1024;

test('in a container of 256 MiB, unused buffers are collected after 8 MiB', () => {
  const startBytes = getHeapStatistics().external_memory;
  const limit = garbageLimiter('buffers', 256 * MIB);
  for (let count = 0; count < 16; count++) {
    Buffer.allocUnsafeSlow(MIB);
    limit();
    expect(getHeapStatistics().external_memory - startBytes).toBeLessThan(12 * MIB);
  }
});

test('in a container of 128 MiB, the buffers of past reads are collected after 8 MiB', () => {
  const startBytes = getHeapStatistics().external_memory;
  const onTransfer = trafficGarbageLimiter(128 * MIB);
  for (let count = 0; count < 80; count++) {
    onTransfer(Buffer.allocUnsafeSlow(MIB / 4).length);
    expect(getHeapStatistics().external_memory - startBytes).toBeLessThan(12 * MIB);
  }
});
