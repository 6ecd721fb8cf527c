/** A release of the last version is upgraded, restarted, scaled and rolled back, while clients use it. */
import assert from 'node:assert/strict';
import { fetchJars } from '../jvm';
import { EARLIER_RELEASE, type Release } from './release';
import type { Scenario } from './scenario';
import { Traffic } from './traffic';

const values = {
  config: {
    'offsets.topic.num.partitions': 3,
    'log.retention.ms': 86_400_000_000,
    'broker.rack': 'a$(POD_NAME)$$',
  },
  secretConfig: { 'admin.token': { name: 'credentials', key: 'token' } },
  seeds: [{ topic: 'greetings', value: '<hello>' }],
};

async function assertValuesApply(release: Release): Promise<void> {
  assert.equal(await release.pyralog('consume greetings -e'), '<hello>\n');
  assert.match(await release.pyralog('cluster status'), / a\$\(POD_NAME\)\$\$ /);
  assert.match(await release.pyralog('topic describe orders --all-configs'), /^retention\.ms +86400000000$/m);
  const metrics = `http://pyralog-0.pyralog-headless.${release.namespace}.svc.cluster.local:9644/metrics`;
  assert.equal((await fetch(metrics)).status, 401);
  assert.equal((await fetch(metrics, { headers: { authorization: 'Bearer admin-token' } })).status, 200);
}

export const upgrade: Scenario = {
  name: 'upgrade',
  needsNetwork: true,
  prepare: () => fetchJars('java'),
  async run(release, check) {
    let traffic: Traffic;
    await check('the chart and image of the last version serve clients', async () => {
      await release.shell('kubectl create secret generic credentials --from-literal=token=admin-token');
      await release.installEarlier(EARLIER_RELEASE, values);
      await release.pyralog('topic create orders -p 3 -r 3');
      traffic = new Traffic(release);
      await traffic.flows();
    });
    await check('the upgrade keeps settings, seeds and secrets', async () => {
      await release.step('upgrade');
      await traffic.flows();
      await assertValuesApply(release);
    });
    await check('an upgrade needs no permission beyond the objects of the release', async () => {
      await release.shell(`kubectl create role deployer --verb='*' --resource=secrets,configmaps,services,statefulsets,pdb
        kubectl create rolebinding deployer --role=deployer --user=deployer`);
      await release.upgrade({}, '--kube-as-user=deployer');
    });
    await check("a restart does not leave Java waiting for a pod's old address", () =>
      traffic.assertNoStall(() => release.step('restart')),
    );
    await check('a fourth pod joins and leaves without a restart of the others', async () => {
      const before = await release.readyPods();
      await release.step('grow');
      assert.deepEqual(await release.nodes(), ['0 up voter', '1 up voter', '2 up voter', '3 up observer']);
      await release.step('shrink');
      assert.equal((await release.nodes()).length, 3);
      assert.deepEqual(await release.readyPods(), before);
    });
    await check('a lost volume is rebuilt', async () => {
      await release.wipe(1);
      await release.untilReady(3);
    });
    await check('the release is rolled back, and the advertised addresses stay', async () => {
      await release.shell('helm rollback pyralog 1 --wait');
      await release.shell(`for n in 0 1 2; do kcat -L -m 30 -b pyralog-broker-$n.${release.namespace}; done`);
      await traffic.flows();
    });
    await check('no record is lost or duplicated', () => traffic.assertExactCount());
    await check('a second upgrade succeeds, and an uninstallation deletes all Services', async () => {
      await release.upgrade({ updateStrategy: { type: 'OnDelete' } }, '');
      await release.shell('helm uninstall pyralog');
      assert.equal(await release.shell('kubectl get services -o name'), '');
    });
  },
};
