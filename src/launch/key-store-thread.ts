/** The program of the thread that decrypts one key store or trust store. */
import { parentPort, workerData } from 'node:worker_threads';
import { decodeStore, type EncodedStore } from '../security/tls/stores';

const encoded = workerData as EncodedStore;
// A Buffer arrives as a plain Uint8Array.
parentPort!.postMessage(decodeStore({ ...encoded, store: Buffer.from(encoded.store) }));
