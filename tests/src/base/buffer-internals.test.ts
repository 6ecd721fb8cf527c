import { BufferView, orPublicAccess, privateAccess, works } from '../../../src/base/buffer-internals';

test('this Node has the fast paths', () => {
  expect(BufferView).toBe(privateAccess.BufferView);
});

test.each(Object.keys(privateAccess))('the public methods replace a missing or changed %s', (name) => {
  for (const changed of [undefined, () => '', Uint8Array]) {
    const broken = { ...privateAccess, [name]: changed };
    const access = orPublicAccess(broken);
    expect([works(broken), works(access)]).toEqual([false, true]);
    expect(() => new access.BufferView(new ArrayBuffer(4), 2, 3)).toThrow(/bounds/);
  }
});
