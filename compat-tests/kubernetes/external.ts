/** Clients outside the cluster, and what pods learn from Kubernetes. */
import assert from 'node:assert/strict';
import { manualStep, type Release, until } from './release';
import type { Scenario } from './scenario';

/** Writes to every broker and reads from it, at exactly these advertised addresses. */
async function roundTrip(release: Release, topic: string, addresses: readonly string[]): Promise<void> {
  await release.pyralog(`topic create ${topic} -p 3 -r 1`);
  const kcat = `kcat -X broker.address.family=v4 -b ${addresses[0]} -t ${topic}`;
  const metadata = await until('the external listener', () => release.shell(`${kcat} -L`));
  assert.deepEqual(metadata.match(/(?<=broker \d at )\S+/g)?.toSorted(), addresses.toSorted());
  const read = await release.shell(
    `for n in 0 1 2; do echo $n | ${kcat} -P -p $n; done; ${kcat} -C -e -q | sort`,
  );
  assert.equal(read, '0\n1\n2\n');
}

/** Without a cloud, each Service gets its cluster address as that of its load balancer. */
async function assignBalancer(release: Release, ordinal: number): Promise<string> {
  const service = `service pyralog-${ordinal}-external`;
  const ip = await release.shell(`kubectl get ${service} -o jsonpath={.spec.clusterIP}`);
  const patch = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip }] } } });
  await release.shell(`kubectl patch ${service} --subresource=status -p '${patch}'`);
  return `${ip}:9094`;
}

/** The upgrade changes the pods too. */
async function assertRejected(release: Release, values: object, reason: RegExp): Promise<void> {
  const generation = () =>
    release.shell('kubectl get statefulset pyralog -o jsonpath={.metadata.generation}');
  const before = await generation();
  await assert.rejects(release.upgrade({ ...values, podAnnotations: { changed: 'yes' } }, ''), reason);
  assert.equal(await generation(), before);
}

export const external: Scenario = {
  name: 'external',
  needsNetwork: true,
  async run(release, check) {
    await check('brokers wait for their load balancers, and advertise them', async () => {
      const values = {
        listeners: { external: { protocol: 'PLAINTEXT' } },
        external: { enabled: true, type: 'LoadBalancer', loadBalancerSourceRanges: ['10.0.0.0/8'] },
        rackAwareness: { enabled: true },
        networkPolicy: { enabled: true },
        ports: { registry: 8081 },
      };
      await release.install(values, '');
      await until('pod 0 to wait', () =>
        release.shell('kubectl logs pyralog-0 -c discover | grep "Waiting for the address"'),
      );
      const addresses = await Promise.all([0, 1, 2].map((ordinal) => assignBalancer(release, ordinal)));
      await release.untilReady(3);
      await roundTrip(release, 'balanced', addresses);
    });
    await check('a rejected change of a load balancer or a policy leaves the pods alone', async () => {
      await assertRejected(release, { external: { loadBalancerSourceRanges: ['all'] } }, /CIDR/);
      await assertRejected(release, { external: { annotations: { 'a b': 'c' } } }, /annotations: Invalid/);
      await assertRejected(release, { networkPolicy: { from: [{ ipBlock: { cidr: 'all' } }] } }, /CIDR/);
      await assertRejected(
        release,
        { serviceAccount: { annotations: { 'a b': 'c' } } },
        /annotations: Invalid/,
      );
    });
    await check("the rack is the zone of the pod's node", async () => {
      const node = await release.shell('kubectl get pod pyralog-0 -o jsonpath={.spec.nodeName}');
      const { metadata } = JSON.parse(await release.shell(`kubectl get node ${node} -o json`));
      const { nodes } = JSON.parse(await release.pyralog('cluster status --json'));
      assert.equal(nodes[0].rack, metadata.labels['topology.kubernetes.io/zone']);
    });
    await check('the registry accepts the name of its Service from a sidecar', () =>
      release.shell(
        `kubectl exec pyralog-0 -- curl -fsS -H 'Host: pyralog.${release.namespace}:8081' http://127.0.0.1:8081/subjects`,
      ),
    );
    await check('clients connect through node ports', async () => {
      await release.upgrade({
        external: { type: 'NodePort', loadBalancerSourceRanges: [] },
        rackAwareness: { enabled: false },
      });
      const hosts = await release.shell("kubectl get pods -o jsonpath='{.items[*].status.hostIP}'");
      await roundTrip(
        release,
        'nodes',
        hosts.split(' ').map((host, ordinal) => `${host}:${31_090 + ordinal}`),
      );
    });
    await check('a rejected change of a node port leaves the pods alone', async () => {
      await assertRejected(release, { external: { advertisedPorts: [31_090, 31_091, 3] } }, /valid range/);
      await release.shell('kubectl create service nodeport other --tcp=80 --node-port=31099');
      await assertRejected(release, { external: { advertisedPorts: [31_090, 31_091, 31_099] } }, /allocated/);
    });
    await check('clients connect through forwarded ports', async () => {
      await release.step('localhost');
      release.spawn('bash', ['-c', `${manualStep('port-forward')}wait`]);
      await roundTrip(release, 'forwarded', ['localhost:9094', 'localhost:9095', 'localhost:9096']);
    });
  },
};
