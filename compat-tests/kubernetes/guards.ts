/** Upgrades, restarts and an uninstallation while a pod is down. */
import assert from 'node:assert/strict';
import type { Release } from './release';
import type { Scenario } from './scenario';

/** An invalid image name stands in for a node or a volume that is unavailable. */
async function breakFirstPod(release: Release): Promise<void> {
  await release.shell('kubectl set image pod/pyralog-0 pyralog=INVALID');
  await release.untilReady(2);
}

async function deleteNeededPod(release: Release): Promise<void> {
  await release.shell('kubectl delete pod pyralog-2 --wait=false');
  await release.untilLogged(2, 'Node 2 cannot stop');
}

/** The timeout is far below the wait that a pod may take by default. */
const untilReplaced = (release: Release, action = ''): Promise<string> =>
  release.shell(`kubectl delete pod pyralog-2 --timeout=150s & ${action}\nwait $!`);

export const guards: Scenario = {
  name: 'guards',
  needsNetwork: false,
  async run(release, check) {
    await check('an upgrade that would stop a second broker is rejected', async () => {
      await release.step('install');
      await release.pyralog('topic create orders -r 3');
      await breakFirstPod(release);
      const before = await release.readyPods();
      const change = { config: { 'log.retention.hours': 100 } };
      await assert.rejects(release.upgrade(change, ''), /pyralog-0 is not ready/);
      await release.step('forbid-founding');
      assert.deepEqual(await release.readyPods(), before);
    });
    await check('a restart keeps the broker that the majority needs', async () => {
      await release.shell('kubectl rollout restart statefulset/pyralog');
      await release.untilLogged(2, 'Node 2 cannot stop');
      await release.shell('kubectl exec -i pyralog-2 -- pyralog produce orders', 'written\n');
    });
    await check('the operator can end the wait', async () => {
      await release.upgrade({ updateStrategy: { type: 'OnDelete' }, restarts: { maxWaitSeconds: 20 } }, '');
      await untilReplaced(release, 'kubectl exec pyralog-2 -- touch /tmp/stop-now');
      await release.untilReady(2);
    });
    await check('the wait is bounded', async () => {
      await deleteNeededPod(release);
      await release.upgrade({ restarts: { maxWaitSeconds: 300 } }, '');
      await untilReplaced(release);
      await release.untilReady(2);
    });
    await check('the failing pod gets new values first', async () => {
      await release.step('repair');
      assert.equal(await release.pyralog('consume orders -e'), 'written\n');
    });
    await check('restarts.force overrides both guards', async () => {
      await breakFirstPod(release);
      await release.upgrade({ podLabels: { forced: 'yes' }, restarts: { force: true } }, '');
      await release.shell('kubectl rollout status statefulset/pyralog --timeout=280s');
      await release.upgrade({ restarts: { force: false } });
    });
    await check('a waiting pod does not hold up an uninstallation', async () => {
      await breakFirstPod(release);
      await deleteNeededPod(release);
      await release.shell(
        'helm uninstall pyralog; kubectl wait pod pyralog-1 pyralog-2 --for=delete --timeout=150s',
      );
    });
    await check('nor does a broker that has only just started', async () => {
      // Every shell in the pod reads BASH_ENV, and that of process 1 then pauses before it runs the broker.
      release.write('start', '[ $$ != 1 ] || { echo loading; sleep 20; }');
      await release.shell('kubectl create secret generic slow --from-file=start; kubectl delete pvc --all');
      const extraEnvVars = [{ name: 'BASH_ENV', value: '/etc/pyralog/secrets/slow/start' }];
      await release.install({ replicas: 1, secretMounts: ['slow'], extraEnvVars }, '');
      await release.untilLogged(0, 'loading');
      await release.shell('helm uninstall pyralog; kubectl wait pod pyralog-0 --for=delete --timeout=150s');
    });
  },
};
