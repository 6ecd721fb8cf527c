// The conditions and boundaries of the registry's routes. Apart from requests, the transcripts have these commands:
// `deny ACTION SUBJECT` denies what matches both patterns, `writer off` and `writer on` cut and restore the way to
// the writer, and `record KEY VALUE` appends to the log as another registry would.
import { join } from 'node:path';
import { testRequests } from '../support/transcripts';
import { compact, describeState, MemoryStore, recordOf, TestRegistry } from './support/memory-store';

testRequests(join(__dirname, 'transcripts'), async () => {
  const registry = new TestRegistry();
  const { store } = registry;
  const denials: string[] = [];
  return async ({ body, headers, method, target }) => {
    if (method === 'writer') store.hasWriter = target === 'on';
    else if (method === 'record') store.log.push(recordOf(target, body));
    else if (method === 'deny') {
      const sees = (action: string, subject: string | null) =>
        !new RegExp(`^(${target}) (${body})$`).test(`${action} ${subject}`);
      const may = (action: string, subject: string | null): boolean => {
        if (!sees(action, subject)) denials.push(`logged denial: ${action} ${subject}`);
        return sees(action, subject);
      };
      registry.access = { sees, may };
    } else {
      const { length } = store.log;
      const reply = await registry.send(`${method} ${target}`, body, headers);
      const written = store.log.slice(length).map(
        ({ key, value }) =>
          `${value ? '+' : '-'} ${Object.values(JSON.parse(String(key)))
            .slice(0, -1)
            .join(' ')}`,
      );
      if (written.length > 0)
        expect(describeState(new MemoryStore(compact(store.log)).state)).toEqual(describeState(store.state));
      const unusual = Object.values(reply.headers).filter(
        (value) => value !== 'application/vnd.schemaregistry.v1+json',
      );
      return [
        [reply.status, ...unusual, reply.text].join(' ').trim().replace(/\n+/g, ' '),
        ...written,
        ...denials.splice(0),
      ].join('\n');
    }
    return '';
  };
});
