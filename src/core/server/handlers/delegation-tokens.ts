// The four APIs for delegation tokens (KIP-48, KIP-373).

import type { HandlerScope } from "../../metadata/controller/handler.ts";
import type { DelegationTokenRecord } from "../../metadata/records.ts";
import { type Api, Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { textSize } from "../../protocol/text.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { parsePrincipal } from "../../security/delegation-tokens.ts";
import { ANONYMOUS, type KafkaPrincipal, principalText } from "../../security/principal.ts";
import { handleLocally } from "../controller/controller-decision.ts";
import {
  createToken,
  expireToken,
  renewToken,
  type TokenDecision,
  type TokenScope,
} from "../controller/token-decisions.ts";
import { authorize, isAuthorized } from "../front/access.ts";
import { forward } from "../front/forwarding.ts";
import { type Handler, handler, sharedHandler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { ServerScope } from "../front/scope.ts";

type CreateRequest = Request<typeof Apis.CreateDelegationToken>;

interface WirePrincipal {
  readonly principalType: string;
  readonly principalName: string;
}

/** Maximum size of a token's owner, requester and renewers together. Every node keeps them in memory. */
const MAX_PRINCIPAL_BYTES = 32_000;
/** First version whose responses can name a token's requester. */
const REQUESTER_FROM = 3;
const NO_REQUESTER = { tokenRequesterPrincipalType: "", tokenRequesterPrincipalName: "" };

export const createDelegationToken = tokenChange(
  Apis.CreateDelegationToken,
  "create",
  (scope, body) => createToken(scope, ownerOf(body, scope.requester), body.renewers.map(fromWire), body.maxLifetimeMs),
  creationError,
);

export const renewDelegationToken = tokenChange(Apis.RenewDelegationToken, "renew", (scope, body) =>
  renewToken(scope, body.hmac, body.renewPeriodMs),
);

export const expireDelegationToken = tokenChange(Apis.ExpireDelegationToken, "expire", (scope, body) =>
  expireToken(scope, body.hmac, body.expiryTimePeriodMs),
);

export const describeDelegationToken = sharedHandler({
  api: Apis.DescribeDelegationToken,
  handle(request, scope) {
    const secrets = scope.tokenSecrets;
    const errorCode = loginError(request);
    if (errorCode !== null || secrets === null) {
      request.respond({ errorCode: errorCode ?? ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED });
      return;
    }
    const wanted = request.body.owners && new Set(request.body.owners.map((each) => principalText(fromWire(each))));
    const caller = principalText(request.caller.principal);
    const rules = API_RULES.DescribeDelegationToken;
    const isListed = ({ tokenId, owner, requester, renewers }: DelegationTokenRecord): boolean => {
      const parties = [owner, requester, ...renewers];
      if (wanted !== null && !parties.some((each) => wanted.has(each))) return false;
      return (
        parties.includes(caller) ||
        isAuthorized(request, scope, rules.token, tokenId) ||
        isAuthorized(request, scope, rules.user, owner)
      );
    };
    const tokens = [...scope.image.delegationTokens.values()].filter(isListed).map((token) => {
      const requester = parsePrincipal(token.requester);
      return {
        ...toWire(token.owner),
        tokenRequesterPrincipalType: requester.type,
        tokenRequesterPrincipalName: requester.name,
        ...(request.version < REQUESTER_FROM && NO_REQUESTER),
        issueTimestamp: token.issueTimestamp,
        expiryTimestamp: token.expirationTimestamp,
        maxTimestamp: token.maxTimestamp,
        tokenId: token.tokenId,
        hmac: secrets.hmacOf(token),
        renewers: token.renewers.map(toWire),
      };
    });
    request.respond({ tokens });
  },
});

/**
 * Declares an API that the controller decides. The broker checks the request too, because Apache
 * Kafka's controllers rely on that.
 */
function tokenChange<A extends Api>(
  api: A,
  verb: string,
  decide: (scope: TokenScope, body: Request<A>["body"]) => TokenDecision,
  requestError: (request: Request<A>, scope: ServerScope) => number | null = () => null,
): Handler {
  return handler({
    api,
    onBroker(request, scope) {
      const errorCode = loginError(request) ?? requestError(request, scope);
      if (errorCode === null) forward(request as unknown as Request, scope);
      else request.respondWithError(errorCode);
    },
    onController(request, scope) {
      const { config, controller, tokenSecrets: secrets } = scope;
      const errorCode = controller.active
        ? (loginError(request) ?? requestError(request, scope))
        : ErrorCode.NOT_CONTROLLER;
      if (errorCode !== null || secrets === null) {
        request.respondWithError(errorCode ?? ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED);
        return;
      }
      let decision: TokenDecision | undefined;
      const decideWith = ({ ports, state }: HandlerScope): TokenDecision => {
        const requester = request.caller.principal;
        decision = decide({ ports, state, config, secrets, requester }, request.body);
        return decision;
      };
      const untyped = request as unknown as Request;
      handleLocally({ api, decide: decideWith }, untyped, request.body, scope, (response) => {
        const { errorCode = ErrorCode.NONE } = response as { errorCode?: number };
        const token = decision?.token;
        const detail = token ? `${verb} for ${token.owner}` : verb;
        scope.services.audit?.change(request, { type: "token", resource: token?.tokenId ?? "", detail, errorCode });
        untyped.respond({ ...response, ...(request.version < REQUESTER_FROM && NO_REQUESTER) });
      });
    },
  });
}

/** Rejects clients without a login, and those with a token, which could otherwise prolong their access for ever. */
function loginError({ caller: { principal } }: Pick<Request, "caller">): number | null {
  const isAllowed = principal.isTokenAuthenticated !== true && principalText(principal) !== principalText(ANONYMOUS);
  return isAllowed ? null : ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
}

function creationError(request: CreateRequest, scope: ServerScope): number | null {
  const { principal } = request.caller;
  const owner = ownerOf(request.body, principal);
  const rule = API_RULES.CreateDelegationToken.user;
  const isOwn = principalText(owner) === principalText(principal);
  // A delegation token has no groups, so it would escape their denials.
  if (isOwn && principal.groups !== undefined) return ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
  if (!isOwn && !authorize(request, scope, rule, principalText(owner))) return rule.errorCode;
  const parties = [owner, ...request.body.renewers.map(fromWire)];
  // A token logs in as the user with its owner's name, so an owner of another type would get that user's rights.
  if (parties.some(({ type }) => type !== "User")) return ErrorCode.INVALID_PRINCIPAL_TYPE;
  const bytes = [principal, ...parties].reduce((sum, each) => sum + textSize(principalText(each)), 0);
  return bytes > MAX_PRINCIPAL_BYTES ? ErrorCode.INVALID_REQUEST : null;
}

function ownerOf(
  { ownerPrincipalType: type, ownerPrincipalName: name }: CreateRequest["body"],
  requester: KafkaPrincipal,
): KafkaPrincipal {
  return name ? { type: type ?? "", name } : requester;
}

function fromWire({ principalType: type, principalName: name }: WirePrincipal): KafkaPrincipal {
  return { type, name };
}

function toWire(text: string): WirePrincipal {
  const { type: principalType, name: principalName } = parsePrincipal(text);
  return { principalType, principalName };
}
