/** The console behind nginx, with the configuration that the manual shows. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { certificatePath } from '../../tests/support/certificates';
import { Fleet } from '../../tests/support/fleet';
import { freePort } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { overrides, PROXY_HOST, startBroker, type Tab, temporaryFolder } from './browser';
import type { Case } from './case';
import { producerOptions } from './shop';

const manual = readFileSync('docs/guides/console-access.md', 'utf8');
const blockOf = (language: string): string => new RegExp(`\`\`\`${language}\\n([^\`]+)`).exec(manual)![1]!;
const SETTINGS = blockOf('properties').replace('10.0.0.9', '127.0.0.1').trim().split('\n');

/** Runs `use` with the URL of the proxy. @param edit  Changes the manual's configuration. */
async function withNginx(
  adminPorts: readonly number[],
  edit: (config: string) => string,
  use: (origin: string) => Promise<void>,
): Promise<void> {
  const [folder, port] = [temporaryFolder(), await freePort()];
  const config = edit(blockOf('nginx'))
    .replace(/(?:\s*server 10\.\S+;)+/, adminPorts.map((each) => `server 127.0.0.1:${each};`).join(''))
    .replace('listen 443', `listen 127.0.0.1:${port}`)
    .replaceAll(/\/etc\/nginx\/\S+\.pem/g, certificatePath('broker'));
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path ${name};`,
  );
  const main = `daemon off; master_process off; pid pid; events {} http { access_log off; ${paths.join('')} ${config} }`;
  writeFileSync(join(folder, 'nginx.conf'), main);
  const nginx = spawn('nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'], { stdio: 'inherit' });
  const exited = once(nginx, 'exit');
  try {
    await waitUntil('nginx', () =>
      once(connect(port, '127.0.0.1').end(), 'connect').then(
        () => true,
        () => false,
      ),
    );
    await use(`${config.includes(' ssl;') ? 'https' : 'http'}://${PROXY_HOST}:${port}`);
  } finally {
    nginx.kill();
    await exited;
  }
}

/** Writes a record, and waits for the live view to show it. */
async function produces(tab: Tab): Promise<void> {
  await tab.visit('topics/t');
  await tab.sees('main', 'No records yet');
  await tab.click('Produce');
  await tab.fill('Value', 'through-the-proxy');
  await tab.click('Send');
  await tab.sees(tab.rows(), 'through-the-proxy');
}

const portOf = (url: string): number => Number(new URL(url).port);

export const proxyCases: readonly Case[] = [
  ...Object.entries({
    "the manual's configuration": (config: string) => config,
    'plain HTTP, and a prefix that nginx strips': (config: string) =>
      config.replace(' ssl;', ';').replace('http://pyralog;', 'http://pyralog/;'),
  }).map(
    ([title, edit]): Case => ({
      name: `nginx: ${title}`,
      isSlow: true,
      programs: ['nginx'],
      async run({ open }) {
        const broker = await startBroker([{ topic: 't' }], overrides(...SETTINGS, 'console.mode=on'));
        await withNginx([portOf(broker.url)], edit, async (origin) => {
          const tab = await open(origin);
          await tab.page.goto(`${origin}/kafka`);
          await tab.sees(tab.rows('Topics'), 't');
          await produces(await open(`${origin}/kafka/`));
        });
      },
    }),
  ),
  {
    name: 'nginx: a user of a TLS listener logs in over HTTPS, and an error page of the proxy is no outcome',
    isSlow: true,
    programs: ['nginx'],
    async run({ open }) {
      const broker = await startBroker(
        [{ topic: 't' }],
        overrides(
          ...SETTINGS,
          'listeners=SASL_SSL://127.0.0.1:0',
          'ssl.keystore.type=PEM',
          `ssl.keystore.location=${certificatePath('broker')}`,
          'sasl.enabled.mechanisms=PLAIN',
          'listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="a";',
        ),
      );
      await withNginx(
        [portOf(broker.url)],
        (config) => config,
        async (origin) => {
          const tab = await open(`${origin}/kafka/`);
          await tab.visit('topics');
          assert.equal(await tab.page.evaluate('location.protocol'), 'https:');
          await tab.fill('User', 'ann');
          await tab.enter('Password', 'a');
          await tab.sees('.about', 'User:ann');
          await produces(tab);
          await tab.sees('.toast', '--tls --sasl ann');
          await tab.visit('topics');
          await tab.click('Create topic');
          await broker.process.kill();
          await tab.enter('Name', 'u');
          await tab.sees(
            'dialog [role=alert]',
            'A proxy responded with HTTP status 502',
            'may have been made',
          );
          await tab.sees('main', 'may be out of date');
        },
      );
    },
  },
  {
    name: 'nginx: a page whose address lacks the final slash says so',
    isSlow: true,
    programs: ['nginx'],
    async run({ open }) {
      const broker = await startBroker([], overrides(...SETTINGS, 'console.mode=on'));
      const edit = (config: string): string =>
        config.replace(
          'location /kafka/ {',
          'location / { return 404; } location /kafka { rewrite ^/kafka/?(.*) /$1 break;',
        );
      await withNginx([portOf(broker.url)], edit, async (origin) => {
        const tab = await open(origin);
        await tab.page.goto(`${origin}/kafka`);
        await tab.sees('body', 'end the address with a slash');
        await tab.page.goto(`${origin}/kafka/`);
        await tab.sees('body', /^(?!.*slash).*No topics yet/);
      });
    },
  },
  {
    name: 'nginx: in turn over three brokers, a search runs once and the live view continues',
    isSlow: true,
    programs: ['nginx'],
    async run({ open }) {
      const settings = Object.fromEntries([...SETTINGS, 'console.mode=on'].map((line) => line.split('=')));
      const fleet = await Fleet.create({
        size: 3,
        folder: temporaryFolder(),
        overrides: settings,
        isDirect: true,
      });
      await fleet.start(fleet.nodeIds);
      await fleet.serving();
      const producer = new Kafka({
        brokers: [fleet.address(fleet.nodeIds[0]!)],
        logLevel: logLevel.NOTHING,
      }).producer(producerOptions);
      await producer.connect();
      await producer.send({ topic: 't', messages: [{ value: 'needle-1' }] });
      const ports = await Promise.all(fleet.nodeIds.map((nodeId) => fleet.adminPort(nodeId)));
      await withNginx(
        ports,
        (config) => config.replace('ip_hash;', ''),
        async (origin) => {
          const tab = await open(`${origin}/kafka/`);
          let searches = 0;
          tab.page.on('request', (request) => {
            if (request.url().endsWith('/search')) searches++;
          });
          await tab.visit('topics/t?q=needle');
          const brokers = new Set<string>();
          await waitUntil(
            'a second broker',
            async () => brokers.add(String(await tab.page.locator('.about').textContent())).size > 1,
          );
          await producer.send({ topic: 't', messages: [{ value: 'needle-2' }] });
          await tab.sees(tab.rows(), 'needle-1', 'needle-2');
          assert.equal(searches, 1);
        },
      );
      await producer.disconnect();
    },
  },
];
