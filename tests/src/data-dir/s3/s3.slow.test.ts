import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { openBucket } from '../../../../src/data-dir/s3/s3';

test("an error of the server names the object and the server's reason", async () => {
  // With these and an endpoint, the SDK looks for nothing else.
  Object.assign(process.env, {
    AWS_ACCESS_KEY_ID: 'test',
    AWS_SECRET_ACCESS_KEY: 'test',
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_PROFILE: '',
    AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
  });
  const server = createServer(({ url }, response) => {
    response
      .writeHead(403)
      .end(`<Error><Code>AccessDenied</Code><Message>No ${url!.split('?')[0]}</Message></Error>`);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const bucket = openBucket({ name: 'b', prefix: 'node/', region: 'us-east-1', endpoint });
  try {
    await expect(bucket.get('key')).rejects.toThrow(
      'Cannot read s3://b/node/key: No /b/node/key (AccessDenied)',
    );
  } finally {
    bucket.close();
    server.close();
  }
});
