import type { Context } from "hono";
import { html } from "hono/html";
import { sendStaticPage } from "../built-files.ts";
import { contentSecurityPolicy, SIGN_IN_PATH } from "../guard.ts";
import { prefixOf } from "./paths.ts";

export interface SignInPage {
  readonly cluster: string;
  readonly clusters: readonly string[];
  /** The page to open afterwards. */
  readonly next: string;
  readonly hasForm: boolean;
  readonly hasIssuer: boolean;
  readonly username?: string;
  readonly problem?: string;
}

export function sendSignInPage(context: Context, page: SignInPage): Promise<Response> {
  // With `no-referrer`, browsers would not name the origin of the form.
  context.header("Referrer-Policy", "same-origin");
  return sendStaticPage(context, "Sign in", content(page), (shell) =>
    contentSecurityPolicy(shell).replace("form-action 'none'", "form-action 'self'"),
  );
}

function content({
  cluster,
  clusters,
  next,
  hasForm,
  hasIssuer,
  username = "",
  problem,
}: SignInPage): ReturnType<typeof html> {
  const [path, query] = [prefixOf(cluster) + SIGN_IN_PATH, `?next=${encodeURIComponent(next)}`];
  const others = clusters
    .filter((name) => name !== cluster)
    .map((name) => html` <a href="${prefixOf(name)}/overview">${name}</a>`);
  const form = html`<form class="form" method="post" action="${path}${query}">
    <label class="field"><span>User name</span><input name="username" value="${username}" autocomplete="username"
      autocapitalize="none" spellcheck="false" required ${hasIssuer || username ? "" : "autofocus"}></label>
    <label class="field"><span>Password</span><input name="password" type="password" autocomplete="current-password"
      required ${username ? "autofocus" : ""}></label>
    <button type="submit" class="primary">Sign in</button>
  </form>`;
  return html`
    <h1>Sign in${cluster && ` to ${cluster}`}</h1>
    ${problem && html`<p class="note is-amber" role="alert">${problem}</p>`}
    ${hasIssuer && html`<a class="button" href="${path}/sso${query}">Continue with single sign-on</a>`}
    ${hasForm && html`<p class="muted">${hasIssuer ? "Or use" : "Use"} your login to the brokers.</p>${form}`}
    ${others.length > 0 && html`<p class="muted">Other clusters:${others}</p>`}`;
}
