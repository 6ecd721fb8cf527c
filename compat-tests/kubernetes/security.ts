/** A running release gets TLS, users and ACLs. */
import assert from 'node:assert/strict';
import { fetchJars } from '../jvm';
import { manualStep, type Release, until } from './release';
import type { Scenario } from './scenario';
import { Traffic } from './traffic';

const NEW_CERTIFICATE = 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90';
/** It has the characters that JAAS lines, properties files and shells treat specially. */
const AWKWARD_PASSWORD = `a "b" \\c;d,e='f' $(g) &é`;

export const createAuthority = (release: Release): Promise<string> =>
  release.shell(`${NEW_CERTIFICATE} -subj /CN=authority -keyout ca.key -out ca.crt`);

/** The certificate has only the names of the service and its pods. */
export function issue(release: Release, subject: string, namespace = release.namespace): Promise<string> {
  const names = ['pyralog', '*.pyralog-headless'].map((name) => `DNS:${name}.${namespace}.svc.cluster.local`);
  return release.shell(`${NEW_CERTIFICATE} -subj /CN=${subject} -CA ca.crt -CAkey ca.key -keyout tls.key -out tls.crt \
    -addext basicConstraints=CA:FALSE -addext 'subjectAltName=${names}'`);
}

const setPasswords = (release: Release, stringData: Record<string, string>): Promise<string> =>
  release.shell('kubectl patch secret pyralog-passwords -p "$(cat)"', JSON.stringify({ stringData }));

const LOGIN = 'security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512';
const clientSettings = {
  java: `${LOGIN}\nssl.truststore.type=PEM\nssl.truststore.location=ca.crt
    sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="checkout" password="first";`,
  kcat: `${LOGIN}\nssl.ca.location=ca.crt\nsasl.username=checkout\nsasl.password=first`,
};

async function renews(release: Release): Promise<void> {
  const before = await release.readyPods();
  await issue(release, 'renewed');
  await release.shell(
    `${manualStep('secrets').split('\n')[0]} --dry-run=client -o yaml | kubectl replace -f -`,
  );
  for (const ordinal of [0, 1, 2]) {
    const address = `pyralog-broker-${ordinal}.${release.namespace}.svc.cluster.local:9092`;
    await until('the renewed certificate', async () =>
      /CN ?= ?renewed/.test(await release.shell(`openssl s_client -connect ${address}`)),
    );
  }
  assert.deepEqual(await release.readyPods(), before);
}

/** Users of one's own, with one of the two JAAS lines in a mounted file. */
async function takesOwnSettings(release: Release): Promise<void> {
  const jaas =
    'org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="secret" user_admin="secret";';
  await release.shell('helm uninstall pyralog --wait --cascade=foreground');
  await setPasswords(release, { jaas, 'jaas.conf': `KafkaServer { ${jaas} };` });
  const secret = (key: string) => ({ name: 'pyralog-passwords', key });
  await release.install({
    securityProtocol: 'SASL_PLAINTEXT',
    config: {
      // The volumes have ACLs, so the brokers would not start without an authorizer.
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:admin',
      'sasl.enabled.mechanisms': 'PLAIN',
      'sasl.mechanism.controller.protocol': 'PLAIN',
      'java.security.auth.login.config': '/etc/pyralog/secrets/pyralog-passwords/jaas.conf',
    },
    secretConfig: {
      'admin.token': secret('token'),
      'listener.name.client.plain.sasl.jaas.config': secret('jaas'),
    },
    secretMounts: ['pyralog-passwords'],
  });
  assert.equal(await release.pyralog('consume private -e'), 'kept\n');
  await assert.rejects(release.pyralog('topic list --command-config /dev/null'), /SASL/);
}

export const security: Scenario = {
  name: 'security',
  needsNetwork: true,
  prepare: () => fetchJars('java'),
  async run(release, check) {
    let traffic: Traffic;
    await check('a running release is secured, and commands in its pods need no options', async () => {
      await release.install({
        config: { 'offsets.topic.num.partitions': 3 },
        seeds: [{ topic: 'private', value: 'kept' }],
      });
      await release.pyralog('topic create orders -p 3 -r 3');
      await createAuthority(release);
      await issue(release, 'first');
      await release.step('secrets');
      await setPasswords(release, {
        admin: AWKWARD_PASSWORD,
        broker: `${AWKWARD_PASSWORD}\n`,
        checkout: 'first',
      });
      release.write('secure.yaml', manualStep('secure.yaml'));
      assert.match(await release.step('secure'), /User:checkout +allow +write +topic +orders/);
      traffic = new Traffic(release, clientSettings);
      await traffic.flows();
    });
    await check('a user may do only what its ACLs allow', () =>
      assert.rejects(release.shell('kcat -F kcat.properties -C -t private -e'), /authorization failed/),
    );
    await check('a new protocol between the brokers alone needs consent', () =>
      assert.rejects(
        release.upgrade({ listeners: { controller: { protocol: 'SASL_PLAINTEXT' } } }),
        /restart all pods together/,
      ),
    );
    await check('a renewed certificate is served without a restart', () => renews(release));
    await check("a restart does not leave Java waiting for a pod's old address", () =>
      traffic.assertNoStall(() => release.step('restart')),
    );
    await check('no record is lost or duplicated', () => traffic.assertExactCount());
    await check('an upgrade applies a changed password', async () => {
      await setPasswords(release, { checkout: AWKWARD_PASSWORD });
      await release.upgrade({});
      const list = (password: string) =>
        release.pyralog('topic list --sasl checkout --sasl-password-file=-', password);
      assert.doesNotMatch(await list(AWKWARD_PASSWORD), /private/);
      await assert.rejects(list('first'), /SASL|password/);
    });
    await check('the volumes are installed again with JAAS lines of their own', () =>
      takesOwnSettings(release),
    );
  },
};
