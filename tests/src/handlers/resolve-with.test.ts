import { resolveWith } from '../../../src/handlers/resolve-with';

test('an exception while a delayed response is built rejects the response, and does not reach the caller', async () => {
  let finish = (): void => {};
  const response = new Promise<unknown>((resolve) => {
    finish = () => resolveWith(resolve, () => JSON.parse('{'));
  });
  expect(finish).not.toThrow();
  await expect(response).rejects.toThrow(/JSON/);
});
