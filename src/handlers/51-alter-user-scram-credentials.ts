import type {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponse,
  InputOf,
} from '../../protocol';
import { delayed } from './delayed';
import type { Handler } from './handler';

type Response = InputOf<typeof AlterUserScramCredentialsResponse>;

/**
 * AlterUserScramCredentials: v0.
 *
 * Behaviour: sets and deletes SCRAM credentials; the client sends passwords salted and hashed. Each user
 * succeeds or fails independently, and a user that appears twice is DUPLICATE_RESOURCE. Iterations are from
 * 4096 to 16384.
 */
export const alterUserScramCredentials: Handler<AlterUserScramCredentialsRequest, Response> = {
  apiKey: 51,
  handle({ deletions, upsertions }, { broker }) {
    const request = {
      deletions: deletions.map(({ mechanism, name: user }) => ({ user, mechanism })),
      settings: upsertions.map(({ iterations, mechanism, name: user, salt, saltedPassword }) => ({
        user,
        mechanism,
        iterations,
        salt: salt.toString('base64'),
        saltedPassword: saltedPassword.toString('base64'),
      })),
    };
    return {
      response: delayed((respond) => {
        broker.metadata.alterCredentials(
          request,
          respond((results) => ({ results })),
        );
      }),
    };
  },
  errorResponse: ({ deletions, upsertions }, errorCode) => ({
    results: [...new Set([...deletions, ...upsertions].map(({ name }) => name))].map((user) => ({
      user,
      errorCode,
      errorMessage: null,
    })),
  }),
};
