/**
 * Stands in for the kubelet: runs each pod of a namespace as a process, with the command, environment and volumes of its
 * spec, and reports the result of its readiness probe. Without containers, each pod gets its own loopback address,
 * pod DNS names are replaced by those addresses, and mount paths by local directories.
 */
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { BrokerProcess } from '../../tests/support/broker-process';
import { waitUntil } from '../../tests/support/wait';
import { runOk } from '../process';
import type { ControlPlane } from './control-plane';

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: {
    readonly fieldRef?: { readonly fieldPath: string };
    readonly resourceFieldRef?: { readonly resource: string };
    readonly configMapKeyRef?: { readonly name: string; readonly key: string };
    readonly secretKeyRef?: { readonly name: string; readonly key: string };
  };
}

interface Container {
  readonly resources: Readonly<Record<string, Readonly<Record<string, string>>>>;
  readonly command: readonly string[];
  readonly args?: readonly string[];
  readonly env: readonly Variable[];
  readonly ports: readonly { readonly name: string; readonly containerPort: number }[];
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
  readonly readinessProbe: { readonly httpGet: { readonly path: string; readonly port: string } };
}

interface Volume {
  readonly name: string;
  readonly persistentVolumeClaim?: { readonly claimName: string };
  readonly configMap?: { readonly name: string };
  readonly secret?: { readonly secretName: string };
}

interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly labels: Readonly<Record<string, string>>;
  };
  readonly spec: {
    readonly subdomain: string;
    readonly containers: readonly [Container];
    readonly volumes: readonly Volume[];
  };
}

interface RunningPod {
  readonly pod: Pod;
  readonly process: BrokerProcess;
  readonly variables: Readonly<Record<string, string>>;
  /** Replaces the pod's DNS names and mount paths. */
  localize(word: string): string;
  isReady: boolean;
}

/** Where docker/Dockerfile puts the executable. */
const EXECUTABLE = '/usr/local/bin/pyralog';
/** The chart of 0.3 bypasses the image's entrypoint. */
const runsPyralog = (argv: readonly string[]): boolean =>
  argv[argv[0] === '/entrypoint.sh' ? 1 : 0] === EXECUTABLE;
const INTERVAL_MS = 200;

/** Connections come from 127.0.0.1, which no pod has. So a pod can be dialled only by its name. */
export const podAddress = (podName: string): string => `127.0.0.${2 + Number(/\d+$/.exec(podName)![0])}`;

export class PodRunner {
  /** `start NAME`, `ready NAME` and `stop NAME`, in order. */
  readonly events: string[] = [];
  /** Rejects when a pod cannot be run, or its process exits by itself. */
  readonly done: Promise<void>;
  readonly #plane: ControlPlane;
  readonly #namespace: string;
  readonly #folder: string;
  readonly #running = new Map<string, RunningPod>();
  /** Pods whose volumes are emptied before their next start. */
  readonly #wiped = new Set<string>();
  #isStopped = false;

  constructor(plane: ControlPlane, namespace: string, folder: string) {
    this.#plane = plane;
    this.#namespace = namespace;
    this.#folder = folder;
    this.done = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.done.catch(() => {});
    await Promise.all([...this.#running.values()].map(({ process }) => process.kill()));
  }

  get(name: string): RunningPod | undefined {
    return [...this.#running.values()].find(({ pod }) => pod.metadata.name === name);
  }

  volumeOf(name: string): string {
    return join(this.#folder, this.#namespace, `data-${name}`);
  }

  /** Deletes a pod, and waits until its successor has started. */
  async replace(name: string, { isWiped = false } = {}): Promise<void> {
    const before = this.events.length;
    if (isWiped) this.#wiped.add(name);
    await this.#plane.send('DELETE', `/api/v1/namespaces/${this.#namespace}/pods/${name}`);
    await this.#until(`a new ${name}`, () => this.events.includes(`start ${name}`, before));
  }

  /** Like `kubectl exec`. */
  exec(name: string, line: string): Promise<string> {
    const { localize, variables } = this.get(name)!;
    const [program, ...args] = line.split(' ').map(localize);
    const env = { ...variables, PYRALOG_BOOTSTRAP: localize(variables.PYRALOG_BOOTSTRAP!) };
    return program === 'pyralog'
      ? runOk(process.execPath, ['dist/pyralog.js', ...args], { env })
      : runOk(program!, args, { env });
  }

  untilReady(...names: string[]): Promise<unknown> {
    return this.#until(`${names} to be ready`, () => names.every((name) => this.get(name)?.isReady));
  }

  #until(what: string, isDone: () => boolean): Promise<unknown> {
    return Promise.race([waitUntil(what, isDone), this.done]);
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      const { items } = await this.#get<{ items: readonly Pod[] }>('pods');
      for (const [uid, { pod, process }] of this.#running) {
        if (items.some(({ metadata }) => metadata.uid === uid)) continue;
        this.events.push(`stop ${pod.metadata.name}`);
        await (runsPyralog(pod.spec.containers[0].command) ? process.stop() : process.kill());
        this.#running.delete(uid);
      }
      for (const pod of items)
        await this.#probe(this.#running.get(pod.metadata.uid) ?? (await this.#start(pod)));
      await delay(INTERVAL_MS);
    }
  }

  #get<T>(path: string): Promise<T> {
    return this.#plane.send('GET', `/api/v1/namespaces/${this.#namespace}/${path}`);
  }

  async #start(pod: Pod): Promise<RunningPod> {
    const { name, uid } = pod.metadata;
    if (this.#wiped.delete(name)) rmSync(this.volumeOf(name), { recursive: true });
    const [{ args = [], command, env, volumeMounts }] = pod.spec.containers;
    const variables: Record<string, string> = {};
    const expand = (text: string): string =>
      text.replace(/\$\$|\$\((\w+)\)/g, (all, key) => (all === '$$' ? '$' : (variables[key] ?? all)));
    for (const variable of env)
      variables[variable.name] = variable.valueFrom
        ? await this.#valueOf(pod, variable)
        : expand(variable.value!);
    const service = await this.#get<{ spec: Record<string, unknown> }>(`services/${pod.spec.subdomain}`);
    assert.ok(
      service.spec.clusterIP === 'None' && service.spec.publishNotReadyAddresses,
      'unready pods have no name',
    );
    const dnsName = new RegExp(
      `([\\w-]+)\\.${pod.spec.subdomain}\\.${this.#namespace}\\.svc\\.cluster\\.local`,
      'g',
    );
    const folders: [mountPath: string, folder: string][] = [];
    for (const mount of volumeMounts)
      folders.push([
        mount.mountPath,
        await this.#mount(pod.spec.volumes.find((volume) => volume.name === mount.name)!),
      ]);
    const localize = (word: string): string =>
      folders
        .reduce((text, [mountPath, folder]) => text.replace(mountPath, folder), word)
        .replace(dnsName, (_all, podName) => podAddress(podName));
    const argv = [...command, ...args, '--override=admin.host=POD_IP'].map((word) =>
      localize(expand(word)).replaceAll('://:', '://POD_IP:').replaceAll('POD_IP', podAddress(name)),
    );
    const isBroker = runsPyralog(argv);
    assert.doesNotMatch(argv.join(' '), /\.svc\b/, 'a DNS name belongs to no pod');
    const running = {
      pod,
      process: new BrokerProcess({
        name,
        command: isBroker ? [process.execPath, 'dist/pyralog.js'] : command,
        args: isBroker ? argv.slice(argv.indexOf(EXECUTABLE) + 1) : args,
        env: variables,
      }),
      variables,
      localize,
      isReady: false,
    };
    this.#running.set(uid, running);
    this.events.push(`start ${name}`);
    return running;
  }

  async #valueOf({ metadata, spec }: Pod, { valueFrom }: Variable): Promise<string> {
    const { configMapKeyRef, fieldRef, resourceFieldRef, secretKeyRef } = valueFrom!;
    if (resourceFieldRef !== undefined) {
      const [kind, name] = resourceFieldRef.resource.split('.');
      const [, number, unit] = /^(\d+)([MG])i$/.exec(spec.containers[0]!.resources[kind!]![name!]!)!;
      return String(Number(number) * 2 ** (unit === 'M' ? 20 : 30));
    }
    if (configMapKeyRef !== undefined) {
      const { data } = await this.#get<{ data: Record<string, string> }>(
        `configmaps/${configMapKeyRef.name}`,
      );
      return data[configMapKeyRef.key]!;
    }
    if (secretKeyRef !== undefined) {
      const { data } = await this.#get<{ data: Record<string, string> }>(`secrets/${secretKeyRef.name}`);
      return Buffer.from(data[secretKeyRef.key]!, 'base64').toString();
    }
    if (fieldRef!.fieldPath === 'metadata.name') return metadata.name;
    return metadata.labels[/^metadata\.labels\['(.*)'\]$/.exec(fieldRef!.fieldPath)![1]!]!;
  }

  /** Returns the folder of a volume. That of a claim outlives its pod. */
  async #mount({ configMap, persistentVolumeClaim, secret }: Volume): Promise<string> {
    const source = configMap ? `configmaps/${configMap.name}` : secret && `secrets/${secret.secretName}`;
    const folder = join(this.#folder, this.#namespace, source ?? persistentVolumeClaim!.claimName);
    mkdirSync(folder, { recursive: true });
    if (source === undefined) return folder;
    const { data } = await this.#get<{ data: Record<string, string> }>(source);
    for (const [file, text] of Object.entries(data))
      writeFileSync(join(folder, file), text, secret ? 'base64' : 'utf8');
    return folder;
  }

  async #probe(running: RunningPod): Promise<void> {
    const { name } = running.pod.metadata;
    assert.ok(running.process.isRunning, `${name} has exited\n${running.process.describe()}`);
    if (running.isReady) return;
    const [{ ports, readinessProbe }] = running.pod.spec.containers;
    const { path, port } = readinessProbe.httpGet;
    const url = `http://${podAddress(name)}:${ports.find((one) => one.name === port)!.containerPort}${path}`;
    const response = await fetch(url).catch(() => null);
    await response?.text();
    if (response?.ok !== true) return;
    running.isReady = true;
    this.events.push(`ready ${name}`);
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: new Date().toISOString() }];
    await this.#plane.send('PATCH', `/api/v1/namespaces/${this.#namespace}/pods/${name}/status`, {
      status: { phase: 'Running', conditions },
    });
  }
}
