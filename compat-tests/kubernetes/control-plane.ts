/** etcd, an API server and the StatefulSet controller of Kubernetes, on loopback and in a temporary folder. */
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { BrokerProcess } from '../../tests/support/broker-process';
import { freePorts } from '../../tests/support/ports';
import { type Finished, run, runOk } from '../process';
import { cacheFolder } from '../suite';

const PACKAGES = ['kubernetes-helm=4.2', 'kubernetes-server=1.34', 'etcd=3.4'];
const START_TIMEOUT_MS = 180_000;

const prefix = (): string => join(cacheFolder('kubernetes'), PACKAGES.join('_').replaceAll('=', '-'));
const program = (name: string): string => join(prefix(), 'bin', name);

export async function installKubernetes(): Promise<void> {
  if (['helm', 'kube-apiserver', 'etcd'].every((name) => existsSync(program(name)))) return;
  await runOk('micromamba', ['create', '-y', '-q', '-p', prefix(), '-c', 'conda-forge', ...PACKAGES], {
    timeoutMs: 900_000,
  });
}

export class ControlPlane {
  readonly #folder: string;
  readonly #token = randomUUID();
  readonly #processes: BrokerProcess[] = [];
  #url = '';

  constructor(folder: string) {
    this.#folder = folder;
  }

  async start(): Promise<void> {
    const [etcd, etcdPeer, port] = await freePorts(3);
    const etcdUrl = `http://127.0.0.1:${etcd}`;
    const peerUrl = `http://127.0.0.1:${etcdPeer}`;
    this.#url = `https://127.0.0.1:${port}`;
    this.#writeCredentials();
    await this.#spawn('etcd', {
      'data-dir': this.#path('etcd'),
      'listen-client-urls': etcdUrl,
      'advertise-client-urls': etcdUrl,
      'listen-peer-urls': peerUrl,
      'initial-advertise-peer-urls': peerUrl,
      'initial-cluster': `default=${peerUrl}`,
    }).listening(etcd!);
    const server = this.#spawn('kube-apiserver', {
      'etcd-servers': etcdUrl,
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      // The reconciler rejects a loopback address.
      'endpoint-reconciler-type': 'none',
      'secure-port': String(port),
      'cert-dir': this.#folder,
      'token-auth-file': this.#path('tokens.csv'),
      'authorization-mode': 'RBAC',
      'service-cluster-ip-range': '10.0.0.0/24',
      'service-account-issuer': this.#url,
      'service-account-key-file': this.#path('accounts.key'),
      'service-account-signing-key-file': this.#path('accounts.key'),
      // No controller creates the default service account.
      'disable-admission-plugins': 'ServiceAccount',
    });
    await server.listening(port!);
    await server.waitUntil('the API server to be ready', () =>
      this.send('GET', '/readyz').then(
        () => true,
        () => false,
      ),
    );
    this.#spawn('kube-controller-manager', {
      kubeconfig: this.#path('kubeconfig'),
      controllers: 'statefulset',
      'leader-elect': 'false',
      'secure-port': '0',
    });
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((one) => one.kill()));
  }

  helm(args: readonly string[], input = ''): Promise<Finished> {
    const home = this.#path('helm');
    const env = { HELM_CACHE_HOME: home, HELM_CONFIG_HOME: home, HELM_DATA_HOME: home };
    return run(program('helm'), ['--kubeconfig', this.#path('kubeconfig'), ...args], {
      env,
      input,
      timeoutMs: 400_000,
    });
  }

  /** Resolves with the parsed body, if it is JSON. Rejects unless the status is 2xx. */
  send<T>(method: 'GET' | 'POST' | 'PATCH' | 'DELETE', path: string, body?: unknown): Promise<T> {
    const headers = {
      authorization: `Bearer ${this.#token}`,
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    };
    return new Promise((resolve, reject) => {
      const ca = readFileSync(this.#path('apiserver.crt'));
      request(`${this.#url}${path}`, { method, headers, ca }, async (response) => {
        const text = Buffer.concat(await response.toArray().catch(() => [])).toString();
        if (response.statusCode! >= 300)
          reject(new Error(`${method} ${path}: ${response.statusCode} ${text}`));
        else resolve(text.startsWith('{') ? JSON.parse(text) : text);
      })
        .on('error', reject)
        .end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  #path(name: string): string {
    return join(this.#folder, name);
  }

  #writeCredentials(): void {
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    writeFileSync(this.#path('accounts.key'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
    writeFileSync(this.#path('tokens.csv'), `${this.#token},admin,admin,system:masters\n`);
    const cluster = { server: this.#url, 'certificate-authority': this.#path('apiserver.crt') };
    const kubeconfig = {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'admin', user: { token: this.#token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
      'current-context': 'test',
    };
    writeFileSync(this.#path('kubeconfig'), JSON.stringify(kubeconfig), { mode: 0o600 });
  }

  #spawn(name: string, flags: Readonly<Record<string, string>>): BrokerProcess {
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    const spawned = new BrokerProcess({ name, command: [program(name)], args, timeoutMs: START_TIMEOUT_MS });
    this.#processes.push(spawned);
    return spawned;
  }
}
