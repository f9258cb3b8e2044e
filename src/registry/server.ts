// The entry point of the registry's code, which a broker loads when it is first needed.

import type { IncomingMessage, ServerResponse } from "node:http";
import type { TLSSocket } from "node:tls";
import { javaAddress } from "../core/base/network-address.ts";
import { sleep, type Task, wait } from "../core/base/tasks.ts";
import { heapPart } from "../core/config/memory/budget.ts";
import type { ListenerConfig } from "../core/config/node-config.ts";
import { usesTls } from "../core/config/security/login-settings.ts";
import { OWN_SOFTWARE } from "../core/protocol/messages/18-api-versions.ts";
import type { AuthorizedClient } from "../core/security/authorizer.ts";
import type { BrokerScope } from "../core/server/front/scope.ts";
import { route } from "./api/routes.ts";
import { BatchValidator } from "./batch-validator.ts";
import { Code, RegistryError, Unavailable } from "./errors.ts";
import type { IssuedSchemas } from "./issued-schemas.ts";
import { AUDITED_API, Logins } from "./logins.ts";
import { type Outcome, Registry } from "./registry.ts";
import { topicOf } from "./subject-names.ts";

const MEDIA_TYPE = "application/vnd.schemaregistry.v1+json";
const ACCEPTED_TYPES = /^application\/(json|octet-stream|vnd\.schemaregistry(\.v1)?\+json)\s*(;|$)/i;
const MAX_BODY_BYTES = 4 * 1024 * 1024;
/** Memory that each unanswered request counts for at least. */
const REQUEST_BYTES = 16 * 1024;
const REGISTRATION = /^(\/contexts\/[^/]+)?\/subjects\/[^/]+\/versions\/?(\?|$)/;
/** The paths that serializers request, unlike health probes. */
const SCHEMA_PATH = /^(\/contexts\/[^/]+)?\/(schemas\/(ids|guids)|subjects)\/[^/?]/;
const FLAWS: Readonly<Record<number, string>> = {
  [Code.incompatible]: "incompatible",
  [Code.invalidSchema]: "invalid",
};
const START_POLL_MS = 25;
const START_POLLS = 400;

/** The broker that a registry runs in. */
export interface RegistryHost {
  readonly scope: BrokerScope;
  /** The listener whose TLS settings and users apply. */
  readonly listener: ListenerConfig;
  /** The ids that outlast a restore; undefined if the cluster cannot be restored. */
  readonly issued?: IssuedSchemas;
  isReady(): boolean;
  /** Runs code as part of the broker: later if it is paused, and never if it was killed. */
  run(turn: () => void): void;
}

/** Serves the registry over HTTP. */
export class RegistryServer {
  readonly batches: BatchValidator;
  private readonly host: RegistryHost;
  private readonly registry: Registry;
  private readonly logins: Logins;
  private pendingBytes = 0;
  private hasStarted = false;

  constructor(host: RegistryHost) {
    this.host = host;
    this.registry = new Registry(host.scope, host.issued);
    this.batches = new BatchValidator(host.scope, this.registry);
    this.logins = new Logins(host.scope, host.listener);
  }

  handle(request: IncomingMessage, response: ServerResponse): void {
    const maxBytes = Math.max(
      heapPart("registryRequests", this.host.scope.config.memory),
      MAX_BODY_BYTES + REQUEST_BYTES,
    );
    let reserved = 0;
    const reserve = (bytes: number): void => {
      if (this.pendingBytes + bytes > maxBytes)
        throw new RegistryError(Code.busy, "Too many requests are pending. Try again.");
      this.pendingBytes += bytes;
      reserved += bytes;
    };
    this.registry.start(this.serve(request, reserve), ({ status, body }) => {
      this.pendingBytes -= reserved;
      request.resume();
      response.statusCode = status;
      response.setHeader(
        "Content-Type",
        request.headers.accept === "application/json" ? "application/json" : MEDIA_TYPE,
      );
      response.setHeader("X-Content-Type-Options", "nosniff");
      if (status === Code.unauthenticated) response.setHeader("WWW-Authenticate", 'Basic realm="Holdfast"');
      // Behind a load balancer, a new connection may reach a broker that works.
      if (status >= Code.internal) response.setHeader("Connection", "close");
      response.end(body);
    });
  }

  private *serve(request: IncomingMessage, reserve: (bytes: number) => void): Task<Outcome> {
    const { method = "", url = "", headers } = request;
    const socket = request.socket as TLSSocket;
    const host = javaAddress(socket.remoteAddress ?? "");
    const isApplication = headers["user-agent"] !== OWN_SOFTWARE && SCHEMA_PATH.test(url);
    if (usesTls(this.host.listener.securityProtocol) && !socket.encrypted) {
      this.logins.countRefusal({ host, isApplication }, "tls-failed", "the client does not use https");
      throw new RegistryError(Code.badRequest, "This schema registry requires TLS. Use https:// with the same port.");
    }
    reserve(REQUEST_BYTES);
    const certificate = socket.authorized ? socket.getPeerX509Certificate()?.raw : undefined;
    const credentials = { host, isApplication, authorization: headers.authorization, certificate };
    yield* this.waitForStart();
    const caller = yield* this.logins.identify(credentials);
    const body = method === "POST" || method === "PUT" ? yield* this.readBody(request, reserve) : "";
    const outcome = yield* this.handleFor(caller, isApplication, method, url, body);
    if (outcome.isChange)
      this.host.scope.services.audit?.change(
        { api: AUDITED_API, caller },
        { type: "schema", resource: url, detail: method, errorCode: 0 },
      );
    return outcome;
  }

  /** Counts the rejected registrations, because a producer whose serializer fails never reaches a broker. */
  private *handleFor(
    caller: AuthorizedClient,
    isApplication: boolean,
    method: string,
    url: string,
    body: string,
  ): Task<Outcome> {
    try {
      return yield* this.registry.handle({ method, url, body, rights: this.logins.rightsOf(caller) });
    } catch (error) {
      const flaw = error instanceof RegistryError && REGISTRATION.test(url) ? FLAWS[error.code] : undefined;
      if (flaw !== undefined && isApplication) {
        const topic = topicOf(route(method, url).params.subject ?? "");
        this.host.scope.services.clientFailures.onTopicFailure({ caller }, "schema-rejected", topic, flaw);
      }
      throw error;
    }
  }

  /** Waits until the broker knows the cluster's users, ACLs and topics. */
  private *waitForStart(): Task {
    for (let polls = 0; !(this.hasStarted ||= this.host.isReady()); polls++) {
      if (polls === START_POLLS) throw new Unavailable("the broker is not ready");
      yield* sleep(this.host.scope.ports.timers, START_POLL_MS);
    }
  }

  private *readBody(request: IncomingMessage, reserve: (bytes: number) => void): Task<string> {
    // A web page may send a request without a type to any site, so a browser must name one.
    const { origin, "content-type": type = origin === undefined ? MEDIA_TYPE : "missing" } = request.headers;
    if (!ACCEPTED_TYPES.test(type))
      throw new RegistryError(
        Code.wrongMediaType,
        `Content-Type is ${type}; expected ${MEDIA_TYPE} or application/json.`,
      );
    const result = yield* wait<string | Error>((resume) => {
      const settle = (value: string | Error): void => this.host.run(() => resume(value));
      collect(request, reserve).then(settle, settle);
    });
    if (typeof result === "string") return result;
    throw result instanceof RegistryError
      ? result
      : new RegistryError(Code.badRequest, `The body cannot be read: ${result.message}.`);
  }
}

async function collect(request: IncomingMessage, reserve: (bytes: number) => void): Promise<string> {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  let text = "";
  let bytes = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > MAX_BODY_BYTES)
      throw new RegistryError(Code.requestTooLarge, `The request has more than ${MAX_BODY_BYTES} bytes.`);
    reserve(chunk.length);
    text += decoder.decode(chunk, { stream: true });
  }
  return text + decoder.decode();
}
