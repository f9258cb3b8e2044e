import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, type TestContext, test } from "node:test";
import { until } from "../../support/cluster.ts";
import { freePorts } from "../../support/node-group.ts";
import { repositoryRoot } from "../../support/repository.ts";
import { PASSWORD } from "../../support/team-cluster.ts";
import { CLIENT_SECRET, type Issuer, openTeam, singleSignOnStory, TOKEN_SECONDS } from "./story.ts";

const VERSION = "26.7.3";
const folder = mkdtempSync(join(tmpdir(), "holdfast-keycloak-"));
let base = "";
let stop = async (): Promise<unknown> => undefined;

before(async () => {
  const artifact = `-Dartifact=org.keycloak:keycloak-quarkus-dist:${VERSION}:tar.gz`;
  execFileSync("mvn", ["-q", "-B", "dependency:copy", artifact, "-DoutputDirectory=."], { cwd: folder });
  execFileSync("tar", ["xzf", `keycloak-quarkus-dist-${VERSION}.tar.gz`, "--strip-components=1"], { cwd: folder });
  const [port] = (await freePorts(1)).http;
  base = `http://127.0.0.1:${port}`;
  const env = {
    ...process.env,
    KC_BOOTSTRAP_ADMIN_USERNAME: "root",
    KC_BOOTSTRAP_ADMIN_PASSWORD: PASSWORD,
    JAVA_OPTS_APPEND: "-XX:TieredStopAtLevel=1",
  };
  const args = ["start-dev", "--http-host=127.0.0.1", `--http-port=${port}`, "--log-level=error"];
  const server = spawn(join(folder, "bin/kc.sh"), args, { env, stdio: ["ignore", 2, 2] });
  const ended = once(server, "exit");
  stop = async () => server.kill() && ended;
  await until(
    "Keycloak is ready",
    600_000,
    async () => server.exitCode !== null || (await fetch(`${base}/realms/master`)).ok,
  );
});
after(async () => {
  await stop();
  rmSync(folder, { recursive: true, force: true });
});

async function administer(path: string, content: object): Promise<void> {
  const body = new URLSearchParams({
    grant_type: "password",
    client_id: "admin-cli",
    username: "root",
    password: PASSWORD,
  });
  const login = await fetch(`${base}/realms/master/protocol/openid-connect/token`, { method: "POST", body });
  const { access_token } = (await login.json()) as { access_token: string };
  const headers = { Authorization: `Bearer ${access_token}`, "Content-Type": "application/json" };
  const response = await fetch(`${base}/admin/realms${path}`, {
    method: "POST",
    headers,
    body: JSON.stringify(content),
  });
  assert.ok(response.ok, await response.text());
}

/** Creates a realm with the client that the guide offers. */
async function startIssuer(_: TestContext, origin: string): Promise<Issuer> {
  const realm = `staff-${new URL(origin).port}`;
  const client = readFileSync(join(repositoryRoot(), "deploy/keycloak-client.json"), "utf8");
  const person = { username: "ann", firstName: "Ann", lastName: "Lee", email: "ann@example.com", enabled: true };
  await administer("", {
    ...{ realm, enabled: true, accessTokenLifespan: TOKEN_SECONDS, revokeRefreshToken: true },
    clients: [{ ...JSON.parse(client.replaceAll("https://kafka.example.com", origin)), secret: CLIENT_SECRET }],
    groups: [{ name: "billing" }],
    users: [{ ...person, groups: ["/billing"], credentials: [{ type: "password", value: PASSWORD }] }],
  });
  const url = `${base}/realms/${realm}`;
  return {
    url,
    jwksUrl: `${url}/protocol/openid-connect/certs`,
    endSessions: () => administer(`/${realm}/logout-all`, {}),
  };
}

for (const engine of ["holdfast", "kafka"] as const)
  test(`a person signs in at Keycloak, gets new tokens and signs out, on ${engine}`, async (context) =>
    singleSignOnStory(await openTeam(context, { startIssuer, engine, hasCertificate: true })));
