import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { request } from "node:http";
import { createServer } from "node:https";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Page } from "playwright-core";
import type { EngineName } from "../../../src/cluster/engine.ts";
import { CertificateAuthority } from "../../../src/cluster/security/certificates.ts";
import { ALLOWED_URLS } from "../../../src/cluster/security/oauth-clients.ts";
import { until } from "../../support/cluster.ts";
import { startMain } from "../../support/main-process.ts";
import { freePorts } from "../../support/node-group.ts";
import { PASSWORD, TeamCluster } from "../../support/team-cluster.ts";
import { launch } from "../browser.ts";
import { HANG_MS, pageErrors, watchPage } from "../pages.ts";

export const CLIENT_SECRET = "secret+of/the:console";
export const TOKEN_SECONDS = 10;

/** An issuer on loopback with the client `holdfast-console`, and the user `ann` in the group `/billing`. */
export interface Issuer {
  readonly url: string;
  readonly jwksUrl: string;
  /** Ends the user's sessions at the issuer, as its administrator would. */
  endSessions(): Promise<void>;
}

export interface Team {
  readonly page: Page;
  readonly cluster: TeamCluster;
  readonly issuer: Issuer;
  readonly origin: string;
}

interface TeamOptions {
  startIssuer(context: TestContext, consoleOrigin: string): Promise<Issuer>;
  readonly engine?: EngineName;
  /** Whether the console has its own certificate, instead of a proxy that rewrites the Host header. */
  readonly hasCertificate?: boolean;
}

export async function openTeam(
  context: TestContext,
  { startIssuer, engine, hasCertificate }: TeamOptions,
): Promise<Team> {
  const [publicPort, innerPort] = (await freePorts(2)).http;
  // To the browser, the issuer at 127.0.0.1 is another site.
  const origin = `https://localhost:${publicPort}`;
  const issuer = await startIssuer(context, origin);
  if (engine === "kafka")
    process.env.JDK_JAVA_OPTIONS = `${process.env.JDK_JAVA_OPTIONS ?? ""} -D${ALLOWED_URLS}=${issuer.jwksUrl}`;
  const cluster = await TeamCluster.start({ issuer, engine });
  context.after(() => cluster.nodes.end());
  const grant = `acl create --principal ${engine === "kafka" ? "User:ann" : "Group:/billing"} --operation read --topic orders`;
  await cluster.run("topic create orders", "topic create payroll", "produce orders green-tea", grant);
  const { key, certificate: cert } = new CertificateAuthority("Test").issue("console", ["localhost"]);
  const pem = join(cluster.nodes.directory, "console.pem");
  writeFileSync(pem, key + cert);
  const options = `--sign-in both --oidc-issuer ${issuer.url} --oidc-client-id holdfast-console --public-url ${origin}`;
  const listener = hasCertificate
    ? [`--port=${publicPort}`, "--tls-cert", pem, "--tls-key", pem]
    : [`--port=${innerPort}`];
  const server = startMain(
    [
      "console",
      ...cluster.options,
      ...options.split(" "),
      "--oidc-param=scope=openid profile",
      "--oidc-param=ui_locales=en",
      ...listener,
    ],
    {
      HOLDFAST_OIDC_CLIENT_SECRET: CLIENT_SECRET,
    },
  );
  context.after(() => server.child.kill() && server.ended);
  assert.deepEqual(await server.lines(1), [`Console ${origin}/`]);
  if (!hasCertificate) {
    const proxy = createServer({ key, cert }, (incoming, outgoing) => {
      const {
        method,
        url: path,
        headers: { host: _, ...headers },
      } = incoming;
      const inner = request({ host: "127.0.0.1", port: innerPort, method, path, headers, agent: false }, (response) =>
        response.pipe(outgoing.writeHead(Number(response.statusCode), response.headers)),
      );
      incoming.pipe(inner.on("error", () => outgoing.destroy()));
    });
    await once(proxy.listen(publicPort, "127.0.0.1"), "listening");
    context.after(() => proxy.close().closeAllConnections());
  }
  const browser = await launch();
  context.after(() => browser.close());
  const page = await browser.newPage({ baseURL: origin, ignoreHTTPSErrors: true, reducedMotion: "reduce" });
  watchPage(page, /status of 40[1349]|ERR_/);
  return { page, cluster, issuer, origin };
}

/** Fills in the form of the console or the issuer. */
export async function enterPassword(page: Page, username: string, password = PASSWORD): Promise<void> {
  await page.locator("[name=username]").fill(username);
  await page.locator("[name=password]").fill(password);
  await page.keyboard.press("Enter");
}

export async function signOut(page: Page, name: string): Promise<void> {
  await page.getByRole("button", { name: `Signed in as ${name}` }).press("Enter");
  await page.getByRole("button", { name: "Sign out" }).press("Enter");
  await page.getByRole("link", { name: "Continue with single sign-on" }).waitFor();
}

/** Follows a link, works beyond the first token, signs out, and is later removed at the issuer. */
export async function singleSignOnStory({ page, cluster, issuer, origin }: Team): Promise<void> {
  const followLink = async (): Promise<void> => {
    await page.goto(`data:text/html,<a href="${origin}/topics?topic=orders">chat</a>`);
    await page.getByText("chat").click();
  };
  const signIn = async (): Promise<void> => {
    await followLink();
    await page.getByRole("link", { name: "Continue with single sign-on" }).press("Enter");
    await page.waitForURL(({ href }) => href.startsWith(issuer.url));
    await enterPassword(page, "ann");
    await page.getByText("green-tea").first().waitFor();
  };
  await signIn();
  const expiryMs = Date.now() + TOKEN_SECONDS * 1000;
  const cookies = await page.context().cookies(origin);
  assert.deepEqual(
    cookies.map(({ secure, httpOnly }) => secure && httpOnly),
    [true],
  );
  const { headers } = await withPageKey(page);
  assert.match(await (await page.request.get("/api/topics", { headers })).text(), /^(?!.*payroll).*orders/s);
  await until("the first token has expired", HANG_MS, async () => Date.now() > expiryMs);
  await cluster.run("produce orders plum-jam");
  await followLink();
  await page.getByText("plum-jam").first().waitFor();
  for (let poll = 0; poll < 2; poll++)
    assert.match(await (await page.request.get("/api/status", { headers })).text(), /"hasController":true/);
  await signOut(page, "ann");
  await page.context().addCookies(cookies);
  assert.equal((await page.request.get("/api/topics", { headers })).status(), 401);
  // The issuer asks for the password again, so its session has ended too.
  await signIn();
  await issuer.endSessions();
  await page.getByText("Your session has ended.").waitFor();
  assert.deepEqual(pageErrors, []);
}

/** Returns the options with which a request gets data like the page itself. */
export async function withPageKey(page: Page): Promise<{ headers: Record<string, string> }> {
  return { headers: { "Holdfast-Page-Key": String(await page.evaluate('localStorage["holdfast.page-keys"]')) } };
}
