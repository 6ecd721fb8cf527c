/** Larger volumes, a backup to a bucket, its restore, and the recovery of a lost majority. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { freePorts } from '../../tests/support/ports';
import { minioProgram } from '../s3/minio';
import { type Release, until } from './release';
import type { Scenario } from './scenario';

/** Starts MinIO at the address from which this machine reaches the pods, and writes the manual's `bucket.env`. */
async function startBucket(release: Release): Promise<void> {
  const socket = connect(9092, release.bootstrap.split(':')[0]!);
  await once(socket, 'connect');
  const address = `${socket.localAddress}:${(await freePorts(1))[0]}`;
  socket.destroy();
  const secret = randomBytes(16).toString('hex');
  await release.shell('mkdir -p minio/backups');
  const variables = [
    'MINIO_ROOT_USER=backup',
    `MINIO_ROOT_PASSWORD=${secret}`,
    'MINIO_UPDATE=off',
    'MINIO_BROWSER=off',
  ];
  release.spawn('env', [
    ...variables,
    await minioProgram(),
    'server',
    'minio',
    '--certs-dir=certs',
    `--address=${address}`,
  ]);
  await until('MinIO', async () => (await fetch(`http://${address}/minio/health/ready`)).ok);
  release.write(
    'bucket.env',
    `AWS_ACCESS_KEY_ID=backup\nAWS_SECRET_ACCESS_KEY=${secret}\nAWS_ENDPOINT_URL=http://${address}\nAWS_EC2_METADATA_DISABLED=true\n`,
  );
}

const claim = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'shared' },
  spec: { accessModes: ['ReadWriteMany'], resources: { requests: { storage: '1Gi' } } },
};

export const backup: Scenario = {
  name: 'backup',
  needsNetwork: true,
  prepare: minioProgram,
  async run(release, check) {
    await check('the volume claims grow without a restart', async () => {
      await release.shell('kubectl create -f -', JSON.stringify(claim));
      await release.install({ backupClaim: 'shared' });
      const before = await release.readyPods();
      await release.step('enlarge');
      const sizes = await release.shell(
        "kubectl get statefulset/pyralog pvc/data-pyralog-{0,1,2} -o jsonpath='{..requests.storage}'",
      );
      assert.equal(sizes, '20Gi 20Gi 20Gi 20Gi');
      assert.deepEqual(await release.readyPods(), before);
    });
    await check('a backup goes to a claim', async () => {
      await release.pyralog('topic create greetings -p 1 -r 3');
      await release.pyralog('produce greetings', 'saved\n');
      await release.pyralog('cluster backup /backups/monday');
      await release.shell('kubectl exec pyralog-1 -- pyralog cluster backups verify /backups/monday');
    });
    await check('a backup goes to a bucket, and is restored', async () => {
      await startBucket(release);
      await release.step('backup');
      await release.pyralog('produce greetings', 'not saved\n');
      for (const step of ['begin-maintenance', 'restore', 'end-maintenance']) await release.step(step);
      await release.pyralog('cluster verify');
      assert.equal(await release.pyralog('consume greetings -e'), 'saved\n');
    });
    await check('two lost volumes are recovered in maintenance', async () => {
      await release.wipe(0, 1);
      for (const step of ['begin-maintenance', 'recover', 'end-maintenance']) await release.step(step);
      assert.equal(await release.pyralog('consume greetings -e'), 'saved\n');
    });
  },
};
