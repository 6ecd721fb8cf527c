/** Tells a node that keeps rejecting the links of this one from a node that is starting, stopping or down. */

/** A node that starts may not know all users yet, so the settings change only after this many attempts. */
const ATTEMPTS_PER_SETTINGS = 3;
/** Enough to try two sets of settings, which takes about two seconds. */
const ATTEMPTS_UNTIL_FAULT = 2 * ATTEMPTS_PER_SETTINGS + 1;
export const REASON_LENGTH_MAX = 400;

/** The codes of a failed login, of Node's TLS errors, and of OpenSSL's certificate verification. */
const REJECTION_CODE = /^(?:SASL$|EPROTO$|ERR_(?:SSL|TLS)_|UNABLE_TO_|INVALID_(?:CA|PURPOSE)$)|CERT/;

/** Whether a login or a TLS handshake has failed, which proves that a process is at the address. */
const isRejection = (error: Error | null): boolean =>
  REJECTION_CODE.test((error as { code?: string } | null)?.code ?? '');

/** OpenSSL's messages contain addresses and source positions, and its `reason` does not. */
export const reasonOf = (error: Error & { readonly reason?: string }): string =>
  error.reason ?? error.message;

export interface DialFault {
  readonly reason: string;
  /** False if the connection is merely closed, as a proxy also does for a node that is down. */
  readonly isCertain: boolean;
}

const CLOSED: DialFault = {
  reason:
    'the connection is closed without a response. Check the protocol of the listener, and the ClusterAction permission',
  isCertain: false,
};

export class DialRejections {
  #count = 0;
  #last = CLOSED;

  get fault(): DialFault | null {
    return this.#count >= ATTEMPTS_UNTIL_FAULT ? this.#last : null;
  }

  /** An attempt has ended, although something listens. Returns whether the next should use other settings. */
  add(error: Error | null): boolean {
    // The reason for the first settings is the one that helps the operator.
    if (this.#count % (2 * ATTEMPTS_PER_SETTINGS) < ATTEMPTS_PER_SETTINGS)
      this.#last = isRejection(error)
        ? { reason: reasonOf(error!).slice(0, REASON_LENGTH_MAX), isCertain: true }
        : CLOSED;
    return ++this.#count % ATTEMPTS_PER_SETTINGS === 0;
  }

  clear(): void {
    this.#count = 0;
  }
}
