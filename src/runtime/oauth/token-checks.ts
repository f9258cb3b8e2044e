import { errors, type JWTPayload, type JWTVerifyOptions, jwtVerify, UnsecuredJWT } from "jose";
import type { SignedTokenRules, TokenRules, TokenVerdict, UnsignedTokenRules } from "../../core/ports/index.ts";
import { wallMs } from "../time/real-time.ts";
import type { KeySet } from "./key-set.ts";

// Tokens are checked against the machine's clock, even if a test has skipped time, because clients
// decide by that clock when to renew them.

const MAX_GROUPS = 1000;
const MAX_GROUP_CHARS = 1000;
const EXPIRED = "it has expired";
/** Reasons by jose's error code. Its own messages may quote parts of a token. */
const REASONS: Readonly<Record<string, string>> = {
  ERR_JWT_EXPIRED: EXPIRED,
  ERR_JWKS_NO_MATCHING_KEY: "none of the issuer's known keys fits its key id and algorithm",
  ERR_JWS_SIGNATURE_VERIFICATION_FAILED: "its signature is wrong",
  ERR_JOSE_NOT_SUPPORTED: "it is not signed with a supported public-key algorithm",
  ERR_JWS_INVALID: "it is not a signed JSON Web Token",
  ERR_JWT_INVALID: "it is not a JSON Web Token of the expected kind",
};
const FAILED_CLAIMS: Readonly<Record<string, string>> = {
  iss: "its issuer is not sasl.oauthbearer.expected.issuer",
  aud: "its audience is not in sasl.oauthbearer.expected.audience",
  nbf: "it is not valid yet",
};

/** Verifies a token's signature and claims. Never rejects. */
export async function checkSigned(token: string, rules: SignedTokenRules, keys: KeySet): Promise<TokenVerdict> {
  const { issuer, audiences, clockSkewMs } = rules;
  try {
    const claims = await verify(token, keys, {
      issuer,
      ...(audiences.length === 0 ? {} : { audience: [...audiences] }),
      requiredClaims: ["exp", "iat"],
      clockTolerance: clockSkewMs / 1000,
      currentDate: new Date(wallMs()),
    });
    if (audiences.length === 0 && claims.aud !== undefined) return { problem: FAILED_CLAIMS.aud };
    return ownerOf(claims, rules);
  } catch (error) {
    return { problem: reasonOf(error) };
  }
}

/** Checks the claims of a token without a signature. */
export function checkUnsigned(token: string, rules: UnsignedTokenRules): TokenVerdict {
  try {
    const time = { clockTolerance: rules.clockSkewMs / 1000, currentDate: new Date(wallMs()) };
    // kcat and some other clients omit the last dot.
    const complete = token.split(".").length === 2 ? `${token}.` : token;
    const { payload } = UnsecuredJWT.decode(complete, { ...time, requiredClaims: ["exp"] });
    const scope = payload[rules.scopeClaim];
    const scopes: unknown[] = Array.isArray(scope) ? scope : typeof scope === "string" ? scope.split(" ") : [];
    if (!rules.requiredScopes.every((each) => scopes.includes(each))) return { problem: "it lacks a required scope" };
    return ownerOf(payload, rules);
  } catch (error) {
    return { problem: reasonOf(error) };
  }
}

/** Verifies a token. If it names no key and several fit, tries each of them. */
async function verify(token: string, keys: KeySet, options: JWTVerifyOptions): Promise<JWTPayload> {
  try {
    return (await jwtVerify(token, keys.find, options)).payload;
  } catch (error) {
    if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error;
    for await (const key of error) {
      try {
        return (await jwtVerify(token, key, options)).payload;
      } catch (failure) {
        if (!(failure instanceof errors.JWSSignatureVerificationFailed)) throw failure;
      }
    }
    throw new errors.JWSSignatureVerificationFailed();
  }
}

function ownerOf(claims: JWTPayload, { userClaim, groupsClaim }: TokenRules): TokenVerdict {
  const { exp = 0, iat = exp, [userClaim]: user } = claims;
  if (typeof user !== "string" || user.trim() === "") return { problem: `its claim ${userClaim} is not a name` };
  if (exp < iat) return { problem: "it expires before it was issued" };
  // The clock skew does not apply, because the session would end before its first request.
  const expiresInMs = Math.min(exp * 1000 - wallMs(), Number.MAX_SAFE_INTEGER);
  if (!(expiresInMs >= 1)) return { problem: EXPIRED };
  if (!groupsClaim) return { user: user.trim(), expiresInMs };
  // Taking unknown groups for none would lift their denials.
  const groups = groupsIn(claims, groupsClaim);
  if (groups === null) return { problem: `its claim ${groupsClaim} is not a list of at most ${MAX_GROUPS} names` };
  return { user: user.trim(), groups, expiresInMs };
}

/** Returns the groups in a claim, or null if they cannot be determined. */
function groupsIn(claims: JWTPayload, name: string): string[] | null {
  const member = (value: unknown, key: string): unknown => Object.getOwnPropertyDescriptor(value ?? {}, key)?.value;
  // An issuer may replace a long list with a reference to another service.
  if (member(claims._claim_names, name) !== undefined) return null;
  const groups: unknown[] = [member(claims, name) ?? name.split(".").reduce(member, claims) ?? []].flat();
  const isName = (each: unknown): each is string => typeof each === "string" && each.length <= MAX_GROUP_CHARS;
  return groups.length <= MAX_GROUPS && groups.every(isName) ? groups : null;
}

function reasonOf(error: unknown): string {
  if (error instanceof errors.JWTClaimValidationFailed) {
    if (error.reason === "missing") return `it has no claim ${error.claim}`;
    return (error.reason === "check_failed" && FAILED_CLAIMS[error.claim]) || `its claim ${error.claim} is invalid`;
  }
  // Other errors come from importing a key, such as an RSA key of fewer than 2048 bits.
  return REASONS[(error as errors.JOSEError).code] ?? "the issuer's key for it is malformed or too weak";
}
