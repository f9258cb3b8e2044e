import { createHash } from "node:crypto";
import type { HttpBindings } from "@hono/node-server";
import type { Context, MiddlewareHandler } from "hono";
import { getCookie, setCookie } from "hono/cookie";
import { isSameSecret } from "../../runtime/http/same-secret.ts";
import { PAGE_KEY_FRAGMENT, PAGE_KEY_HEADER, PAGE_KEY_PARAMETER, PAGE_KEY_SEPARATOR } from "../page-key.ts";
import { CLUSTERS_PATH } from "../shapes.ts";
import { isFromOtherUser } from "./socket-owner.ts";
import { derivedSecret, redeemTicket } from "./token-secrets.ts";

export const SIGN_IN_PATH = "/sign-in";

const DATA_PATH = new RegExp(`^(${CLUSTERS_PATH}/[^/]+)*/(api|scratch)(/|$)`);
const CANONICAL_LOOPBACK_HOSTS = new Set(["localhost", "127.0.0.1", "[::1]"]);

/**
 * Content security policy that forbids inline scripts and styles, connections to other hosts, and
 * embedding in frames.
 */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "font-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join("; ");

/**
 * Returns the content security policy of a page with an inline style. The policy allows only that
 * style.
 */
export function contentSecurityPolicy(html: string): string {
  const [, style] = /<style>(.*?)<\/style>/s.exec(html) ?? [];
  if (style === undefined) return POLICY;
  const digest = createHash("sha256").update(style).digest("base64");
  return POLICY.replace("style-src 'self'", `style-src 'self' 'sha256-${digest}'`);
}

/**
 * Content security policy for worker threads, which run user code or simulated brokers. The
 * brokers' codecs are compiled at runtime. These threads have no access to the page or the network.
 */
const THREAD_POLICY = "default-src 'none'; script-src 'unsafe-eval'";
const THREAD_FILE = /^\/(tab\/releases\/[\w.+-]+\/)?(assets\/(filter|program)-worker-[\w-]+|tab-worker)\.js$/;

export interface GuardOptions {
  readonly host: string;
  /**
   * Token that each request must contain. Null if none is required, which is allowed only on
   * loopback and without credentials, or if people sign in.
   */
  readonly token: string | null;
  /** Address at which browsers reach the console, if it is not the one that it listens on. */
  readonly publicUrl?: URL | undefined;
  /** Whether browsers use HTTPS. */
  readonly isSecure?: boolean;
}

/**
 * Returns whether `host` is exactly localhost, 127.0.0.1 or ::1. This is deliberately stricter than
 * `isLoopback` in src/core/base/network-address.ts, which accepts all of 127.0.0.0/8.
 */
export function isCanonicalLoopbackHost(host: string): boolean {
  return CANONICAL_LOOPBACK_HOSTS.has(host) || host === "::1";
}

/**
 * Returns middleware that rejects unauthorized requests. On loopback addresses, the Host header
 * must be a loopback name or the public one, which prevents DNS rebinding. If there is a token, it is required.
 * Requests from other sites are always rejected (Origin, Sec-Fetch-Site).
 */
export function guard({ host, token, publicUrl, isSecure }: GuardOptions): MiddlewareHandler {
  return async (context, next) => {
    // People see these responses instead of a page, so they are plain text.
    const refuse = (status: 401 | 403 | 415, code: string, text: string): Response =>
      context.text(`${text}\n`, status, { "Holdfast-Error-Code": code });
    const authority = context.req.header("host") ?? "";
    if (
      isCanonicalLoopbackHost(host) &&
      authority !== publicUrl?.host &&
      !CANONICAL_LOOPBACK_HOSTS.has(authority.replace(/:\d+$/, ""))
    )
      return refuse(
        403,
        "WRONG_HOST",
        "The console accepts only requests to localhost, 127.0.0.1 or [::1]. Behind a proxy, start it with --public-url.",
      );
    const origin = context.req.header("origin");
    if (origin !== undefined && ![`http://${authority}`, `https://${authority}`, publicUrl?.origin].includes(origin))
      return refuse(
        403,
        "CROSS_SITE",
        "Requests from other sites are rejected. Behind a proxy, start the console with --public-url.",
      );
    const site = context.req.header("sec-fetch-site");
    const isNavigation = context.req.header("sec-fetch-mode") === "navigate" && context.req.method === "GET";
    if ((site === "cross-site" || site === "same-site") && !isNavigation)
      return refuse(403, "CROSS_SITE", "Requests from other sites are rejected.");
    if (token !== null) {
      // Cookies ignore the port, so each console of a host needs its own name.
      const name = `holdfast_token_${/:(\d+)$/.exec(authority)?.[1] ?? ""}`;
      const [cookie, key] = [derivedSecret(token, "cookie"), derivedSecret(token, "page key")];
      const login: Partial<Record<string, string>> = context.req.path === "/login" ? context.req.query() : {};
      const { token: offered, ticket = "" } = login;
      // Other users can read a ticket in the process list, and be faster than the browser. A proxy may be any user.
      const socket = (context.env as Partial<HttpBindings> | undefined)?.incoming?.socket;
      if (ticket !== "" && publicUrl === undefined && socket !== undefined && isFromOtherUser(socket))
        return refuse(
          401,
          "TOKEN_REQUIRED",
          "This link is only for the user who started the console: open the address that it printed at startup.",
        );
      if (isSameSecret(offered, token) || (ticket !== "" && redeemTicket(token, ticket))) {
        setCookie(context, name, cookie, { httpOnly: true, sameSite: "Lax", path: "/", secure: isSecure === true });
        return context.redirect(`/${PAGE_KEY_FRAGMENT}${key}`, 303);
      }
      const isBrowser = ticket === "" && isSameSecret(getCookie(context, name), cookie) && hasPageKey(context, key);
      if (!isBrowser && !isSameSecret(/^Bearer (.*)/.exec(context.req.header("authorization") ?? "")?.[1], token))
        return refuse(
          401,
          "TOKEN_REQUIRED",
          `${ticket === "" ? "A token is required" : "This link has expired or was already used"}: open the address that the console printed at startup.`,
        );
    }
    const needsJson = context.req.method === "POST" && context.req.path !== SIGN_IN_PATH;
    if (needsJson && !(context.req.header("content-type") ?? "").startsWith("application/json"))
      return refuse(415, "INVALID_REQUEST", "The request's Content-Type must be application/json.");
    context.header("Content-Security-Policy", THREAD_FILE.test(context.req.path) ? THREAD_POLICY : POLICY);
    context.header("X-Content-Type-Options", "nosniff");
    context.header("Referrer-Policy", "no-referrer");
    context.header("Cross-Origin-Resource-Policy", "same-origin");
    context.header("Cache-Control", "no-store");
    await next();
    return undefined;
  };
}

/** Returns whether the request has this key of the page's, or needs none because it only opens a page. */
export function hasPageKey({ req }: Context, key: string): boolean {
  if (!DATA_PATH.test(req.path)) return true;
  const offered = req.header(PAGE_KEY_HEADER) ?? req.query(PAGE_KEY_PARAMETER) ?? "";
  return offered.split(PAGE_KEY_SEPARATOR).some((each) => isSameSecret(each, key));
}
