import assert from "node:assert/strict";
import { test } from "node:test";
import { onCluster, onGroup, onTopic, onTransactionalId, type Right } from "../../src/admin/access/rights.ts";
import { ClusterPages } from "../../src/console/server/cluster-pages.ts";
import { Target } from "../../src/console/server/target.ts";
import type { CommandTarget } from "./command-target.ts";
import type { TargetTraits } from "./command-tests.ts";

/** Routes that stream without end, or that query other services than the brokers. */
const OTHER_ROUTES = /^\/api\/(events|subjects|connector)|\/connectors$/;
const QUERY = '?topic=events&partition=0&offset=0&group=audit&kind=preferred&selection={"topic":"events"}';

const READER_RIGHTS: readonly Right[] = [
  ...[onCluster("describe"), onCluster("describe-configs"), onTransactionalId("describe", "*")],
  ...[
    onTopic("read", "*"),
    onTopic("describe-configs", "*"),
    onGroup("describe", "*"),
    onGroup("describe-configs", "*"),
  ],
];

/** Text that the responses of some routes must contain. */
const CONTENTS: Readonly<Record<string, RegExp>> = {
  "/api/status": /"healthy":true/,
  "/api/brokers": /"problem":null/,
  "/api/topics": /"events"/,
  "/api/groups": /"audit"/,
  "/api/messages": /hello/,
  "/api/messages/search": /hello/,
  "/api/messages/value": /^hello$/,
};

/** Declares tests that request every GET route of the console's API, and its search. */
export function routeTests(target: () => CommandTarget, { release, hasAuthorizer }: TargetTraits): void {
  test("the console's routes work, or name what they require", async () => {
    if (hasAuthorizer) await target().grantOnly([onTopic("all", "events"), onGroup("read", "audit")]);
    for (const line of [
      "topic create events:1:1",
      "produce events hello",
      "group create audit --topic events --to-earliest",
    ])
      assert.equal((await target().run(line)).code, 0, line);
    if (hasAuthorizer) await target().grantOnly(READER_RIGHTS);
    const isExpected = ({ route, status, text }: RouteResult): boolean => {
      if (route === "/api/messages/decoded") return text.includes("refers to a schema");
      if (route === "/api/transactions" && release === "2.8") return text.includes("requires Apache Kafka 3.0");
      if (route === "/api/groups/:group/configs" && Number(release) < 4) return text.includes("Apache Kafka 4.0");
      if (route === "/api/undo") return status === 200 || text.includes("Apache Kafka or an earlier release");
      if (route.endsWith("/deliveries")) return text.includes("is not a share group");
      if (/\/(acls|access)$/.test(route) && !hasAuthorizer) return status === 200 || text.includes("SECURITY_DISABLED");
      return status === 200 && (CONTENTS[route]?.test(text) ?? true);
    };
    assert.deepEqual(
      (await requestAll(target())).filter((each) => !isExpected(each)),
      [],
    );
  });

  if (!hasAuthorizer) return;
  for (const [user, rights] of [
    ["without rights", []],
    ["who may only describe one topic and group", [onTopic("describe", "events"), onGroup("describe", "audit")]],
  ] as const)
    test(`for a user ${user}, the console's routes work or name the missing right`, async () => {
      await target().grantOnly(rights);
      const isExpected = ({ status, text }: RouteResult): boolean =>
        status === 200
          ? !/no controller|not responding/i.test(text)
          : /this user lacks |requires Apache Kafka|is Apache Kafka or an earlier|is not a share group/.test(text);
      assert.deepEqual(
        (await requestAll(target())).filter((each) => !isExpected(each)),
        [],
      );
    });
}

interface RouteResult {
  readonly route: string;
  readonly status: number;
  readonly text: string;
}

async function requestAll({ options, runtime }: CommandTarget): Promise<RouteResult[]> {
  const target = new Target(options.bootstrapServers, null, true, [], runtime);
  const pages = new ClusterPages(target, { clusters: [], guard: { host: "127.0.0.1", token: null } });
  try {
    const routes = pages.app.routes.filter(({ method, path }) => method === "GET" && path.startsWith("/api/"));
    const results: RouteResult[] = [];
    for (const route of new Set(routes.map(({ path }) => path))) {
      if (OTHER_ROUTES.test(route)) continue;
      const path = route
        .replace(/(?<=groups\/):\w+/, "audit")
        .replace(":name", "events")
        .replace(":id", "1");
      const response = await pages.app.request(path + QUERY, { headers: { Host: "127.0.0.1" } });
      results.push({ route, status: response.status, text: await response.text() });
    }
    const route = "/api/messages/search";
    const cursors = [{ partition: 0, first: 0, low: 0, next: 0, end: 1 }];
    const response = await pages.app.request(route, {
      method: "POST",
      headers: { Host: "127.0.0.1", "Content-Type": "application/json" },
      body: JSON.stringify({ topic: "events", filter: { contains: "ell" }, cursors }),
    });
    return [...results, { route, status: response.status, text: await response.text() }];
  } finally {
    await pages.close();
  }
}
