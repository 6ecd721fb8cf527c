import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeCertificates } from '../../../../src/cli/commands/certificates';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'pyralog-certificates-'));
});
afterEach(() => rmSync(directory, { recursive: true }));

const run = (options: { host?: string[]; client?: string[]; force?: boolean }) =>
  makeCertificates({ directory, host: undefined, client: undefined, days: 30, force: false, ...options });
const read = (name: string): string => readFileSync(join(directory, name), 'utf8');
const modeOf = (name: string): number => statSync(join(directory, name)).mode & 0o777;

test('a second call adds certificates, and replaces one only with --force', () => {
  run({ host: ['kafka_1', '::1'] });
  const before = [read('ca.pem'), read('broker.pem')];
  expect(run({ client: ['app_user'] }).kept).toEqual([join(directory, 'broker.pem')]);
  expect(run({ host: ['kafka_1', '::1'], client: ['app_user'] }).kept).toHaveLength(2);
  expect(() => run({ host: ['other'], client: ['bob'] })).toThrow('broker.pem exists');
  expect(readdirSync(directory).sort()).toEqual(['app_user.pem', 'broker.pem', 'ca.key', 'ca.pem']);
  expect([read('ca.pem'), read('broker.pem')]).toEqual(before);
  run({ host: ['other'], force: true });
  expect(read('ca.pem')).toBe(before[0]);
  expect(new X509Certificate(read('broker.pem')).subject).toBe('CN=other');
});

test.each([
  [[], 'advertised.listeners=SSL://localhost:9093'],
  [['::1', 'kafka'], 'advertised.listeners=SSL://[::1]:9093'],
  [['*.shop.example', 'kafka'], 'advertised.listeners=SSL://kafka:9093'],
  [['*.shop.example'], '# Set advertised.listeners=SSL://NAME:9093'],
])('the settings for the hosts %j have %s', (host, line) => {
  expect(run({ host }).settings).toContain(`\n${line}`);
});

test('a second call without --host advertises the host of the existing certificate', () => {
  run({ host: ['192.0.2.7', 'kafka'] });
  expect(run({}).settings).toContain('\nadvertised.listeners=SSL://192.0.2.7:9093\n');
});

test.each(['ca.pem', 'ca.key', 'broker.pem'])("a user's own %s is kept", (name) => {
  writeFileSync(join(directory, name), 'mine');
  expect(() => run({})).toThrow('--force');
  expect(readdirSync(directory).map(read)).toEqual(['mine']);
});

test('a replaced file with a key has mode 600', () => {
  for (const name of ['ca.key', 'broker.pem']) writeFileSync(join(directory, name), 'mine', { mode: 0o644 });
  run({ force: true });
  expect(['ca.key', 'broker.pem'].map(modeOf)).toEqual([0o600, 0o600]);
});

test.each([
  [{ client: ['ca'] }, 'reserved'],
  [{ client: ['Broker'] }, 'reserved'],
  [{ client: ['bob', 'Bob'] }, 'differ only in case'],
  [{ host: ['300.1.1.1'] }, 'expected an ASCII host name'],
  [{ host: ['kafka:9093'] }, 'expected an ASCII host name'],
  [{ host: ['bücher.example'] }, 'expected an ASCII host name'],
])('rejects %j', (options, message) => {
  expect(() => run({ ...options, force: true })).toThrow(message);
  expect(readdirSync(directory)).toEqual([]);
});
