import { useLayoutEffect } from 'preact/hooks';
import { dateTime } from '../core/format';
import { withTimeZones } from '../core/local-time';
import { linkHere, parameter, replace } from '../core/router';

function zoned(name: string, text: string): string {
  try {
    return withTimeZones({ [name]: text }, dateTime(Date.now()).slice(0, 10))[name]!;
  } catch {
    // The request fails with the same error, which the view then shows.
    return text;
  }
}

/** The search or the position in the URL. Its local times get their date and zone there, so that the URL can be shared. */
export function useFilterParameter(name: 'q' | 'at'): string {
  const typed = parameter(name);
  const text = zoned(name, typed);
  useLayoutEffect(() => {
    if (text !== typed) replace(linkHere({ [name]: text }));
  }, [text, typed]);
  return text;
}
