/** Loads only the part of the library that builds the types of descriptor.proto, so that index.ts can give it a step. */
import { fileDesc } from '@bufbuild/protobuf/codegenv2';

/** The bundler would drop an import that nothing uses. */
export const FIRST_PART = fileDesc;
