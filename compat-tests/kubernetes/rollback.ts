/** Upgrades that secure a release fail in several ways, succeed, and are rolled back. */
import assert from 'node:assert/strict';
import { condaProgram } from '../conda';
import { manualStep, type Release } from './release';
import type { Check, Scenario } from './scenario';
import { createAuthority, issue } from './security';

const secure = (release: Release, flags: string): Promise<string> =>
  release.shell(`helm upgrade pyralog docker/chart --reuse-values -f secure.yaml ${flags}`);

async function assertServes(release: Release, protocol: string): Promise<void> {
  await release.untilReady(3);
  const protocols = await release.shell(`kubectl get pods -o yaml | grep -o ',CONTROLLER:[A-Z_]\\+'`);
  assert.equal(protocols, `,CONTROLLER:${protocol}\n`.repeat(3));
  assert.equal(await release.pyralog('consume orders -e'), 'kept\n');
}

async function failToSecure(release: Release, check: Check, atomic: string): Promise<void> {
  const before = await release.readyPods();
  await check('a Secret without a key fails the upgrade before anything changes', async () => {
    await release.shell('kubectl patch secret pyralog-tls -p \'{"data": {"ca.crt": null}}\'');
    await assert.rejects(secure(release, ''), /the Secret pyralog-tls lacks the key ca.crt/);
    await release.shell(`kubectl delete secret pyralog-tls; ${manualStep('secrets').split('\n')[0]}`);
    assert.deepEqual(await release.readyPods(), before);
  });
  await check('an upgrade that Kubernetes rejects leaves the pods alone', async () => {
    const badService =
      "--set 'external.enabled=true,listeners.external.protocol=PLAINTEXT,external.advertisedPorts={1,2,3}'";
    await assert.rejects(secure(release, `${badService} ${atomic}`), /valid range/);
    await assert.rejects(secure(release, '--set storage.size=1Gi'), /Forbidden/);
    assert.deepEqual(await release.readyPods(), before);
  });
  await check(`a certificate for other hosts stops only one broker, and ${atomic} restores it`, async () => {
    await assert.rejects(secure(release, `${atomic} --timeout=90s`), /rolled back/);
    assert.match(await release.shell('kubectl get events'), /could not connect to this one: curl: \(60\)/);
    await assertServes(release, 'PLAINTEXT');
    assert.deepEqual((await release.readyPods()).slice(0, 2), before.slice(0, 2));
  });
}

function withHelm(version: string, atomic: string): Scenario {
  const helm = (): Promise<string> => condaProgram('helm', [`kubernetes-helm=${version}`]);
  return {
    name: `rollback-helm${version[0]}`,
    needsNetwork: false,
    prepare: helm,
    async run(release, check) {
      release.prefer(await helm());
      await check('the chart is installed', async () => {
        const resources = { requests: { cpu: '100m', memory: '64Mi' } };
        await release.install({ resources });
        await release.pyralog('topic create orders -p 1 -r 3');
        await release.pyralog('produce orders', 'kept\n');
        await createAuthority(release);
        await issue(release, 'misplaced', 'elsewhere');
        await release.step('secrets');
        release.write('secure.yaml', manualStep('secure.yaml'));
      });
      await failToSecure(release, check, atomic);
      await check('one command secures the release', async () => {
        await issue(release, 'first');
        await release.shell(`kubectl delete secret pyralog-tls; ${manualStep('secrets').split('\n')[0]}`);
        assert.match(await release.step('secure'), /User:checkout/);
        await assertServes(release, 'SASL_SSL');
      });
      await check('a rollback succeeds once the ACLs are removed', async () => {
        await release.step('remove-acls');
        await release.step('roll-back');
        await assertServes(release, 'PLAINTEXT');
      });
    },
  };
}

export const rollbacks = [withHelm('3.19', '--atomic'), withHelm('4.2', '--rollback-on-failure')];
