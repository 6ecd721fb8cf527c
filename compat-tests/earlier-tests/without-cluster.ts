/**
 * Takes the place of the control plane and the pod runner in a release's suite of the chart, which cannot run today's
 * start scripts and Services. The cases of the templates run in full. The others end once Helm has accepted their values.
 */
import { condaProgram } from '../conda';
import { type Finished, run } from '../process';
import { NEEDS_PODS } from './results';

/** The files of the release that this one replaces. */
export const CLUSTER_FILES = [
  'compat-tests/kubernetes/control-plane.ts',
  'compat-tests/kubernetes/pod-runner.ts',
];

export const installKubernetes = (): Promise<string> => condaProgram('helm', ['kubernetes-helm=4.2']);

function needsPods(): never {
  throw new Error(NEEDS_PODS);
}

export const podAddress = needsPods;

export class PodRunner {
  readonly events: readonly string[] = [];
  readonly done = new Promise<never>(() => {});
  readonly exec = needsPods;

  async stop(): Promise<void> {}
}

export class ControlPlane {
  async start(): Promise<void> {}

  async stop(): Promise<void> {}

  /** The suite creates its namespaces and Secrets outside the cases. */
  async send(method: string): Promise<void> {
    if (method !== 'POST') needsPods();
  }

  async helm(args: readonly string[], input = ''): Promise<Finished> {
    const helm = await installKubernetes();
    if (args[0] !== 'upgrade') return run(helm, args, { input });
    const others = args.slice(1).filter((one) => one !== '--install');
    const rendered = await run(helm, ['template', ...others], { input });
    return rendered.code === 0 ? needsPods() : rendered;
  }
}
