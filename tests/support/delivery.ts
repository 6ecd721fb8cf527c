import type { ApiRequest } from '../../src/http/api';

/** For a request without a connection, whose response always arrives. */
export const deliveredAtOnce: ApiRequest['watchDelivery'] = (listener) => listener('arrived');
