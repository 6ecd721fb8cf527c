/**
 * Resolves a delayed response with the result of `build`. If that throws, the request fails, and not the timer, commit or
 * other connection whose callback is running.
 */
export function resolveWith<Response>(
  resolve: (response: Response | PromiseLike<Response>) => void,
  build: () => Response,
): void {
  try {
    resolve(build());
  } catch (error) {
    resolve(Promise.reject(error));
  }
}
