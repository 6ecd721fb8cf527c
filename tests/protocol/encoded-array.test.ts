import { arrayFieldOf, EncodedArray, encodeResponse, ListGroupsResponse } from '../../protocol';

const field = arrayFieldOf(ListGroupsResponse, 'groups');

// A length takes a second byte from 127 elements on.
test.each([[[]], [[0]], [[1]], [[126, 0, 1]], [[127, 300]]])(
  'pieces of %j elements give the bytes of the whole list in every version',
  (counts: number[]) => {
    const pieces = counts.map((length) =>
      Array.from({ length }, (_, at) => ({
        groupId: `é${length}-${at}`,
        protocolType: 'consumer',
        groupState: 'Empty',
        groupType: 'classic',
      })),
    );
    for (let version = 0; version <= ListGroupsResponse.versions[1]; version++) {
      const bytesOf = (groups: unknown): string =>
        Buffer.concat(
          encodeResponse(ListGroupsResponse, version, 7, { errorCode: 0, groups: groups as [] }),
        ).toString('hex');
      const encoded = new EncodedArray(field, version);
      for (const piece of pieces) encoded.add(piece);
      expect(bytesOf(encoded)).toBe(bytesOf(pieces.flat()));
    }
  },
);
