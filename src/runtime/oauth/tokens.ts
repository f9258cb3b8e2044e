// The code that needs jose. It is bundled separately, and loaded only by programs that use OAuth.

export { KeySet } from "./key-set.ts";
export { createUnsignedToken, TokenCache } from "./token-cache.ts";
export { checkSigned, checkUnsigned } from "./token-checks.ts";
