import { sleep, type Task, wait } from "../core/base/tasks.ts";
import { heapPart } from "../core/config/memory/budget.ts";
import type { BrokerScope } from "../core/server/front/scope.ts";
import { SchemaError } from "../schemas/limits.ts";
import { Call, type Rights, type RoutedRequest } from "./api/call.ts";
import { type Route, route, runHandler } from "./api/routes.ts";
import { Code, RegistryError, type RegistryResponse, Unavailable } from "./errors.ts";
import type { IssuedSchemas } from "./issued-schemas.ts";
import { Mutex, Scheduler } from "./scheduling.ts";
import { type Change, SchemaLog } from "./schema-log.ts";
import { recordBytes } from "./state.ts";

/** Time for which a request retries while the topic is unavailable, in ms. */
const RETRY_LIMIT_MS = 15_000;
const RETRY_PAUSE_MS = 25;
/** Time after which a lookup by id or GUID is served from memory, if the schema is known, in ms. */
const PATIENCE_MS = 500;

export interface RegistryRequest {
  readonly method: string;
  /** Path and query. */
  readonly url: string;
  readonly body: string;
  readonly rights: Rights;
}

/** A response, and whether the request changed the registry. */
export type Outcome = RegistryResponse & { readonly isChange?: boolean };

type Request = Route & RoutedRequest & { readonly method: string; readonly deadlineMs: number };
type Decision = Change & Pick<Call, "warnings"> & { readonly response: RegistryResponse };

/** The schema registry of one broker; see docs/decisions/0045-append-schemas-conditionally.md. */
export class Registry {
  readonly scheduler: Scheduler;
  readonly log: SchemaLog;
  private readonly scope: BrokerScope;
  private readonly writing = new Mutex();

  constructor(scope: BrokerScope, issued?: IssuedSchemas) {
    this.scope = scope;
    this.scheduler = new Scheduler(scope.ports);
    this.log = new SchemaLog(scope, issued);
    if (scope.state) scope.state.accounts.schemas.source = { weigh: (tally) => this.log.state.weigh(tally) };
  }

  /** Returns the task that handles a request of Confluent's REST API. Run it with `start`. */
  *handle({ method, url, body, rights }: RegistryRequest): Task<Outcome> {
    const deadlineMs = this.scope.ports.clock.monotonicMs() + RETRY_LIMIT_MS;
    const request = { ...route(method, url), method, body, rights, deadlineMs };
    const isLookup = "id" in request.params || "guid" in request.params;
    return yield* isLookup ? this.lookUp(request) : this.execute(request);
  }

  /** Runs a task, and passes its outcome or the response for its error to `respond`. */
  start(task: Task<Outcome>, respond: (outcome: Outcome) => void): void {
    this.scheduler.start(task, respond, (error) => respond(this.explain(error).response));
  }

  /** Like `execute`, but does not depend on the topic for a known id, because its schema never changes. */
  private lookUp(request: Request): Task<Outcome> {
    return wait((resume) => {
      const onTimer = (): void =>
        this.start(
          runHandler(request.handler, this.callFor(request)),
          (known) => known.status === 200 && resume(known),
        );
      const timer = this.scope.ports.timers.schedule(PATIENCE_MS, { onTimer });
      this.start(this.execute(request), (outcome) => {
        timer.cancel();
        resume(outcome);
      });
    });
  }

  private *execute(request: Request): Task<Outcome> {
    yield* this.catchUp(request.deadlineMs);
    const decision = yield* this.decide(request);
    const added = request.method === "DELETE" ? 0 : decision.records.reduce((sum, each) => sum + recordBytes(each), 0);
    // A change of a mode or config may be needed to delete schemas.
    const noRoom = this.scope.state?.admit("schemas", added, request.method === "PUT");
    if (noRoom) throw new RegistryError(Code.notPermitted, noRoom);
    return decision.records.length === 0 ? decision.response : yield* this.writing.run(this.commit(request, decision));
  }

  private *decide(request: Request): Task<Decision> {
    const { position } = this.log;
    const call = this.callFor(request);
    const response = yield* runHandler(request.handler, call);
    return { ...position, response, records: call.records, warnings: call.warnings, isCommitted: false };
  }

  /** Appends the records of a decision, and decides again whenever other records come first. */
  private *commit(request: Request, first: Decision): Task<Outcome> {
    const { log } = this;
    let decision = first;
    while (decision.records.length > 0 && !decision.isCommitted) {
      if (this.scope.ports.clock.monotonicMs() > request.deadlineMs)
        throw new Unavailable("the change was not committed in time");
      try {
        if (log.isAt(decision)) yield* log.append(decision);
        else decision = yield* this.decide(request);
      } catch (error) {
        if (decision.isCommitted) break;
        yield* this.pauseAfter(error, request.deadlineMs);
        yield* this.catchUp(request.deadlineMs);
      }
    }
    if (decision.isCommitted)
      for (const fields of decision.warnings)
        this.scope.ports.logger.warn("Records of a new schema may be misread.", fields);
    return { ...decision.response, isChange: decision.isCommitted };
  }

  /** Reads the topic to its end, and retries until the deadline. */
  *catchUp(deadlineMs: number): Task {
    for (;;) {
      try {
        return yield* this.log.catchUp();
      } catch (error) {
        yield* this.pauseAfter(error, deadlineMs);
      }
    }
  }

  /** Waits before a retry. Throws `error` if it is permanent or no time is left. */
  private pauseAfter(error: unknown, deadlineMs: number): Task {
    const { ports } = this.scope;
    if (!(error instanceof Unavailable) || ports.clock.monotonicMs() + 2 * RETRY_PAUSE_MS > deadlineMs) throw error;
    return sleep(ports.timers, RETRY_PAUSE_MS);
  }

  private callFor(request: Request): Call {
    const { ports, clusterId, config } = this.scope;
    return new Call(request, this.log.state, {
      ports,
      clusterId,
      maxResponseBytes: heapPart("registryRequests", config.memory),
    });
  }

  /** Returns the error to report to a client. Logs an unexpected one. */
  explain(error: unknown): RegistryError {
    if (error instanceof RegistryError) return error;
    if (error instanceof SchemaError) return new RegistryError(Code.invalidSchema, `Invalid schema: ${error.message}.`);
    const text = "A request to the schema registry failed, which is a bug in Holdfast.";
    this.scope.ports.logger.error(text, {
      error: error instanceof Error ? (error.stack ?? error.message) : String(error),
    });
    return new RegistryError(Code.internal, `${text} The broker's log has the details.`);
  }
}
