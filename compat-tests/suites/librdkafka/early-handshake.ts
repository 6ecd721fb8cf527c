/**
 * The one change to librdkafka's tests. If the broker answers before the client's first `SSL_connect` has returned, the
 * client reports a failed handshake as a transport error, which test 0097 does not expect. See FINDINGS.md.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const ERROR_CASE = 'case RdKafka::Event::EVENT_ERROR:';

/** Allows the other error code only together with OpenSSL's text for the failure that the subtest expects. */
export const EXCUSE = `
      if (!should_succeed && event.err() == RdKafka::ERR__TRANSPORT) {
        auto says = [&](const char *text) { return event.str().find(text) != std::string::npos; };
        if (expect_client_auth_fail ? says("alert number 42") || says("alert number 40")
                                    : says("certificate verify failed")) {
          Test::Say("Excused transport error: " + event.str() + "\\n");
          break;
        }
      }`;

export function excuseEarlyHandshake(testFolder: string): void {
  const file = join(testFolder, '0097-ssl_verify.cpp');
  const parts = readFileSync(file, 'utf8').split(ERROR_CASE);
  if (parts.length !== 2) throw new Error(`${file} must contain "${ERROR_CASE}" exactly once`);
  writeFileSync(file, parts.join(ERROR_CASE + EXCUSE));
}
