import type { TargetModule } from './target';

/** The parsers, by the name that `--only` takes. Each is loaded only in the process that fuzzes it. */
export const TARGETS: Readonly<Record<string, () => Promise<TargetModule>>> = {
  'certificate-name': () => import('./certificate-name'),
  'java-pattern': () => import('./java-pattern'),
  're2-pattern': () => import('./re2-pattern'),
  plain: () => import('./plain'),
  scram: () => import('./scram'),
  oauthbearer: () => import('./oauthbearer'),
  'jwt-signed': () => import('./jwt-signed'),
  'jwt-unsecured': () => import('./jwt-unsecured'),
  jwks: () => import('./jwks'),
  'registry-requests': () => import('./registry-requests'),
  'registry-records': () => import('./registry-records'),
  telemetry: () => import('./telemetry'),
  'json-schema': () => import('./json-schema'),
  'json-schema-compatibility': () => import('./json-schema-compatibility'),
  'json-value': () => import('./json-value'),
  'avro-schema': () => import('./avro-schema'),
  'avro-payload': () => import('./avro-payload'),
  'schema-validation': () => import('./schema-validation'),
  'protobuf-text': () => import('./protobuf-text'),
  'protobuf-descriptor': () => import('./protobuf-descriptor'),
  'protobuf-payload': () => import('./protobuf-payload'),
  'link-frames': () => import('./link-frames'),
  'link-messages': () => import('./link-messages'),
  'rest-requests': () => import('./rest-requests'),
};
