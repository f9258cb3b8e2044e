/**
 * Returns `environment` with the certificate authorities that npm may need for its registry.
 * `scripts/suites.mjs` removes them from the tests' environment.
 */
export function withRegistryAccess(environment: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
  const authorities = process.env.REGISTRY_CA_CERTS ?? process.env.NODE_EXTRA_CA_CERTS;
  return authorities === undefined ? environment : { ...environment, NODE_EXTRA_CA_CERTS: authorities };
}
