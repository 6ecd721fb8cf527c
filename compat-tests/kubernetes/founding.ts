/** When empty pods may start a cluster, and when they must wait for one. */

import assert from 'node:assert/strict';
import { EARLIER_RELEASE } from './release';
import type { Scenario } from './scenario';

export const founding: Scenario = {
  name: 'founding',
  needsNetwork: false,
  async run(release, check) {
    const uninstall = () => release.shell('helm uninstall pyralog; kubectl delete pvc --all');
    await check('a first installation starts after two corrections', async () => {
      const mistakes = { image: 'INVALID', resources: { requests: { cpu: '1000' } } };
      await assert.rejects(
        release.install({ ...mistakes, voters: 1 }, '--wait --timeout=5s'),
        /INSTALLATION FAILED/,
      );
      await release.upgrade({ resources: { requests: { cpu: '100m' } } }, '');
      await release.shell('until kubectl get pods | grep InvalidImageName; do sleep 2; done');
      await release.step('upgrade');
      await release.untilReady(3);
    });
    await check('a founder that loses its volume founds no second cluster', async () => {
      for (const id of [1, 2]) await release.pyralog(`cluster add ${id} --voter`);
      await release.pyralog('topic create greetings -p 1 -r 3');
      await release.pyralog('produce greetings', 'hello\n');
      await release.shell('kubectl set image pod/pyralog-1 pod/pyralog-2 pyralog=INVALID');
      await release.shell('for n in 1 2; do kubectl exec pyralog-$n -- touch /tmp/stop-now || true; done');
      await release.shell('kubectl wait pod pyralog-1 pyralog-2 --for=condition=Ready=false --timeout=3m');
      await release.wipe(0);
      await release.untilLogged(0, 'waits for its cluster');
    });
    await check(
      'an upgrade forbids founding after the cluster has run, although no pod is ready',
      async () => {
        assert.match(await release.upgrade({}, ''), /Empty pods only join/);
        // kubectl can wait for ever if a pod is recreated just as it begins to watch.
        await release.shell('kubectl delete pod pyralog-1 pyralog-2 --wait=false');
        await release.untilReady(3);
        assert.equal(await release.pyralog('consume greetings -e'), 'hello\n');
        await release.wipe(0, 1, 2);
        await release.untilLogged(0, 'forbids founding');
        assert.match(await release.upgrade({}, ''), /Empty pods only join/);
      },
    );
    await check('empty pods join a cluster of the last release, and its voters stay', async () => {
      await uninstall();
      await release.installEarlier(EARLIER_RELEASE, { replicas: 1, voters: 1 });
      await release.shell('helm upgrade pyralog docker/chart --set image=$IMAGE,replicas=2 --wait');
      await release.shell('kubectl scale statefulset pyralog --replicas=3');
      await release.untilReady(3);
      assert.deepEqual(await release.nodes(), ['0 up voter', '1 up observer', '2 up observer']);
      assert.match(
        await release.pyralog('cluster status'),
        /pyralog-broker-1\..*pyralog-2\.pyralog-headless/s,
      );
      assert.match(await release.upgrade({ replicas: 3 }, ''), /began with one voter/);
    });
  },
};
