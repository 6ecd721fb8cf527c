import { parseProperties } from '../../../src/config/properties';
import { propertyValue } from '../../../src/text/property-value';

test.each(['C:\\users\\new\\table', '\\\\server\\share\\', '/srv/данные/😀', ' a\nb=c', '/srv/my data'])(
  '%j is read back from ASCII',
  (text) => {
    expect(propertyValue(text)).toMatch(/^[ -~]*$/);
    expect([...parseProperties(`key=${propertyValue(text)}\nnext=1`).values()]).toEqual([text, '1']);
  },
);
