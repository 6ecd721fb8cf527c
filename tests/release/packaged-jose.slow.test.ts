import { execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { jwkOf, signedJwt } from '../support/jwt';
import { makePackageFolder } from '../support/package-folder';

test('the package verifies tokens without ES modules and without the globals of Node', () => {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const token = signedJwt({ alg: 'ES256' }, { sub: 'alice', iat: 1, exp: 4e9 }, privateKey);
  const folder = makePackageFolder({ types: false });
  try {
    folder.write('keys.json', JSON.stringify({ keys: [jwkOf(publicKey)] }));
    folder.write(
      'login.cjs',
      `const { readFileSync } = require('node:fs');
       const vm = require('node:vm');
       const { Kafka, logLevel } = require('kafkajs');
       const file = require.resolve('pyralog').replace(/index.js$/, 'jose.js');
       const exported = { exports: {} };
       vm.runInNewContext('(function (require, module) {' + readFileSync(file, 'utf8') + '\\n})')(require, exported);
       require.cache[file] = { ...exported, loaded: true };
       (async () => {
         const broker = await require('pyralog').Broker.start({ config: {
           listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
           'sasl.enabled.mechanisms': 'OAUTHBEARER',
           'sasl.oauthbearer.jwks.endpoint.url': require('node:url').pathToFileURL(__dirname + '/keys.json').href,
           'sasl.oauthbearer.allow.unverified.audience': 'true',
           'sasl.oauthbearer.allow.unverified.issuer': 'true',
         } });
         const sasl = { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: '${token}' }) };
         const admin = new Kafka({ brokers: [broker.bootstrapServers], sasl, logLevel: logLevel.NOTHING }).admin();
         await admin.connect();
         console.log((await admin.describeCluster()).brokers.length);
         await admin.disconnect();
         await broker.stop();
       })();`,
    );
    // The code cache would load jose.js past `require.cache`.
    const env = { ...process.env, NODE_DISABLE_COMPILE_CACHE: '1' };
    const options = { cwd: folder.path, env, encoding: 'utf8', timeout: 60_000 } as const;
    expect(execFileSync(process.execPath, ['login.cjs'], options)).toBe('1\n');
  } finally {
    folder.remove();
  }
});
