/** The user's choice of how keys and values are read, which is part of the URL. */
import type { Decoding, Decodings } from '../../server/common-api';
import { linkHere, parameter, replace } from '../core/router';
import { Select } from '../ui/controls';

const DECODINGS: readonly Decoding[] = ['auto', 'text', 'hex', 'integer', 'float'];
const SIDES = { keyAs: 'Key', valueAs: 'Value' } as const;

const chosen = (name: string): Decoding => DECODINGS.find((each) => each === parameter(name)) ?? 'auto';

/** For a request, or the parameters of a link. */
export const decodings = (): Decodings & Record<string, string> =>
  Object.fromEntries(
    Object.keys(SIDES).flatMap((name) => (chosen(name) === 'auto' ? [] : [[name, chosen(name)]])),
  );

export function DecodingChoice() {
  return (
    <>
      {Object.entries(SIDES).map(([name, side]) => (
        <Select
          key={name}
          label={`Decode each ${side.toLowerCase()} as`}
          value={chosen(name)}
          options={DECODINGS.map((each) => [each, `${side}: ${each}`])}
          onChange={(each) => replace(linkHere({ [name]: each === 'auto' ? null : each }))}
        />
      ))}
    </>
  );
}
