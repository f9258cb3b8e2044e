import { randomBytes } from "node:crypto";
import type { ScheduledCall } from "../../../admin/client/client-runtime.ts";
import { Failure } from "../../../runtime/failure.ts";
import type { Login } from "./logins.ts";
import { PersonalRoutes, type RecordedCluster } from "./personal-routes.ts";

export const CHECK_MS = 60_000;
const IDLE_MS = 3_600_000;
const MAX_PER_PERSON = 5;

export interface SessionOptions {
  readonly sessionMs: number;
  readonly maxSessions: number;
  /** Receives each sign-in, sign-out and change. */
  log(entry: Readonly<Record<string, string>>): void;
}

export interface Session {
  /** The secret in the browser's cookie. */
  readonly key: string;
  /** The secret that its requests for data need as well (`page-key.ts`). */
  readonly pageKey: string;
  readonly login: Login;
  readonly routes: PersonalRoutes;
  /** The browser's address at the sign-in. */
  readonly address: string;
  readonly startMs: number;
  usedMs: number;
  timer?: ScheduledCall;
}

/** The people who are signed in to one cluster. */
export class Sessions {
  readonly cluster: RecordedCluster;
  private readonly options: SessionOptions;
  private readonly byKey = new Map<string, Session>();
  private issuerLoggedMs = 0;

  constructor(cluster: RecordedCluster, options: SessionOptions) {
    this.cluster = cluster;
    this.options = options;
  }

  get nowMs(): number {
    return this.cluster.target.runtime.wallMs();
  }

  /** Starts a session. Throws a `Failure` if there are too many. */
  open(login: Login, address: string): Session {
    const { maxSessions } = this.options;
    const own = this.sessionsOf(login).sort((a, b) => a.usedMs - b.usedMs);
    if (own.length >= (this.byKey.size >= maxSessions ? 1 : MAX_PER_PERSON)) this.end(own[0], "replaced");
    if (this.byKey.size >= maxSessions)
      throw new Failure(
        `The console has reached its limit of ${maxSessions} sessions.`,
        "Try again later, or raise --max-sessions.",
      );
    const routes = new PersonalRoutes(this.cluster, login, {
      onAction: (detail) => this.log("change", login, { address, detail }),
      onRefreshDue: () => this.refresh(session),
    });
    const session: Session = {
      key: randomBytes(32).toString("base64url"),
      pageKey: randomBytes(16).toString("base64url"),
      login,
      routes,
      address,
      startMs: this.nowMs,
      usedMs: this.nowMs,
    };
    this.byKey.set(session.key, session);
    this.log("sign-in", login, { address });
    this.refresh(session);
    this.scheduleCheck(session);
    return session;
  }

  /** Returns the session for a request, or null if it has ended. */
  async use(key = ""): Promise<Session | null> {
    const session = this.byKey.get(key);
    if (session === undefined || this.endIfExpired(session)) return null;
    // A session without requests has not been checked.
    if (this.nowMs - session.usedMs > CHECK_MS) await this.attempt(session, () => verify(session));
    else await this.attempt(session, async () => session.login.runtime.currentToken?.());
    session.usedMs = this.nowMs;
    return this.byKey.get(key) ?? null;
  }

  /** Ends all sessions of a person, so that signing out also covers a lost laptop. */
  signOut(login: Login): void {
    for (const session of this.sessionsOf(login)) this.end(session, "signed out");
  }

  log(event: string, { name: user, id }: Pick<Login, "name" | "id">, fields: Readonly<Record<string, string>>): void {
    const { name: cluster } = this.cluster;
    this.options.log({
      time: new Date(this.nowMs).toISOString(),
      event,
      ...(cluster && { cluster }),
      user,
      id,
      ...fields,
    });
  }

  close(): void {
    for (const session of this.byKey.values()) this.end(session, "the console stops");
  }

  private sessionsOf({ id }: Login): Session[] {
    return [...this.byKey.values()].filter(({ login }) => login.id === id);
  }

  private scheduleCheck(session: Session): void {
    session.timer = this.cluster.target.runtime.later(CHECK_MS, () => this.check(session), false);
  }

  /** Apache Kafka keeps serving connections after a new password or a deletion, so the login is tried again. */
  private async check(session: Session): Promise<void> {
    if (this.endIfExpired(session)) return;
    this.scheduleCheck(session);
    const { routes, usedMs } = session;
    if (this.nowMs - usedMs > CHECK_MS && routes.streams.size === 0) routes.suspend();
    else await this.attempt(session, () => verify(session).then(() => routes.refresh()));
  }

  private refresh(session: Session): void {
    void this.attempt(session, () => session.routes.refresh());
  }

  /** Ends the session if its login is rejected. It outlasts any other failure, which its pages report themselves. */
  private async attempt(session: Session, work: () => Promise<unknown>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!(error instanceof Failure)) this.end(session, `internal error: ${(error as Error).stack}`);
      else if (error.code === "SIGNED_OUT") this.end(session, "the login is no longer valid");
      else if (error.code === "ISSUER_UNAVAILABLE" && this.nowMs - this.issuerLoggedMs >= CHECK_MS) {
        this.issuerLoggedMs = this.nowMs;
        this.log("issuer-failed", session.login, { reason: error.message });
      }
    }
  }

  private endIfExpired(session: Session): boolean {
    const isExpired = this.nowMs >= Math.min(session.startMs + this.options.sessionMs, session.usedMs + IDLE_MS);
    if (isExpired) this.end(session, "expired");
    return isExpired;
  }

  private end({ key, timer, routes, login, address }: Session, reason: string): void {
    if (!this.byKey.delete(key)) return;
    timer?.cancel();
    routes.close();
    this.log("sign-out", login, { address, reason });
  }
}

/** If the login cannot be checked, the session loses its connections, so that it must log in to read anything more. */
async function verify({ login, routes }: Session): Promise<void> {
  try {
    await login.verify();
  } catch (error) {
    routes.disconnect();
    throw error;
  }
}
