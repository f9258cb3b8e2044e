import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { createServer } from "node:http";
import { type TestContext, test } from "node:test";
import { listen } from "../../support/mock-s3.ts";
import { unlessAllVariants } from "../../support/variants.ts";
import { checkEachLook, type Look } from "../looks.ts";
import { pageErrors } from "../pages.ts";
import {
  CLIENT_SECRET,
  enterPassword,
  type Issuer,
  openTeam,
  signOut,
  singleSignOnStory,
  TOKEN_SECONDS,
} from "./story.ts";

const LOOKS = [390, 1280].flatMap((width) =>
  (["dark", "light"] as const).map((colorScheme): Look => ({ width, height: 800, colorScheme })),
);
const FORM = '<form method="post"><input name="username"><input name="password"><button>Go</button></form>';
const CONFIRM = '<button id="yes" form="op.logoutForm" name="logout" value="yes"></button><script>yes.click()</script>';

let isIssuerDown = false;
let nameAtIssuer = "ann";

/** The library's own pages load fonts from the internet, so this issuer has others. */
async function startIssuer(context: TestContext, origin: string): Promise<Issuer> {
  const { default: Provider } = await import(String("oidc-provider"));
  const server = createServer();
  const url = `http://127.0.0.1:${await listen(context, server)}`;
  const [clientId, resource, claims] = [
    "holdfast-console",
    "urn:example:kafka",
    { preferred_username: "ann", groups: ["/billing"] },
  ];
  const provider = new Provider(url, {
    jwks: { keys: [generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" })] },
    clients: [
      {
        client_id: clientId,
        client_secret: CLIENT_SECRET,
        grant_types: ["authorization_code", "refresh_token"],
        redirect_uris: [`${origin}/sign-in/callback`],
        post_logout_redirect_uris: [`${origin}/sign-in`],
      },
    ],
    claims: { profile: ["preferred_username"], email: ["email"] },
    findAccount: (_: unknown, sub: string) => ({
      accountId: sub,
      claims: () => ({ sub, preferred_username: nameAtIssuer }),
    }),
    extraTokenClaims: () => claims,
    issueRefreshToken: () => true,
    rotateRefreshToken: true,
    pkce: { required: () => true },
    renderError: (response: object, body: object) => Object.assign(response, { body }),
    ttl: { AccessToken: TOKEN_SECONDS, Grant: 600, IdToken: 600, Interaction: 600, RefreshToken: 600, Session: 600 },
    features: {
      devInteractions: { enabled: false },
      revocation: { enabled: true },
      rpInitiatedLogout: {
        logoutSource: (response: object, form: string) => Object.assign(response, { body: form + CONFIRM }),
      },
      resourceIndicators: {
        defaultResource: () => resource,
        useGrantedResource: () => true,
        getResourceServerInfo: () => ({ scope: "", audience: "kafka", accessTokenFormat: "jwt" }),
      },
    },
  });
  const serve = provider.callback();
  let grantId = "";
  server.on("request", async (request, response) => {
    if (isIssuerDown) return response.destroy();
    if (!request.url?.startsWith("/interaction/")) return serve(request, response);
    if (request.method === "GET") return response.setHeader("Content-Type", "text/html").end(FORM);
    const grant = new provider.Grant({ accountId: "1", clientId });
    grant.addOIDCScope("openid profile email");
    grantId = await grant.save();
    return provider.interactionFinished(request, response, { login: { accountId: "1" }, consent: { grantId } });
  });
  return { url, jwksUrl: `${url}/jwks`, endSessions: async () => (await provider.Grant.find(grantId)).destroy() };
}

test("behind a TLS proxy", async (context) => {
  const team = await openTeam(context, { startIssuer });
  const { page, cluster } = team;
  await context.test("a person signs in at the issuer, gets new tokens, and signs out", () => singleSignOnStory(team));

  await context.test("a response of the issuer counts only in the browser that asked for it", async () => {
    const response = await page.request.get("/sign-in/callback?code=a&state=b");
    assert.match(await response.text(), /began in another browser/);
    const start = await page.request.get("/sign-in/sso", { maxRedirects: 0 });
    assert.match(start.headers().location, /scope=openid\+profile&ui_locales=en&.*code_challenge=/);
  });

  await context.test(
    "a person with a password learns which rights are missing, and is not polled into the audit log",
    async () => {
      await cluster.run("acl create --principal User:filed --operation read --topic orders");
      await page.goto("/topics?topic=orders");
      await enterPassword(page, "filed", "wrong");
      await page.getByText("The user name or password is wrong.").waitFor();
      await checkEachLook(page, "sign-in", LOOKS);
      await enterPassword(page, "filed");
      const produce = page.getByTitle("Needs Write on topic orders");
      await produce.waitFor();
      await checkEachLook(page, "signed-in", LOOKS);
      await produce.press("Enter");
      await page.getByRole("dialog").getByText("User:filed --operation write --topic orders").waitFor();
      await checkEachLook(page, "forbidden", LOOKS);
      let polls = 0;
      await page.goto("/topics?topic=payroll");
      await page.getByText("lacks Describe on topic payroll").first().waitFor();
      page.on("request", (request) => (polls += Number(request.url().endsWith("/api/topics/payroll"))));
      for (let count = 0; count < 2; count++) await page.waitForRequest("**/api/status");
      assert.equal(polls, 0);
      await page.getByRole("link", { name: "Course" }).click();
      await page.waitForURL(/\/tab\/#/);
      await page.goto("/");
      await page.getByText("no consumer groups that you may describe").first().waitFor();
      await checkEachLook(page, "own-overview", LOOKS);
      await signOut(page, "filed");
      assert.deepEqual(pageErrors, []);
    },
  );

  await context.test(
    "a rename ends a session, and an outage of the issuer is named as such",
    { skip: unlessAllVariants },
    async () => {
      const start = page.getByRole("link", { name: "Continue with single sign-on" });
      await page.context().clearCookies();
      await start.click();
      await page.getByRole("button", { name: "Go" }).click();
      await page.getByText("Throughput").first().waitFor();
      assert.match((await page.request.get("/sign-in/callback?code=a&state=b")).url(), /overview$/);
      nameAtIssuer = "anna";
      await start.click();
      await page.getByText("Throughput").first().waitFor();
      isIssuerDown = true;
      await page.getByText("Issuer lost").waitFor();
      await page.getByText("Your token cannot be renewed").first().waitFor();
      await page.getByText(/No broker|Start the brokers/).waitFor({ state: "detached" });
      await signOut(page, "anna");
      await page.getByText("the issuer did not confirm it").waitFor();
    },
  );
});
