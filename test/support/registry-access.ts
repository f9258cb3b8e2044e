/**
 * Returns `environment` plus the certificate authorities that npm may need for its registry.
 * `scripts/test-job.mjs` hides them from all other test processes.
 */
export function withRegistryAccess(environment: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
  const authorities = process.env.REGISTRY_CA_CERTS ?? process.env.NODE_EXTRA_CA_CERTS;
  return authorities === undefined ? environment : { ...environment, NODE_EXTRA_CA_CERTS: authorities };
}
