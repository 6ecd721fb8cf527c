/** `kafka-delegation-tokens`: creates, renews, expires and describes delegation tokens. */

import {
  createToken,
  describeTokens,
  expireToken,
  renewToken,
  type Token,
} from '../../../client/admin/tokens';
import type { Cluster } from '../../../client/cluster';
import { illegal } from '../java/errors';
import { checkedPrincipal } from '../java/principal';
import { dateFormatOf } from '../java/time';
import { exitCodeOf, serverOptions, withAdmin } from '../shell/admin';
import { exclude, flag, type ParsedOptions, require, text, UsageError, whole } from '../shell/options';
import { padded, type Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';

const options = {
  ...serverOptions,
  'command-config': text('file', 'REQUIRED: a properties file with the credentials of the client'),
  create: flag('Create a token'),
  renew: flag('Renew a token'),
  expire: flag('Expire a token'),
  describe: flag('List the tokens that the user may see'),
  'owner-principal': text('type:name', 'The owner of the new token, or of the tokens to list'),
  'renewer-principal': text('type:name', 'Who may renew the new token; may be repeated'),
  'max-life-time-period': whole('ms', "The longest life of the new token; -1 for the broker's default"),
  'renew-time-period': whole('ms', "How long the renewed token is valid; -1 for the broker's default"),
  'expiry-time-period': whole('ms', 'When the token expires; -1 for at once'),
  hmac: text('base64', 'The HMAC of the token to renew or expire'),
} as const;

type Name = keyof typeof options;
type TokensArgs = ParsedOptions<Name>;

interface Action {
  readonly required: readonly Name[];
  readonly optional: readonly Name[];
  readonly run: (cluster: Cluster, given: TokensArgs, terminal: Terminal) => Promise<void>;
}

const actions: Readonly<Record<'create' | 'renew' | 'expire' | 'describe', Action>> = {
  create: {
    required: ['max-life-time-period'],
    optional: ['owner-principal', 'renewer-principal'],
    run: create,
  },
  renew: { required: ['hmac', 'renew-time-period'], optional: [], run: changeExpiry },
  expire: { required: ['hmac', 'expiry-time-period'], optional: [], run: changeExpiry },
  describe: { required: [], optional: ['owner-principal'], run: describe },
};

export const delegationTokensTool: Tool = {
  about: 'This tool helps to create, renew, expire, or describe delegation tokens.',
  options,
  run: (options: TokensArgs, terminal) => {
    const [name, second] = (Object.keys(actions) as (keyof typeof actions)[]).filter((one) =>
      options.has(one),
    );
    if (name === undefined || second !== undefined)
      throw new UsageError(
        'Command must include exactly one action: --create, --renew, --expire or --describe',
      );
    const { optional, required, run } = actions[name];
    require(options, 'bootstrap-server', 'command-config', ...required);
    const all = Object.values(actions).flatMap((action) => [...action.required, ...action.optional]);
    exclude(options, name, ...all.filter((one) => !required.includes(one) && !optional.includes(one)));
    return exitCodeOf(terminal, () =>
      withAdmin(options, terminal, `${name}DelegationToken`, (cluster) => run(cluster, options, terminal)),
    );
  },
};

const dateText = dateFormatOf("yyyy-MM-dd'T'HH:mm");

function tokenTable(tokens: readonly Token[]): string {
  const row = (cells: readonly string[]): string => `\n${padded(cells, [15, 30, 15, 15, 25, 15, 15, 15])}\n`;
  const principalOf = (one: Token['renewers'][number]): string => `${one.principalType}:${one.principalName}`;
  const rows = tokens.map((token) => [
    token.tokenId,
    token.hmac.toString('base64'),
    principalOf(token),
    `${token.tokenRequesterPrincipalType}:${token.tokenRequesterPrincipalName}`,
    `[${token.renewers.map(principalOf).join(', ')}]`,
    ...[token.issueTimestamp, token.expiryTimestamp, token.maxTimestamp].map(dateText),
  ]);
  const headers = ['TOKENID', 'HMAC', 'OWNER', 'REQUESTER', 'RENEWERS', 'ISSUEDATE', 'EXPIRYDATE', 'MAXDATE'];
  return [headers, ...rows].map(row).join('');
}

async function create(cluster: Cluster, options: TokensArgs, terminal: Terminal): Promise<void> {
  const renewers = options.texts('renewer-principal').map(checkedPrincipal);
  const owner = options.text('owner-principal');
  const lifetimeMs = options.whole('max-life-time-period', 64)!;
  await terminal.print(
    `Calling create token operation with renewers :[${renewers.join(', ')}] , max-life-time-period :${lifetimeMs}\n`,
  );
  const token = await createToken(
    cluster,
    owner === null ? null : checkedPrincipal(owner),
    renewers,
    lifetimeMs,
  );
  await terminal.print(`Created delegation token with tokenId : ${token.tokenId}\n${tokenTable([token])}`);
}

async function changeExpiry(cluster: Cluster, options: TokensArgs, terminal: Terminal): Promise<void> {
  const verb = options.has('renew') ? 'renew' : 'expire';
  const hmac = options.text('hmac')!;
  const periodMs = options.whole(verb === 'renew' ? 'renew-time-period' : 'expiry-time-period', 64)!;
  await terminal.print(
    `Calling ${verb} token operation with hmac :${hmac} , ${verb}-time-period :${periodMs}\n`,
  );
  const [wrong] = /[^A-Za-z0-9+/=]/.exec(hmac) ?? [];
  if (wrong !== undefined) throw illegal(`Illegal base64 character ${wrong.charCodeAt(0).toString(16)}`);
  const expiryMs = await (verb === 'renew' ? renewToken : expireToken)(
    cluster,
    Buffer.from(hmac, 'base64'),
    periodMs,
  );
  await terminal.print(`Completed ${verb} operation. New expiry date : ${dateText(expiryMs)}\n`);
}

async function describe(cluster: Cluster, options: TokensArgs, terminal: Terminal): Promise<void> {
  const owners = options.texts('owner-principal').map(checkedPrincipal);
  const whose = owners.length === 0 ? 'current user.' : `owners: [${owners.join(', ')}]`;
  await terminal.print(`Calling describe token operation for ${whose}\n`);
  const tokens = await describeTokens(cluster, owners);
  await terminal.print(`Total number of tokens : ${tokens.length}${tokenTable(tokens)}`);
}
