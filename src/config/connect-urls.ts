/** The URLs in `console.connect.url`. A comma may also be a part of a password or a path. */
export const connectUrlsIn = (setting: string | null): string[] =>
  (setting ?? '')
    .split(/,(?=[\s,]*(?:[a-z]+:\/\/|$))/i)
    .map((url) => url.trim())
    .filter(Boolean);

export const isConnectUrl = (url: string): boolean =>
  /^https?:\/\/(?:[^?#%]|%[0-7][\da-f])+$/i.test(url) && URL.canParse(url);
