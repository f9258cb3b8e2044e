import assert from "node:assert/strict";
import { after, before, type TestContext, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { reportApplications } from "../../src/admin/applications/applications.ts";
import type { ClientRuntime } from "../../src/admin/client/client-runtime.ts";
import { consoleRegistry } from "../../src/admin/registry/own-registry.ts";
import { SchemaRegistry } from "../../src/admin/registry/schema-registry.ts";
import { ConsoleFeed } from "../../src/console/server/feed/feed.ts";
import { HistoryRecorder } from "../../src/console/server/history-recorder.ts";
import { type MockService, mockService, ok, type Reply } from "../../src/console/server/mock-service.test.support.ts";
import type { NamedCluster } from "../../src/console/server/serve.ts";
import { Target } from "../../src/console/server/target.ts";
import { PersonalRoutes } from "../../src/console/server/team/personal-routes.ts";
import type { SignInOptions } from "../../src/console/server/team/team-console.ts";
import { READ_ONLY_POSTS, type Throughput } from "../../src/console/shapes.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { until } from "../support/cluster.ts";
import { browserHeaders, PASSWORD, postSignIn, signIn, TeamCluster } from "../support/team-cluster.ts";
import { type Headers, HOUR_MS, openTeamConsole, readUntil } from "../support/team-console.ts";

const SCHEMA = { type: "AVRO", schema: '{"type":"fixed","name":"secret","size":1}' };
/** Requests name only "vault". Everything else that a stranger must not learn contains "secret". */
const QUERY = `?topic=vault&group=vault&partition=0&offset=0&kind=preferred&selection={"topic":"vault"}`;
const BODY = {
  ...{ name: "vault", topic: "vault", typed: "vault", partition: 0, dryRun: false, key: "retention.ms", value: "1" },
  ...{ from: "oldest", to: "earliest", count: 2, target: { kind: "all" }, isProtected: true, kind: "preferred" },
  ...{ resourceType: "topic", resourceName: "*", patternType: "literal", principal: "User:eve", host: "*" },
  ...{ operation: "all", permission: "allow", password: "mine", mechanism: "SCRAM-SHA-512", level: "NONE", ms: 1 },
  ...{
    groups: [{ group: "vault", coordinator: 1, state: "Empty" }],
    brokers: [1],
    replicationFactor: 1,
    throttle: "1MB",
  },
  ...{
    config: { "connector.class": "A" },
    changes: {},
    action: "pause",
    type: "AVRO",
    schema: '"int"',
    startOffset: 0,
  },
  ...{ broker: 1, path: "/vault-0", partitions: [0], cursors: [{ partition: 0, first: 0, low: 0, next: 0, end: 1 }] },
};
const BODIES: Readonly<Record<string, object>> = {
  "/api/topics": { name: "mine", partitions: 1, replicas: 1 },
  "/api/quotas": { clients: [{ type: "user", name: "ann" }], name: "producer_byte_rate", value: 1 },
  "/api/messages/merged": { topic: "vault", from: "oldest" },
  "/api/messages/range": { topic: "vault", from: "oldest" },
  "/api/messages/search": { topic: "vault", cursors: BODY.cursors },
  "/api/messages/send": { topic: "vault", value: "tea" },
  "/api/messages/resend": { from: { topic: "vault", partition: 0, offset: 0 }, to: { topic: "vault" } },
  "/api/dead-letters/resend": { topic: "vault", dryRun: false },
};
/** The routes that answer a user without rights, with lists that lack what is forbidden. Any other must deny. */
const FILTERED = [
  "events",
  "rights",
  "status",
  "brokers",
  "brokers/:id/versions",
  "topics",
  "topic-figures",
  "ends",
  "throughput",
  "topics/:name/throttle",
  "groups",
  "group-lags",
  "cluster-lag",
  "resets",
  "groups/:group/undo-reset",
  "transactions",
  "undo",
  "undo/restore",
  "undo/purge",
  "messages/formats",
  "subjects",
];

let cluster: TeamCluster;
let service: MockService;
let serviceCalls = 0;

before(async () => {
  service = await mockService(({ line }) => {
    serviceCalls++;
    return ok(line.includes("/subjects") ? ["secret-value"] : {});
  });
  cluster = await TeamCluster.start();
  for (const name of ["ann", "eve", "leaver", "secret-user"])
    await cluster.run(`user create ${name} --password ${PASSWORD}`);
  for (const name of ["orders", "vault", "secret-topic"])
    await cluster.run(`topic create ${name} --partitions 1`, `produce ${name} ${name === "orders" ? "tea" : "secret"}`);
  await cluster.run(
    ...["vault", "secret-group"].map(
      (group) => `consume secret-topic --group ${group} --from-beginning --max-messages 1`,
    ),
    "consume orders --group vault --from-beginning --max-messages 1",
    ...["topic create secret-gone", "topic delete secret-gone"],
    "acl create --principal User:ann --operation read --topic orders --prefixed",
    "acl create --principal User:ann --operation describe --group vault",
    "acl create --principal User:ann --operation describe --group orders",
  );
});
after(async () => {
  service.close();
  await cluster.nodes.end();
});

function openConsole(
  context: TestContext,
  variants: Partial<NamedCluster>[] = [{}],
  options: Partial<SignInOptions> = {},
) {
  const clustersFor = (runtime: ClientRuntime): NamedCluster[] =>
    variants.map((each) => ({
      ...{ name: "", bootstrapServers: cluster.nodes.bootstrapServers, runtime, connect: service.url },
      http: [{ broker: 1, host: "127.0.0.1", port: cluster.httpPort }],
      schemaRegistry: consoleRegistry([cluster.registryUrl], runtime),
      ...each,
    }));
  return openTeamConsole(context, cluster.runtime, clustersFor, options);
}

function listRoutes(): { method: string; path: string }[] {
  const target = new Target(cluster.nodes.bootstrapServers, null, false);
  const shared = {
    name: "",
    target,
    clusters: [],
    feed: new ConsoleFeed(target),
    recorder: new HistoryRecorder(target),
  };
  const login = { name: "", id: "", runtime: cluster.runtime, verify: async () => {} };
  return new PersonalRoutes(shared, login, { onAction() {}, onRefreshDue() {} }).app.routes.filter(
    ({ path }) => !path.includes("*"),
  );
}

test("every route needs a session and the same origin, and gives a stranger nothing that an administrator has loaded", async (context) => {
  const { url, ask, text, log } = await openConsole(context);
  const [admin, eve] = [await signIn(url, "admin"), await signIn(url, "eve")];
  for (const subject of ["vault", "secret-value"])
    assert.match(await text(admin, `/api/subjects/${subject}/versions`, SCHEMA), /"id"/);
  const [{ id }] = JSON.parse(await text(admin, "/api/undo")).entries;
  let secrets = 0;
  const answered: string[] = [];
  for (const { method, path: pattern } of listRoutes()) {
    const route = `${method} ${pattern}`;
    const path = pattern.replace(":id", "1").replace(/:\w+/, "vault") + QUERY;
    const body = method === "POST" ? (BODIES[pattern] ?? { ...BODY, id }) : undefined;
    assert.equal((await ask({ "Content-Type": "application/json" }, path, body)).status, 401, route);
    assert.equal((await ask({ ...admin, Origin: "https://example.com" }, path, body)).status, 403, route);
    assert.equal((await ask({ ...admin, "Sec-Fetch-Site": "same-site" }, path, body)).status, 403, route);
    const isRead = method === "GET" || READ_ONLY_POSTS.has(pattern);
    // A stream has no end, so the broker's first event stands for one. The next test goes on from there.
    const read = async (headers: Headers): Promise<string> =>
      pattern === "/api/events"
        ? readUntil(await ask(headers, `${path}&since=0`), '"unfenced"')
        : text(headers, path, body);
    if (isRead && (await read(admin)).includes("secret")) secrets++;
    const calls = serviceCalls;
    const response = await read(eve);
    assert.doesNotMatch(response, /secret|INTERNAL_ERROR/, route);
    assert.equal(serviceCalls, calls, route);
    if (!/^{"error".*"code":"\w+_AUTHORIZATION_FAILED"/.test(response)) answered.push(pattern.slice("/api/".length));
  }
  assert.deepEqual(answered, FILTERED);
  assert.ok(secrets >= 15, `Only ${secrets} routes showed the administrator a secret.`);
  assert.deepEqual(
    [...cluster.audited("change"), ...log].filter(
      (each) => each.event === "change" && /eve/.test(each.principal ?? each.user),
    ),
    [],
  );
});

test("events and history have only what the person may describe", async (context) => {
  const { url, ask, text } = await openConsole(context);
  const [admin, ann] = [await signIn(url, "admin"), await signIn(url, "ann")];
  const peakOf = async (headers: Headers): Promise<number> =>
    Math.max(0, ...(JSON.parse(await text(headers, "/api/throughput")) as Throughput).points.map(([, rate]) => rate));
  await peakOf(admin);
  await ask(admin, "/api/messages/send", { topic: "secret-topic", key: null, value: "secret" });
  await until("the record counts", 30_000, async () => (await peakOf(admin)) > 0);
  assert.equal(await peakOf(ann), 0);
  const lagsOf = async (headers: Headers): Promise<number[]> =>
    JSON.parse(await text(headers, "/api/groups/vault")).trends.totals.map(([, lag]: number[]) => lag);
  assert.deepEqual([(await lagsOf(admin)).at(-1), await lagsOf(ann)], [1, [0]]);
  const streams = await Promise.all([admin, ann].map((each) => ask(each, "/api/events?since=0&topic=secret-topic")));
  await ask(admin, "/api/topics/orders/config", { key: "retention.ms", value: "987654321" });
  await cluster.as(cluster.runtime, async (client) => {
    const link = await client.any();
    const member = {
      groupId: "orders",
      groupInstanceId: "one",
      sessionTimeoutMs: 600_000,
      rebalanceTimeoutMs: 600_000,
    };
    await link.call(Apis.JoinGroup, {
      ...member,
      protocolType: "other",
      protocols: [{ name: "any" }],
      reason: "secret-reason",
    });
  });
  await cluster.run("topic create orders-last");
  const [all, own] = await Promise.all(streams.map((each) => readUntil(each, "orders-last")));
  for (const hidden of [/secret-topic/, /secret-group/, /secret-gone/, /retention.ms/, /"action"/]) {
    assert.match(all, hidden);
    assert.doesNotMatch(own, hidden);
  }
  assert.match(own, /^(?!.*secret).*"group":"orders"/s);
  assert.match(await text(ann, "/api/groups/orders"), /^(?!.*secret).*joins/);
});

test("a repeated change gets its first response, but only in the session that made it", async (context) => {
  const { url, text } = await openConsole(context);
  const [admin, eve] = [await signIn(url, "admin"), await signIn(url, "eve")];
  const send = (person: Headers, attempt: string): Promise<string> =>
    text({ ...person, "Holdfast-Attempt": attempt }, "/api/messages/send", { topic: "vault", value: "tea" });
  const first = await send(admin, "one;0");
  assert.match(first, /"offset":\d/);
  assert.equal(await send(admin, "one;100"), first);
  assert.match(await send(eve, "one;0"), /_AUTHORIZATION_FAILED/);
  assert.equal(JSON.parse(await send(admin, "two;0")).offset, JSON.parse(first).offset + 1);
  assert.match(await send(admin, "three"), /Holdfast-Attempt must be ID;AGE_MS/);
});

test("polling repeats no denied request, and a new right applies when the page is loaded", async (context) => {
  const { url, ask, text } = await openConsole(context);
  const ann = await signIn(url, "ann");
  const denialsAfterPolls = async (mark: string): Promise<string[]> => {
    for (const path of [
      "status",
      "brokers",
      "topic-figures",
      "topics/orders",
      "topics/orders/groups?problems=1",
      "topics/vault",
      "groups/vault",
      "cluster-lag",
      "transactions",
      "clients",
      "undo",
      "acls",
      `topics/${mark}`,
    ])
      await text(ann, `/api/${path}`);
    await until("the audit log is written", 30_000, async () =>
      cluster.audited("denied").some(({ resource }) => resource === mark),
    );
    return cluster
      .audited("denied")
      .filter(({ resource }) => !resource.startsWith("mark"))
      .map(({ api }) => api);
  };
  const first = await denialsAfterPolls("mark-1");
  assert.deepEqual((await denialsAfterPolls("mark-2")).slice(first.length), []);
  assert.match(await text(ann, "/api/status"), /"hasController":true/);
  await cluster.run("acl create --principal User:ann --operation describe-configs --topic orders");
  await ask(ann, "/topics");
  assert.match(await text(ann, "/api/topics/orders"), /"configsProblem":null/);
  assert.doesNotMatch((await denialsAfterPolls("mark-3")).slice(first.length).join(), /LogDirs|Quorum/);
});

test("only administrators borrow the console's login to a registry, and each cluster needs its own sign-in", async (context) => {
  const { url, ask, text, log } = await openConsole(context, [
    { name: "a" },
    { name: "b", schemaRegistry: service.url },
  ]);
  const [admin, ann] = [await signIn(`${url}clusters/b/`, "admin"), await signIn(`${url}clusters/b/`, "ann")];
  assert.match(await text(admin, "/clusters/b/api/subjects?names=1"), /secret-value/);
  assert.match(await text(ann, "/clusters/b/api/subjects?names=1"), /lacks Alter on the cluster/);
  await ask(admin, "/clusters/b/api/connectors/mail/act", { action: "pause" });
  assert.match(JSON.stringify(log.at(-1)), /"cluster":"b","user":"admin".*paused connector mail/);
  assert.equal(
    (await ask({ ...admin, Cookie: admin.Cookie.replace("_b=", "_a=") }, "/clusters/a/api/topics")).status,
    401,
  );
  assert.equal((await ask(admin, "/clusters/c/api/topics")).status, 404);
});

test("a session's cookie, which other ports get too, gives no data without that session's key", async (context) => {
  const { url, ask, statuses } = await openConsole(context);
  const [admin, eve] = [await signIn(url, "admin"), await signIn(url, "eve")];
  assert.deepEqual(await statuses({ Cookie: admin.Cookie }, { ...eve, Cookie: admin.Cookie }, admin), [401, 401, 200]);
  const { headers } = await ask({ Cookie: admin.Cookie }, "/api/events");
  assert.match(String(headers.get("set-cookie")), /=; Max-Age=0/, "a page without its key must get to the sign-in");
});

test("a sign-in leads to no other site, shows names as text, and slows down after failures", async (context) => {
  const { url, skip } = await openConsole(context);
  for (const next of ["//example.com", "/\\example.com", "/\t/example.com", "https://example.com", "/a\r\nb"])
    assert.match(
      String((await postSignIn(url, "ann", PASSWORD, `?next=${encodeURIComponent(next)}`)).headers.get("location")),
      /^\/overview#key=[\w-]+$/,
    );
  for (const name of ['"><script>$`', "", "a\0b", "ann,r=x"])
    assert.match(await (await postSignIn(url, name)).text(), /^(?!.*<script).*name or password is wrong/s);
  assert.equal((await postSignIn(url, "a".repeat(10_000))).status, 413);
  for (let count = 0; count < 9; count++) {
    await skip(60_000);
    assert.equal((await postSignIn(url, "ann", "wrong")).status, 403);
  }
  assert.equal((await postSignIn(url, "ann")).status, 429);
  await signIn(url, "eve");
  await skip(60_000);
  await signIn(url, "ann");
});

test("sessions are limited, and end by signing out, by time, and with their user", async (context) => {
  const { url, ask, skip, statuses } = await openConsole(context, [{}], { maxSessions: 6 });
  const anns: Headers[] = [];
  for (let count = 0; count < 6; count++) anns.push(await signIn(url, "ann"));
  const leaver = await signIn(url, "leaver");
  assert.deepEqual(await statuses(anns[0], anns[1], leaver), [401, 200, 200]);
  await assert.rejects(signIn(url, "eve"), /limit of 6 sessions/);
  const stream = await ask(leaver, "/api/events");
  await ask(anns[1], "/api/sign-out", {});
  await cluster.run("user delete leaver");
  await skip(0);
  await stream.text();
  assert.deepEqual(await statuses(anns[1], anns[2], leaver), [401, 401, 401]);
  const [busy, idle] = [await signIn(url, "ann"), await signIn(url, "eve")];
  await skip(0.7 * HOUR_MS);
  await statuses(busy);
  await skip(0.7 * HOUR_MS);
  assert.deepEqual(await statuses(busy, idle), [200, 401]);
  await skip(0.7 * HOUR_MS);
  assert.deepEqual(await statuses(busy), [401]);
});

test("a session ends when the issuer refuses its refresh token, but not while the issuer is unwell", async (context) => {
  const jwt = (alg: string, claims: object): string => {
    const iat = Math.floor(Date.now() / 1000);
    const parts = [{ alg }, { iss: issuer.url.href, sub: "ann", iat, exp: iat + 600, ...claims }];
    return `${parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".")}.`;
  };
  let refusal: Reply;
  const issuer: MockService = await mockService(({ line, body }) => {
    const { href } = issuer.url;
    if (line !== "POST /token")
      return ok({ issuer: href, authorization_endpoint: href, token_endpoint: `${href}token` });
    // The test passes the nonce as the code.
    const nonce = new URLSearchParams(body).get("code");
    if (nonce === null) return refusal;
    const tokens = { access_token: jwt("none", {}), id_token: jwt("RS256", { aud: "console", nonce }) };
    return ok({ ...tokens, token_type: "Bearer", expires_in: 30, refresh_token: "once" });
  });
  context.after(issuer.close);
  const { ask, skip, statuses } = await openConsole(context, [{}], {
    issuer: { url: issuer.url, clientId: "console" },
  });
  for (const [status, error, expected] of [
    [400, "invalid_grant", 401],
    [401, "invalid_grant", 401],
    [400, "invalid_request", 401],
    [400, "interaction_required", 401],
    [403, "access_denied", 401],
    [400, "temporarily_unavailable", 409],
    [400, "invalid_client", 409],
    [429, "too_many_requests", 409],
    [500, "invalid_request", 409],
  ] as const) {
    refusal = { status, answer: { error } };
    const start = await ask({}, "/sign-in/sso");
    const asked = new URL(start.headers.get("location") ?? "").searchParams;
    const callback = `/sign-in/callback?code=${asked.get("nonce")}&state=${asked.get("state")}`;
    const session = browserHeaders(await ask(browserHeaders(start), callback));
    assert.deepEqual(await statuses(session), [200]);
    await skip(40_000);
    assert.deepEqual(await statuses(session), [expected], `${status} ${error}`);
  }
});

test("wrong passwords for the registry are an incident, but nothing that Holdfast's own tools send is", async () => {
  const runtimeOf = (username: string, password: string): ClientRuntime =>
    cluster.runtime.sasl?.withLogin({ mechanism: "SCRAM-SHA-512", username, password }) as ClientRuntime;
  const { bootstrapServers } = cluster.nodes;
  const mistyped = runtimeOf("secret-user", "mistyped");
  const registry = new SchemaRegistry(consoleRegistry([cluster.registryUrl], mistyped) ?? assert.fail());
  const headers = { Authorization: `Basic ${btoa("shop:former")}` };
  const headlines = async (): Promise<string[]> =>
    (await cluster.as(cluster.runtime, reportApplications)).incidents.map(({ headline }) => headline);
  await until("there is an incident", 60_000, async () => {
    await assert.rejects(Admin.connect(bootstrapServers, "any-id", 0, mistyped), /login of secret-user/);
    await assert.rejects(Admin.connect(bootstrapServers, "any-id", 0), /No broker/);
    await assert.rejects(registry.subjects.fetchVersion("vault", "latest"), /HTTP 401/);
    assert.equal((await fetch(`${cluster.registryUrl}/subjects`)).status, 401, "a health probe");
    assert.equal((await fetch(`${cluster.registryUrl}/schemas/ids/1`, { headers })).status, 401);
    return (await headlines()).some((each) => each.includes("log in"));
  });
  assert.deepEqual(
    (await headlines()).filter((each) => !each.startsWith("Group")),
    ["User shop cannot log in"],
  );
});

test("a new password needs --force if a file keeps another one", async () => {
  const refused = await cluster.attempt("user create filed --password fresh");
  assert.match(refused.stderr, /could still log in with PLAIN, with user_filed .*\nNothing was changed\. Add --force/);
  const { code, stderr } = await cluster.attempt("user create filed --password fresh --force");
  assert.match(stderr, /filed also has a password for PLAIN.*user_filed in listener\.name\.clients\.plain/);
  assert.equal(code, 0);
});

test("contradictory options are refused by name", async () => {
  const cases: Record<string, RegExp> = {
    "--sign-in sso": /needs --oidc-issuer/,
    "--oidc-client-id a": /need --sign-in sso/,
    "--max-sessions 3": /need --sign-in/,
    "--sign-in password --tls-cert none.pem --tls-key none.pem": /none.pem cannot be used/,
  };
  for (const [options, message] of Object.entries(cases)) {
    const { code, stderr } = await cluster.attempt(`console ${options}`);
    assert.match(stderr, message);
    assert.equal(code, 2);
  }
});

test("a session outlasts an outage, with its own last known state and events", async (context) => {
  const { url, ask, text, skip, statuses } = await openConsole(context);
  const [admin, ann] = [await signIn(url, "admin"), await signIn(url, "ann")];
  await skip(0);
  await readUntil(await ask(admin, "/api/events?since=0"), "secret-gone");
  await cluster.nodes.node(1).kill();
  await skip(0);
  assert.match(await text(admin, "/api/topics"), /lastKnown.*secret-topic/);
  assert.match(await text(ann, "/api/topics"), /^(?!.*secret).*lastKnown.*orders/);
  assert.doesNotMatch(await readUntil(await ask(ann, "/api/events?since=0"), '"group":"vault"'), /secret/);
  assert.equal((await postSignIn(url, "eve")).status, 503);
  await cluster.startNode();
  assert.deepEqual(await statuses(admin, ann), [200, 200]);
});

test("what a person has lost does not return in an outage, whether a page was denied or not", async (context) => {
  const { url, ask, text, skip } = await openConsole(context);
  const acls = (verb: string, resources: string): string[] =>
    ["denied", "unaware"].map((name) => `acl ${verb} --principal User:${name} --operation describe ${resources}`);
  await cluster.run(
    ...["denied", "unaware"].map((name) => `user create ${name} --password ${PASSWORD}`),
    ...["--topic orders --prefixed", "--topic secret-topic", "--group secret-group"].flatMap((each) =>
      acls("create", each),
    ),
  );
  await cluster.run("topic create orders-final");
  const [denied, unaware] = [await signIn(url, "denied"), await signIn(url, "unaware")];
  const paths = [
    "topics",
    "topic-figures",
    "topics/secret-topic",
    "groups?partial=1",
    "groups/secret-group",
    "cluster-lag",
  ];
  for (const session of [denied, unaware]) {
    await readUntil(await ask(session, "/api/events?since=0"), "secret-topic");
    for (const path of paths) assert.match(await text(session, `/api/${path}`), /^(?!{"error").*secret/, path);
  }
  await cluster.run(...acls("delete", "--group secret-group"), acls("delete", "--topic secret-topic")[1]);
  await skip(0);
  await cluster.run(acls("delete", "--topic secret-topic")[0]);
  assert.match(await text(denied, "/api/topics/secret-topic"), /TOPIC_AUTHORIZATION_FAILED/);
  for (const session of [denied, unaware]) await text(session, "/api/topics");
  await cluster.nodes.node(1).kill();
  for (const session of [denied, unaware]) {
    assert.match(await text(session, "/api/topics"), /lastKnown.*orders/);
    for (const path of paths) assert.doesNotMatch(await text(session, `/api/${path}`), /secret/, path);
    assert.doesNotMatch(await readUntil(await ask(session, "/api/events?since=0"), "orders-final"), /secret/);
  }
});
