import { AclResource, CLUSTER_NAME } from "../../metadata/acls.ts";
import type { ApiName } from "../../protocol/apis.ts";
import { API_RULES, type Rule } from "../../security/authorizer-rules.ts";
import { principalText } from "../../security/principal.ts";
import type { Request } from "./request.ts";
import type { ServerScope } from "./scope.ts";

/** The parts of a request that authorization depends on. */
type AuthorizedRequest = Pick<Request, "api" | "caller" | "clientId" | "connection">;

/**
 * Returns whether the client has one of the rule's rights on the resource `name`. Call `authorize`
 * instead if the resource is named in the request.
 */
export function isAuthorized(
  { caller }: AuthorizedRequest,
  { authorizer }: ServerScope,
  rule: Rule,
  name: string,
): boolean {
  if (authorizer === null) return true;
  for (const { operation, resourceType } of rule.rights) {
    const resource = resourceType === AclResource.cluster ? CLUSTER_NAME : name;
    if (authorizer.allows(caller, operation, resourceType, resource)) return true;
  }
  return false;
}

/** Like `isAuthorized`, but logs a denial. Use it for resources that are named in the request. */
export function authorize(request: AuthorizedRequest, scope: ServerScope, rule: Rule, name: string): boolean {
  if (isAuthorized(request, scope, rule, name)) return true;
  logDenial(request, scope, rule, name);
  return false;
}

/** Returns who sent a request, for `holdfast undo`. */
export function callerText({ caller }: AuthorizedRequest): string {
  return `${principalText(caller.principal).slice(0, 1000)} at ${caller.host}`;
}

export function logDenial(request: AuthorizedRequest, scope: ServerScope, rule: Rule, name: string): void {
  const { api, caller } = request;
  scope.services.clientFailures.onDenied(request, rule, name);
  const needs = rule.rights.map((right) => right.name).join(" or ");
  scope.services.audit?.denial({ api, caller }, needs, name);
  scope.services.denials.info("A request was denied.", {
    principal: principalText(caller.principal),
    host: caller.host,
    api: api.name,
    needs,
    resource: name,
  });
}

/** The rules that the dispatcher checks, by API name. */
const REQUEST_RULES: ReadonlyMap<string, readonly Rule[]> = new Map(
  Object.entries(API_RULES).map(([name, rules]) => [
    name,
    Object.values<Rule>(rules).filter(({ scope }) => scope === "request"),
  ]),
);

/**
 * Returns the first request-level rule that the client does not satisfy, or null if the request may
 * proceed.
 */
export function unmetRule(request: Request, scope: ServerScope): Rule | null {
  const { kind } = request.connection.listener;
  for (const rule of REQUEST_RULES.get(request.api.name as ApiName) ?? []) {
    const { field, minVersion = 0, maxVersion = Number.POSITIVE_INFINITY, listener = kind } = rule;
    if (request.version < minVersion || request.version > maxVersion || listener !== kind) continue;
    const name = field === undefined ? CLUSTER_NAME : ((request.body as Record<string, string | null>)[field] ?? "");
    if (!authorize(request, scope, rule, name)) return rule;
  }
  return null;
}
