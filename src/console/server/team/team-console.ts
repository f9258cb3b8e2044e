import { randomBytes } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { type Context, Hono, type Next } from "hono";
import { bodyLimit } from "hono/body-limit";
import { deleteCookie, getCookie, getSignedCookie, setCookie, setSignedCookie } from "hono/cookie";
import type { CookieOptions } from "hono/utils/cookie";
import { ExitCode, Failure } from "../../../runtime/failure.ts";
import { PAGE_KEY_FRAGMENT } from "../../page-key.ts";
import { addPages } from "../built-files.ts";
import type { ClusterTarget } from "../cluster-pages.ts";
import { ConsoleFeed } from "../feed/feed.ts";
import { type GuardOptions, guard, hasPageKey, SIGN_IN_PATH } from "../guard.ts";
import { HistoryRecorder } from "../history-recorder.ts";
import { rejectUnknownCluster } from "../unknown-cluster.ts";
import { LoginThrottle } from "./login-throttle.ts";
import { type Login, passwordLogin, signedOut } from "./logins.ts";
import { clusterNameOf, pageAfterSignIn, pathWithinCluster, prefixOf } from "./paths.ts";
import { type SessionOptions, Sessions } from "./sessions.ts";
import { type SignInPage, sendSignInPage } from "./sign-in-page.ts";
import { type Attempt, type IssuerOptions, SingleSignOn } from "./single-sign-on.ts";

const CALLBACK_PATH = `${SIGN_IN_PATH}/callback`;
const ATTEMPT_SECONDS = 900;
const MAX_FORM_BYTES = 8 * 1024;
const MAX_NAME_CHARS = 255;
const NOBODY = { name: "", id: "" };
const STILL_AT_ISSUER =
  "You are signed out here, but the issuer did not confirm it. Sign out there too, or whoever uses this browser can sign in as you.";

export interface SignInOptions extends SessionOptions {
  readonly takesPasswords: boolean;
  readonly issuer?: IssuerOptions | undefined;
}

/** The cluster to which a person signs in, and the page to open afterwards. */
interface Destination {
  readonly cluster: string;
  readonly next: string;
}

/** A console to which each person signs in with their own login to the brokers. */
export class TeamConsole {
  readonly app = new Hono({ getPath: pathWithinCluster });
  private readonly sessions = new Map<string, Sessions>();
  private readonly throttle = new LoginThrottle();
  private readonly cookieSecret = randomText();
  private readonly address: GuardOptions;
  private readonly options: SignInOptions;

  constructor(served: readonly ClusterTarget[], address: GuardOptions, options: SignInOptions) {
    for (const cluster of served) requireSasl(cluster);
    this.address = address;
    this.options = options;
    const clusters = served.map(({ name }) => name).filter(Boolean);
    for (const each of served) {
      const [feed, recorder] = [new ConsoleFeed(each.target), new HistoryRecorder(each.target)];
      feed.startRecording();
      feed.recordFindings();
      if (each.discoversEvents) feed.discoverEvents();
      recorder.start();
      this.sessions.set(each.name, new Sessions({ ...each, feed, recorder, clusters }, options));
    }
    const { app } = this;
    app.use(guard(address), async (context, next) => (await rejectUnknownCluster(context, clusters)) ?? next());
    app.get(SIGN_IN_PATH, (context) => this.showSignIn(context));
    if (options.takesPasswords)
      app.post(SIGN_IN_PATH, bodyLimit({ maxSize: MAX_FORM_BYTES }), (context) => this.checkPassword(context));
    if (options.issuer !== undefined) this.addIssuerRoutes(new SingleSignOn(options.issuer));
    app.use((context, next) => (context.req.path.startsWith("/assets/") ? next() : this.serve(context, next)));
    app.get("/", async (context, next) =>
      context.req.url.includes("?") ? next() : context.redirect(this.destinationOf(context).next),
    );
    addPages(app);
  }

  close(): void {
    for (const sessions of this.sessions.values()) {
      sessions.close();
      sessions.cluster.feed.close();
      sessions.cluster.target.close();
    }
  }

  /** Serves a request that needs a session. */
  private async serve(context: Context, next: Next): Promise<Response | undefined> {
    const { path, method, url } = context.req;
    const { cluster } = this.destinationOf(context);
    const cookie = this.sessionCookie(context, cluster);
    const session = await this.sessionsOf(cluster).use(getCookie(context, cookie));
    const isApi = path.startsWith("/api/");
    if (session === null || (isApi && !hasPageKey(context, session.pageKey))) {
      // A page that has lost its key loads again, and must then get to the sign-in.
      if (session !== null && context.req.header("sec-fetch-mode") !== "navigate")
        deleteCookie(context, cookie, this.cookieOptions());
      const { message: error, code, advice } = signedOut();
      if (isApi) return context.json({ error, code, advice }, 401);
      const { pathname, search } = new URL(url);
      return context.redirect(`${prefixOf(cluster)}${SIGN_IN_PATH}?next=${encodeURIComponent(pathname + search)}`);
    }
    if (path === "/api/sign-out" && method === "POST") return this.signOut(context, cluster, session.login);
    if (isApi) {
      const response = await session.routes.app.fetch(context.req.raw);
      return context.newResponse(response.body, response);
    }
    session.routes.renew();
    context.set("person", session.login);
    await next();
    return undefined;
  }

  private async showSignIn(context: Context): Promise<Response> {
    const to = this.destinationOf(context);
    const cookie = this.sessionCookie(context, to.cluster);
    const key = getCookie(context, cookie);
    if (key === undefined)
      return this.sendPage(
        context,
        context.req.query("issuer") === "failed" ? { ...to, problem: STILL_AT_ISSUER } : to,
      );
    if ((await this.sessionsOf(to.cluster).use(key)) !== null) return context.redirect(to.next);
    deleteCookie(context, cookie, this.cookieOptions());
    return this.sendPage(context, { ...to, problem: "Your session has ended." });
  }

  private async checkPassword(context: Context): Promise<Response> {
    const form = new URLSearchParams(await context.req.text());
    const [username, password] = [form.get("username")?.trim() ?? "", form.get("password") ?? ""];
    const to = { ...this.destinationOf(context), username };
    const sessions = this.sessionsOf(to.cluster);
    const source = { user: username.slice(0, MAX_NAME_CHARS), address: this.addressOf(context) };
    const seconds = Math.ceil(this.throttle.admit(source, sessions.nowMs) / 1000);
    if (seconds > 0) {
      context.status(429);
      context.header("Retry-After", String(seconds));
      return this.sendPage(context, { ...to, problem: `Too many failed attempts. Try again in ${seconds} s.` });
    }
    return this.reportingFailure(context, to, async () => {
      let login: Login | null | undefined;
      try {
        login = await passwordLogin(sessions.cluster.target, username, password);
      } finally {
        if (login !== null) this.throttle.forgive(source);
      }
      if (login !== null) return this.admit(context, to, login);
      throw new Failure("The user name or password is wrong.");
    });
  }

  /** The browser keeps each attempt in a cookie, so that strangers cannot fill the console's memory with them. */
  private addIssuerRoutes(issuer: SingleSignOn): void {
    issuer.check().catch(({ message: reason }: Failure) => {
      for (const sessions of this.sessions.values()) sessions.log("issuer-failed", NOBODY, { reason });
    });
    const cookieFor = (state = ""): string => this.cookieName(`attempt_${state}`);
    this.app.get(`${SIGN_IN_PATH}/sso`, (context) => {
      const attempt = {
        ...this.destinationOf(context),
        state: randomText(),
        nonce: randomText(),
        verifier: randomText(),
      };
      return this.reportingFailure(context, attempt, async () => {
        const url = await issuer.authorizationUrl(this.originOf(context) + CALLBACK_PATH, attempt);
        // Too many abandoned attempts would exceed the limit on a request's headers.
        const earlier = Object.keys(getCookie(context)).filter((name) => name.startsWith(cookieFor()));
        for (const name of earlier.slice(0, -2)) deleteCookie(context, name, this.cookieOptions());
        const options = { ...this.cookieOptions(), maxAge: ATTEMPT_SECONDS };
        await setSignedCookie(context, cookieFor(attempt.state), JSON.stringify(attempt), this.cookieSecret, options);
        return context.redirect(url);
      });
    });
    this.app.get(CALLBACK_PATH, async (context) => {
      const cookie = cookieFor(context.req.query("state"));
      const saved = await getSignedCookie(context, this.cookieSecret, cookie);
      const attempt: (Attempt & Destination) | null = saved ? JSON.parse(saved) : null;
      // The browser's Back button leads here.
      if (attempt === null)
        for (const [name, sessions] of this.sessions)
          if (await sessions.use(getCookie(context, this.sessionCookie(context, name))))
            return context.redirect(pageAfterSignIn(undefined, name));
      return this.reportingFailure(context, attempt ?? this.destinationOf(context), async () => {
        if (attempt === null)
          throw new Failure(
            "This sign-in has expired, or began in another browser or at another address.",
            "Try again.",
          );
        deleteCookie(context, cookie, this.cookieOptions());
        const url = new URL(CALLBACK_PATH + new URL(context.req.url).search, this.originOf(context));
        const { target } = this.sessionsOf(attempt.cluster).cluster;
        return this.admit(context, attempt, await issuer.complete(url, attempt, target));
      });
    });
  }

  private admit(context: Context, { cluster, next }: Destination, login: Login): Response {
    const { key, pageKey } = this.sessionsOf(cluster).open(login, this.addressOf(context));
    setCookie(context, this.sessionCookie(context, cluster), key, this.cookieOptions());
    return context.redirect(next + PAGE_KEY_FRAGMENT + pageKey, 303);
  }

  private async signOut(context: Context, cluster: string, login: Login): Promise<Response> {
    const sessions = this.sessionsOf(cluster);
    sessions.signOut(login);
    // A browser may be signed in to other clusters too, also under other names.
    for (const [name, others] of this.sessions) {
      const cookie = this.sessionCookie(context, name);
      const other = await others.use(getCookie(context, cookie));
      if (other !== null) others.signOut(other.login);
      deleteCookie(context, cookie, this.cookieOptions());
    }
    const atIssuer = await login
      .signOut?.(this.originOf(context) + SIGN_IN_PATH)
      .catch(({ message: reason }: Failure) => {
        sessions.log("issuer-failed", login, { reason });
        return `${prefixOf(cluster)}${SIGN_IN_PATH}?issuer=failed`;
      });
    return context.json({ next: atIssuer ?? prefixOf(cluster) + SIGN_IN_PATH });
  }

  private async reportingFailure(
    context: Context,
    to: Destination & Pick<SignInPage, "username">,
    work: () => Promise<Response>,
  ): Promise<Response> {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      const claimed = { name: to.username?.slice(0, MAX_NAME_CHARS) ?? "", id: "" };
      this.sessionsOf(to.cluster).log("sign-in-failed", claimed, {
        address: this.addressOf(context),
        reason: error.message,
      });
      context.status(error.code === "NO_RESPONSE" ? 503 : 403);
      return this.sendPage(context, { ...to, problem: `${error.message} ${error.advice}` });
    }
  }

  private sendPage(context: Context, page: Destination & Pick<SignInPage, "username" | "problem">): Promise<Response> {
    const { takesPasswords: hasForm, issuer } = this.options;
    return sendSignInPage(context, {
      ...page,
      clusters: [...this.sessions.keys()],
      hasForm,
      hasIssuer: issuer !== undefined,
    });
  }

  private sessionsOf(cluster: string): Sessions {
    return this.sessions.get(cluster) as Sessions;
  }

  private destinationOf({ req }: Context): Destination {
    const cluster = clusterNameOf(req.raw) ?? [...this.sessions.keys()][0];
    return { cluster, next: pageAfterSignIn(req.query("next"), cluster) };
  }

  private originOf({ req }: Context): string {
    return (this.address.publicUrl ?? new URL(req.url)).origin;
  }

  /** Behind a proxy, returns the address that the proxy has appended. A client can forge the ones before it. */
  private addressOf({ req, env }: Context): string {
    const { socket } = (env as { incoming: IncomingMessage }).incoming;
    const isProxied = this.address.publicUrl !== undefined && !("encrypted" in socket);
    const forwarded = isProxied ? req.header("x-forwarded-for")?.split(",").at(-1)?.trim() : undefined;
    return forwarded?.slice(0, MAX_NAME_CHARS) ?? socket.remoteAddress ?? "";
  }

  /** Cookies ignore the port, so each console of a host needs its own name. */
  private sessionCookie(context: Context, cluster: string): string {
    return this.cookieName(`session_${new URL(this.originOf(context)).port}_${cluster}`);
  }

  /** The prefix keeps other hosts of the domain from setting the cookie. */
  private cookieName(name: string): string {
    return `${this.address.isSecure ? "__Host-" : ""}holdfast_${name}`;
  }

  private cookieOptions(): CookieOptions {
    return { httpOnly: true, sameSite: "Lax", path: "/", secure: this.address.isSecure === true };
  }
}

function requireSasl({ name, target }: ClusterTarget): void {
  if (target.runtime.sasl !== undefined) return;
  throw new Failure(
    `--sign-in needs brokers with logins, but the console reaches ${name || target.bootstrapServers} without SASL.`,
    "Give it client properties with security.protocol=SASL_SSL and a login of its own (--command-config).",
    ExitCode.usage,
  );
}

function randomText(): string {
  return randomBytes(32).toString("base64url");
}
