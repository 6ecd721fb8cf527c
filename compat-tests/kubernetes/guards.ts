/** Upgrades, restarts and an uninstallation while a pod is down. */
import assert from 'node:assert/strict';
import { type Release, until } from './release';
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
    await check('two pods that are deleted together stop one after the other', async () => {
      await release.step('install');
      await release.pyralog('topic create orders -r 3');
      // The replacements run no broker, so the second pod has to wait for as long as the test looks.
      await release.upgrade({ maintenance: true }, '');
      await release.shell('kubectl delete pod pyralog-1 pyralog-2 --wait=false');
      const log = await until('one of the pods to wait for the other', () =>
        release.shell(
          'for n in 1 2; do kubectl logs pyralog-$n || true; done | grep "cannot stop: .* would take no writes"',
        ),
      );
      await release.pyralog('topic create still-writable -r 2');
      await release.upgrade({ maintenance: false }, '');
      await release.shell(`kubectl delete pod pyralog-${log.includes('Node 1') ? 2 : 1} --ignore-not-found`);
      await release.untilReady(3);
    });
    await check('an upgrade that would stop a second broker is rejected', async () => {
      await breakFirstPod(release);
      const before = await release.readyPods();
      const change = { config: { 'log.retention.hours': 100 } };
      await assert.rejects(release.upgrade(change, ''), /only 2 of 3 pods are ready/);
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
    await check('a pod also waits if the only other broker is not ready', async () => {
      await release.upgrade({ updateStrategy: { type: 'OnDelete' } }, '');
      // Nothing opens this gate, so the new pod serves and stays unready, like one that is catching up.
      const patch = { spec: { template: { spec: { readinessGates: [{ conditionType: 'Never' }] } } } };
      await release.shell(`kubectl patch statefulset pyralog -p '${JSON.stringify(patch)}'
        kubectl delete pod pyralog-1`);
      await release.untilReady(3);
      await breakFirstPod(release);
      await deleteNeededPod(release);
      // This outlasts the DNS entries from before the deletion.
      await assert.rejects(release.shell('kubectl delete pod pyralog-2 --timeout=20s'), /timed out|deadline/);
    });
    await check('a waiting pod does not hold up an uninstallation', async () => {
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
