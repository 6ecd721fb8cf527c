import { condaProgram } from '../conda';

export const minioProgram = (): Promise<string> =>
  condaProgram('minio', ['minio-server=2025.01.20.14.49.07']);
