/** What relates the connections of one client to each other. */
import type { RequestContext } from '../../handlers/common/handler';

/** A collection that reaches this size forgets everything, which only gives some consumers their usual waits. */
export const REMEMBERED_MAX = 10_000;
const ID_LENGTH_MAX = 256;

export const clientOf = ({ connection, header }: RequestContext): string =>
  `${connection.remoteAddress} ${header.clientId?.slice(0, ID_LENGTH_MAX)}`;
