import { entityKey, entityOf, type QuotaEntity } from '../../../src/quotas/entity';
import { Limits } from '../../../src/quotas/limits';

const quota = (entity: QuotaEntity, perSecond: number) => ({ entity, values: new Map([['x', perSecond]]) });

// Each later quota is lower: a client that got the lowest of all would fail here.
const byPrecedence: readonly QuotaEntity[] = [
  { user: 'ann', 'client-id': 'app' },
  { user: 'ann', 'client-id': null },
  { user: 'ann' },
  { user: null, 'client-id': 'app' },
  { user: null, 'client-id': null },
  { user: null },
  { 'client-id': 'app' },
  { 'client-id': null },
];
const quotas = byPrecedence.map((entity, at) => quota(entity, 8 - at));
const ann = { user: 'ann', clientId: 'app' };

test('of the eight levels, the first with a quota counts, and is shared by all that it names', () => {
  const found = quotas.map((_, at) => new Limits(quotas.slice(at), 'x').find(ann));
  expect(found).toEqual([
    { perSecond: 8, user: 'ann', clientId: 'app' },
    { perSecond: 7, user: 'ann', clientId: 'app' },
    { perSecond: 6, user: 'ann', clientId: '' },
    { perSecond: 5, user: 'ann', clientId: 'app' },
    { perSecond: 4, user: 'ann', clientId: 'app' },
    { perSecond: 3, user: 'ann', clientId: '' },
    { perSecond: 2, user: '', clientId: 'app' },
    { perSecond: 1, user: '', clientId: 'app' },
  ]);
});

test('others have the defaults, and a client without an id the quotas of users', () => {
  const limits = new Limits(quotas, 'x');
  expect(limits.find({ user: 'bob', clientId: 'app' })?.perSecond).toBe(5);
  expect(limits.find({ user: 'bob', clientId: 'web' })?.perSecond).toBe(4);
  expect(limits.find({ user: 'ann', clientId: '' })?.perSecond).toBe(6);
  expect(new Limits(quotas.slice(6), 'x').find({ user: 'ann', clientId: '' })).toBe(null);
  expect(new Limits(quotas, 'y').isEmpty).toBe(true);
});

test('entities are the same only if all their names are', () => {
  const entities: readonly QuotaEntity[] = [
    {},
    { user: '' },
    { user: 'default' },
    { ip: null },
    { user: 'a;user 1 b' },
    { user: 'a' },
    { user: 'a', 'client-id': 'user 1 b' },
    ...byPrecedence,
  ];
  expect(new Set(entities.map(entityKey)).size).toBe(entities.length);
  expect(entityOf([{ entityType: 'planet', entityName: 'x' }])).toBe('planet');
});
