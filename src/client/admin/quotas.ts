/** Quotas of users, clients and addresses, and the passwords of users. */
import {
  AlterClientQuotasRequest,
  AlterClientQuotasResponse,
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponse,
  DescribeClientQuotasRequest,
  DescribeClientQuotasResponse,
  DescribeUserScramCredentialsRequest,
  DescribeUserScramCredentialsResponse,
  type InputOf,
} from '../../../protocol';
import type { Cluster } from '../cluster';
import { check, ResponseError } from '../errors';

export type EntityType = 'user' | 'client-id' | 'ip';

export interface QuotaEntity {
  readonly type: EntityType;
  /** null: the default of the type. */
  readonly name: string | null;
}

export interface Quotas {
  readonly entity: readonly QuotaEntity[];
  readonly values: readonly { readonly key: string; readonly value: number }[];
}

const clientKeys: readonly string[] = [
  'producer_byte_rate',
  'consumer_byte_rate',
  'request_percentage',
  'controller_mutation_rate',
];

/** The quotas that an entity of each type can have. */
export const quotaKeys: Readonly<Record<EntityType, readonly string[]>> = {
  user: clientKeys,
  'client-id': clientKeys,
  ip: ['connection_creation_rate'],
};

/**
 * @param filter  A name that is undefined stands for all names and the default.
 * @param strict  Omits entities that also have a type that the filter lacks.
 */
export async function describeQuotas(
  cluster: Cluster,
  filter: readonly { readonly type: EntityType; readonly name: string | null | undefined }[],
  strict = true,
): Promise<readonly Quotas[]> {
  const connection = await cluster.any();
  const response = await connection.send(
    { request: DescribeClientQuotasRequest, response: DescribeClientQuotasResponse },
    {
      components: filter.map(({ name, type }) => ({
        entityType: type,
        matchType: name === undefined ? 2 : name === null ? 1 : 0,
        match: name ?? null,
      })),
      strict,
    },
  );
  check(response.errorCode, 'Quotas', response.errorMessage);
  return (response.entries ?? []).map(({ entity, values }) => ({
    entity: entity.map(({ entityName, entityType }) => ({
      type: entityType as EntityType,
      name: entityName,
    })),
    values,
  }));
}

/** @param changes  null removes the quota. */
export async function alterQuotas(
  cluster: Cluster,
  entity: readonly QuotaEntity[],
  changes: readonly (readonly [key: string, value: number | null])[],
): Promise<void> {
  const connection = await cluster.any();
  const response = await connection.send(
    { request: AlterClientQuotasRequest, response: AlterClientQuotasResponse },
    {
      entries: [
        {
          entity: entity.map(({ name, type }) => ({ entityType: type, entityName: name })),
          ops: changes.map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
        },
      ],
      validateOnly: false,
    },
  );
  for (const { errorCode, errorMessage } of response.entries) check(errorCode, 'Quotas', errorMessage);
}

export interface UserCredentials {
  readonly user: string;
  readonly error: ResponseError | null;
  readonly credentials: readonly { readonly mechanism: number; readonly iterations: number }[];
}

/** @param users  Empty: all that have a password. */
export async function describeCredentials(
  cluster: Cluster,
  users: readonly string[],
): Promise<readonly UserCredentials[]> {
  const connection = await cluster.any();
  const response = await connection.send(
    { request: DescribeUserScramCredentialsRequest, response: DescribeUserScramCredentialsResponse },
    { users: users.length === 0 ? null : users.map((name) => ({ name })) },
  );
  check(response.errorCode, 'Passwords', response.errorMessage);
  return response.results.map(({ credentialInfos, errorCode, errorMessage, user }) => ({
    user,
    error: errorCode === 0 ? null : new ResponseError(errorCode, `User ${user}`, errorMessage),
    credentials: credentialInfos,
  }));
}

export async function alterCredentials(
  cluster: Cluster,
  changes: InputOf<typeof AlterUserScramCredentialsRequest>,
): Promise<void> {
  const connection = await cluster.any();
  const response = await connection.send(
    { request: AlterUserScramCredentialsRequest, response: AlterUserScramCredentialsResponse },
    changes,
  );
  for (const { errorCode, errorMessage, user } of response.results)
    check(errorCode, `User ${user}`, errorMessage);
}
