// The code that needs jose. It is bundled separately, and loaded only by programs that use OAuth.

export { KeySet } from "./key-set.js";
export { createUnsignedToken, TokenCache } from "./token-cache.js";
export { checkSigned, checkUnsigned } from "./token-checks.js";
