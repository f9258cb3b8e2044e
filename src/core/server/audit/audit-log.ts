import type { AuditSink, Clock } from "../../ports/index.js";
import type { Api } from "../../protocol/apis.js";
import { errorName } from "../../protocol/errors.js";
import { type KafkaPrincipal, principalText } from "../../security/principal.js";
import type { RequestContext } from "../front/request-context.js";
import { type Change, changesIn } from "./changes.js";

/** Length to which text from clients is cut. */
const MAX_TEXT_CHARS = 1000;

/** A client's attempt to log in. */
export interface Login {
  /** The client's identity, or the one that it claimed; null if it named none. */
  readonly principal: KafkaPrincipal | null;
  readonly address: string;
  readonly listener: string;
  /** Name of the SASL mechanism, or "TLS". */
  readonly mechanism: string | null;
  /** Why the login failed; null if it succeeded. */
  readonly failure: string | null;
}

interface AuditedRequest {
  readonly api: { readonly name: string };
  readonly caller: Pick<RequestContext, "principal" | "host">;
}

/** Records who logged in, who was denied, and who changed what (`holdfast.audit.log`). */
export class AuditLog {
  private readonly sink: AuditSink;
  private readonly clock: Clock;
  private readonly nodeId: number;

  constructor(sink: AuditSink, clock: Clock, nodeId: number) {
    this.sink = sink;
    this.clock = clock;
    this.nodeId = nodeId;
  }

  login({ principal, address, listener, mechanism, failure }: Login): void {
    const outcome = failure === null ? {} : { reason: cut(failure) };
    this.write(failure === null ? "login" : "login-failed", principal, address, { listener, mechanism, ...outcome });
  }

  denial({ api, caller }: AuditedRequest, needs: string, resource: string): void {
    this.write("denied", caller.principal, caller.host, { api: api.name, needs, resource: cut(resource) });
  }

  /** Records each change that a request asked for, with its result. Ignores APIs that change nothing. */
  changes(request: AuditedRequest & { readonly api: Api }, body: unknown, response: unknown): void {
    for (const change of changesIn(request.api, body, response)) this.change(request, change);
  }

  change({ api, caller }: AuditedRequest, { type, resource, detail, errorCode }: Change): void {
    const fields = { api: api.name, type, resource: cut(resource), detail: cut(detail), result: errorName(errorCode) };
    this.write("change", caller.principal, caller.host, fields);
  }

  private write(event: string, principal: KafkaPrincipal | null, address: string, fields: object): void {
    const who = principal === null ? null : cut(principalText(principal));
    this.sink.write(this.clock.wallMs(), { event, node: this.nodeId, principal: who, address, ...fields });
  }
}

function cut(text: string): string {
  return text.length > MAX_TEXT_CHARS ? `${text.slice(0, MAX_TEXT_CHARS)}…` : text;
}
