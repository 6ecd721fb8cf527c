import {
  readInt32LittleEndian,
  readUint32LittleEndian,
  writeInt32LittleEndian,
  writeUint32LittleEndian,
} from '../../../storage/format/int32';

const VALUES = [
  0,
  1,
  -1,
  0x1234_5678,
  2 ** 31 - 1,
  2 ** 31,
  -(2 ** 31),
  -(2 ** 31) - 1,
  2 ** 32 - 1,
  2 ** 32,
  1.5,
];
const POSITIONS = [-1, 0, 2, 3, Number.NaN];

/** The result and the bytes, or the error code. */
function outcome(use: (bytes: Buffer) => unknown): unknown {
  const bytes = Buffer.from('8192a3b4c5d6', 'hex');
  try {
    return [use(bytes), bytes.toString('hex')];
  } catch (error) {
    return (error as { code: string }).code;
  }
}

test("writes have the bytes and the errors of Buffer's methods", () => {
  for (const value of VALUES) {
    for (const at of POSITIONS) {
      expect(outcome((bytes) => writeUint32LittleEndian(bytes, at, value))).toEqual(
        outcome((bytes) => void bytes.writeUInt32LE(value, at)),
      );
      expect(outcome((bytes) => writeInt32LittleEndian(bytes, at, value))).toEqual(
        outcome((bytes) => void bytes.writeInt32LE(value, at)),
      );
    }
  }
});

test("reads have the values and the errors of Buffer's methods", () => {
  for (const at of POSITIONS) {
    expect(outcome((bytes) => readUint32LittleEndian(bytes, at))).toEqual(
      outcome((bytes) => bytes.readUInt32LE(at)),
    );
    expect(outcome((bytes) => readInt32LittleEndian(bytes, at))).toEqual(
      outcome((bytes) => bytes.readInt32LE(at)),
    );
  }
});
