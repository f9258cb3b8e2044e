import type { MetadataImage } from "../../metadata/image.ts";
import type { AuditSink, Clock } from "../../ports/index.ts";
import type { Api, ApiName } from "../../protocol/apis.ts";
import { errorName } from "../../protocol/errors.ts";
import { type KafkaPrincipal, principalText } from "../../security/principal.ts";
import type { Request } from "../front/request.ts";
import type { RequestContext } from "../front/request-context.ts";
import { type Change, changesIn } from "./changes.ts";
import { DIRECT_CHANGES } from "./direct-changes.ts";

/** Length to which text from clients is cut. */
const MAX_TEXT_CHARS = 1000;
/** A consumer that assigns its own partitions commits as an administrator does, and may do so for each record. */
const MAX_COMMITS_PER_MINUTE = 10;
const MAX_COUNTED_GROUPS = 2000;
const MEMBER_APIS: ReadonlySet<string> = new Set<ApiName>(["JoinGroup", "Heartbeat"]);

type Describer = (body: unknown, response: unknown, image: MetadataImage) => Change[];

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
  /** The connections on which a group's member has joined or sent a heartbeat. */
  private readonly members = new WeakSet<object>();
  /** The commits of the current minute, by connection and group. */
  private readonly commits = new Map<string, number>();
  private minute = 0;
  private readonly maxGroups: number;

  /** `scale` comes from `heapPartScale`. */
  constructor(sink: AuditSink, clock: Clock, nodeId: number, scale = 1) {
    this.maxGroups = MAX_COUNTED_GROUPS * scale;
    this.sink = sink;
    this.clock = clock;
    this.nodeId = nodeId;
  }

  login({ principal, address, listener, mechanism, failure }: Login): void {
    const groups = principal?.groups && { groups: cut(principal.groups.join()) };
    const outcome = failure === null ? groups : { reason: cut(failure) };
    this.write(failure === null ? "login" : "login-failed", principal, address, { listener, mechanism, ...outcome });
  }

  denial({ api, caller }: AuditedRequest, needs: string, resource: string): void {
    this.write("denied", caller.principal, caller.host, { api: api.name, needs, resource: cut(resource) });
  }

  /** Records each change that a request asked for, with its result. Ignores APIs that change nothing. */
  changes(request: AuditedRequest & { readonly api: Api }, body: unknown, response: unknown): void {
    for (const change of changesIn(request.api, body, response)) this.change(request, change);
  }

  /** Records the result of a client's request, if it is an administrative change that this node makes itself. */
  watch(request: Request, image: MetadataImage): void {
    const { api, body, connection } = request;
    const { memberEpoch = -1 } = body as { memberEpoch?: number };
    const describe = DIRECT_CHANGES[api.name as ApiName] as Describer | undefined;
    if (memberEpoch >= 0 || MEMBER_APIS.has(api.name)) this.members.add(connection);
    else if (describe !== undefined && !this.isRoutine(request))
      request.onResponse = (response) => {
        for (const change of describe(body, response, image)) this.change(request, change);
      };
  }

  /** Returns whether a request is a consumer's own commit or departure. */
  private isRoutine({ api, body, connection }: Request): boolean {
    const { groupId, memberId, generationIdOrMemberEpoch } = body as Record<string, unknown>;
    if (api.name !== "OffsetCommit") return memberId !== undefined && this.members.has(connection);
    if (Number(generationIdOrMemberEpoch) >= 0) return true;
    const minute = Math.floor(this.clock.monotonicMs() / 60_000);
    if (minute !== this.minute || this.commits.size >= this.maxGroups) this.commits.clear();
    this.minute = minute;
    const key = `${connection.id} ${groupId}`;
    const count = (this.commits.get(key) ?? 0) + 1;
    if (key.length <= MAX_TEXT_CHARS) this.commits.set(key, count);
    return count > MAX_COMMITS_PER_MINUTE;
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
