/** A payload with the simplest value for each field. A union has its first type that is not null. */
import { type Budget, checkDepth } from '../budget';
import type { AvroType, RecordType } from './types';
import { Writer } from './writer';

const NIL_UUID = '00000000-0000-0000-0000-000000000000';

export function examplePayload(root: AvroType, budget: Budget): Buffer {
  const writer = new Writer();
  const open: RecordType[] = [];
  const isOpen = (type: AvroType): boolean => type.kind === 'record' && open.includes(type);
  const zeros = (count: number): void => {
    budget.spend(count);
    writer.fixed(Buffer.alloc(count));
  };
  const write = (type: AvroType, depth: number): void => {
    budget.spend(20);
    checkDepth(depth, 'the example');
    switch (type.kind) {
      case 'null':
        return;
      case 'record':
        open.push(type);
        for (const field of type.fields) write(field.type, depth + 1);
        return void open.pop();
      case 'union': {
        const { branches } = type;
        const preferred = branches.findIndex((branch) => branch.kind !== 'null' && !isOpen(branch));
        const index =
          preferred >= 0
            ? preferred
            : Math.max(
                0,
                branches.findIndex(({ kind }) => kind === 'null'),
              );
        writer.int(index);
        return branches.length === 0 ? undefined : write(branches[index]!, depth + 1);
      }
      case 'array':
      case 'map': {
        const { element } = type;
        const isRecursive = isOpen(element) || (element.kind === 'union' && element.branches.some(isOpen));
        if (isRecursive) return zeros(1);
        writer.int(1);
        if (type.kind === 'map') writer.bytes(Buffer.from('key'));
        write(element, depth + 1);
        return zeros(1);
      }
      case 'bytes':
        // A decimal has one byte; a big decimal also its length and its scale.
        return writer.bytes(
          Buffer.from({ decimal: [0], 'big-decimal': [2, 0, 0] }[type.logical?.name ?? ''] ?? []),
        );
      case 'string':
        return writer.bytes(Buffer.from(type.logical?.name === 'uuid' ? NIL_UUID : ''));
      case 'fixed':
        return zeros(type.size);
      default:
        return zeros({ float: 4, double: 8 }[type.kind as string] ?? 1);
    }
  };
  write(root, 0);
  return writer.finish();
}
