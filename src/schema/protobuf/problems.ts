import { SchemaError } from '../errors';

/** What `protoc` rejects although Confluent's registry prints it, or its clients and users rely on it. */
export type Tolerance =
  | 'custom option'
  | 'explicit map entry'
  | 'missing import'
  | 'name outside the imports'
  | 'nested comment'
  | 'shared JSON name'
  | 'unknown option'
  | 'unquoted bytes';

/** Receives the violations of `protoc`'s rules that do not keep a file from being read. */
export class Problems {
  readonly tolerated = new Set<Tolerance>();

  /** @param isNew  False for a stored schema, which must load whatever the registry that stored it accepted. */
  constructor(readonly isNew: boolean) {}

  /** @throws SchemaError */
  reject(message: string): void {
    if (this.isNew) throw new SchemaError(message);
  }
}
