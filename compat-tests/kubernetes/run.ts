/**
 * `npm run compat -- kubernetes`: installs the Helm chart into a real API server on loopback, and runs its pods as
 * processes. Needs Linux, and `micromamba` to fetch Helm, Kubernetes and etcd from conda-forge.
 */
import { runSuites } from '../runner';
import { kubernetesSuite } from './suite';

runSuites([kubernetesSuite], []);
