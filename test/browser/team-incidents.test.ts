import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import type { Browser, Locator, Page } from "playwright-core";
import { createAcls } from "../../src/admin/access/acls.ts";
import { Admin } from "../../src/admin/admin.ts";
import { commitOffsets } from "../../src/admin/groups/groups.ts";
import { type ConsoleServer, serveConsoleForClusters } from "../../src/console/server/serve.ts";
import type { Acl, ClusterLag, Status } from "../../src/console/shapes.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { TeamCluster } from "../support/team-cluster.ts";
import { launch, navigate } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { checkEachLook, type Look } from "./looks.ts";
import { HANG_MS, watchPage } from "./pages.ts";
import { enterPassword, withPageKey } from "./sign-in/story.ts";

// Tests what an administrator and a restricted user see of nine incidents, in lists too long to be rendered in full.

const LOOKS: readonly Look[] = [
  { width: 390, height: 900, colorScheme: "dark" },
  { width: 1280, height: 900, colorScheme: "light" },
  { width: 390, height: 900, colorScheme: "light" },
  { width: 1280, height: 900, colorScheme: "dark" },
];
const ATTEMPT_MS = 1000;
const CALM = Array.from({ length: 150 }, (_, at) => `calm-${at}`);
const FAILING_TOPICS = [`long.${"x".repeat(120)}`, "orders", ...[1, 2, 3, 4].map((at) => `secret-${at}`)];
const MARKUP = "<img src=x onerror=alert(1)> & `co`";
const FAILING_GROUPS = [MARKUP, "secret-group", "shipping"];

let cluster: TeamCluster;
let app: Admin;
let server: ConsoleServer;
let browser: Browser;
let page: Page;
let isOver = false;

function acl(line: string, patternType = "literal", host = "*"): Acl {
  const [permission, principal, operation, resourceType, ...name] = line.split(" ");
  return { permission, principal, operation, resourceType, resourceName: name.join(" "), patternType, host };
}

/** Keeps sending records that are too large, and joining with a session timeout that is too short. */
async function keepFailing(): Promise<void> {
  const link = await app.any();
  const member = {
    sessionTimeoutMs: 1,
    rebalanceTimeoutMs: 1,
    protocolType: "consumer",
    protocols: [{ name: "range" }],
  };
  while (!isOver)
    await Promise.allSettled([
      ...FAILING_TOPICS.map((topic) => produceRecords(app, topic, ["x".repeat(500)], {})),
      ...FAILING_GROUPS.map((groupId) => link.call(Apis.JoinGroup, { ...member, groupId })),
      pause(ATTEMPT_MS),
    ]);
}

async function signIn(user: string): Promise<Page> {
  const own = await browser.newPage({ reducedMotion: "reduce" });
  watchPage(own, /status of 40[19]|ERR_/);
  await own.goto(`${server.url}overview`);
  await enterPassword(own, user);
  await own.getByRole("heading", { name: "Throughput" }).waitFor();
  return own;
}

const rowsOf = (own: Page, table: string): Locator =>
  own.getByRole("region", { name: table, exact: true }).locator("tbody tr:not(.space)");
const namesOf = (own: Page): Locator => own.locator("td.name > a");

checkPagesAfterEachTest();
before(async () => {
  cluster = await TeamCluster.start();
  const { runtime, nodes } = cluster;
  app = await Admin.connect(nodes.bootstrapServers, "checkout", undefined, { ...runtime, software: "shop" });
  const topics = [...CALM, ...FAILING_TOPICS].map((name) => {
    return { name, numPartitions: 1, replicationFactor: 1, configs: [{ name: "max.message.bytes", value: "200" }] };
  });
  await (await app.anyWithController()).call(Apis.CreateTopics, { topics, timeoutMs: HANG_MS }, HANG_MS);
  for (const group of [...CALM, ...FAILING_GROUPS])
    await commitOffsets(app, group, [{ topic: "orders", partition: 0, before: null, after: 0 }]);
  void keepFailing();
  await createAcls(app, [
    acl("allow User:filed read topic orders"),
    acl("allow User:mallory read topic *", "literal", "10.0.0.7"),
    acl("allow User:filed describe group ship", "prefixed"),
    acl("deny User:mallory all topic secret-", "prefixed"),
    acl(`allow User:<b>bold describe-configs group ${MARKUP}`),
    acl(`allow User:<b>bold write topic ${FAILING_TOPICS[0]}`),
    acl("deny User:* alter cluster kafka-cluster"),
  ]);
  const options = { takesPasswords: true, sessionMs: 3_600_000, maxSessions: 5, log: () => {} };
  const shown = { name: "", bootstrapServers: nodes.bootstrapServers, runtime };
  server = await serveConsoleForClusters([shown], "127.0.0.1", 0, { signIn: options });
  browser = await launch();
  page = await signIn("admin");
});
after(async () => {
  isOver = true;
  await browser?.close();
  await server?.close();
  app?.close();
  await cluster?.nodes.end();
});

test("Access lists entries under their principals, with denials first, and spells out prefixes", async () => {
  await navigate(page, "access");
  await expect(rowsOf(page, "Entries")).toHaveText([
    "User:* (everybody) 1 denied",
    /^✕ Deny alterthe cluster/,
    "User:<b>bold 2 allowed",
    /^Allow describe configsgroup <img src=x/,
    /^Allow writetopic long\.x/,
    "User:filed 2 allowed",
    /^Allow describeall groups that start with shipDelete/,
    /^Allow readtopic ordersDelete/,
    "User:mallory 1 allowed, 1 denied",
    /^✕ Deny everythingall topics that start with secret-Delete/,
    /^Allow readall topics, from host 10\.0\.0\.7Delete/,
  ]);
  await checkEachLook(page, "access-by-principal", LOOKS);
  await page.getByRole("searchbox").fill("deny everything");
  await expect(rowsOf(page, "Entries")).toHaveText([/^User:mallory/, /^✕ Deny everything/]);
  await page.getByRole("button", { name: /^Delete the entry that denies User:mallory/ }).press("Enter");
  await expect(page.getByRole("dialog")).toContainText(
    "This entry denies User:mallory everything on all topics that start with “secret-”.",
  );
  await page.getByRole("button", { name: "Delete it" }).press("Enter");
  await page.getByText("No matching entries").waitFor();
});

test("the header counts the incidents on any page, and Overview lists each beside its advice", async () => {
  await navigate(page, "brokers");
  const count = page.getByRole("banner").getByRole("link", { name: "9 incidents" });
  await count.waitFor();
  await expect(page.getByRole("banner")).not.toContainText("Healthy");
  await count.press("Enter");
  await expect(page.locator("h1")).toHaveText("Applications have 9 incidents");
  const rows = rowsOf(page, "Incidents");
  await expect(rows).toHaveCount(9);
  for (const topic of FAILING_TOPICS)
    await expect(rows.filter({ hasText: `too large for topic ${topic}.` })).toContainText("max.message.bytes");
  await expect(rows.filter({ hasText: "<img src=x" })).toContainText("an allowed session timeout");
  await expect(page.locator("[data-cause=too-large] .badge")).toHaveText(FAILING_TOPICS.map((name) => `topic ${name}`));
  await checkEachLook(page, "nine-incidents", LOOKS);
});

for (const [list, failing, name] of [
  ["groups", FAILING_GROUPS, MARKUP],
  ["topics", FAILING_TOPICS, "orders"],
] as const) {
  test(`the list of ${list} filters by incidents in its address, and its marks lead to the advice`, async () => {
    await navigate(page, list);
    await page.getByLabel(`Only with incidents (${failing.length})`).press("Space");
    await expect(page).toHaveURL(/incidents=yes/);
    await page.reload();
    await expect(namesOf(page)).toHaveText([...failing]);
    await expect(page.locator(".incident-mark")).toHaveCount(failing.length);
    await checkEachLook(page, `affected-${list}`, LOOKS);
    await page.getByRole("searchbox").fill(name);
    await expect(namesOf(page)).toHaveText([name]);
    await page.locator(".incident-mark a").press("Enter");
    await expect(rowsOf(page, "Incidents")).toHaveCount(1);
    await checkEachLook(page, `incidents-of-${list}`, LOOKS);
    await page.getByRole("link", { name: /^Open (group|topic)/ }).press("Enter");
    await expect(page.locator("h1")).toHaveText(name);
    await page.getByRole("link", { name: "See what to do" }).waitFor();
    await checkEachLook(page, `affected-page-of-${list}`, LOOKS);
    await page.getByRole("link", { name: "See what to do" }).press("Enter");
    await page.getByRole("link", { name: "Show all" }).press("Enter");
    await expect(rowsOf(page, "Incidents")).toHaveCount(9);
  });
}

test("a restricted user sees only the incidents of its resources, and the right that sizes need", async () => {
  const own = await signIn("filed");
  await expect(rowsOf(own, "Incidents")).toHaveCount(2);
  await expect(own.locator("body")).not.toContainText(/secret|admin|checkout/);
  await navigate(own, "overview?topic=secret-1");
  await own.getByText("None is known now.").waitFor();
  for (const [list, name] of [
    ["groups", "shipping"],
    ["topics", "orders"],
  ]) {
    await navigate(own, `${list}?incidents=yes`);
    await expect(namesOf(own)).toHaveText([name]);
    await expect(own.getByRole("banner")).toContainText("2 incidents");
    await expect(own.locator("body")).not.toContainText(/secret|admin|checkout/);
  }
  await own.getByText("Sizes are unknown: this user needs Describe on the cluster.").waitFor();
  await namesOf(own).press("Enter");
  await expect(own.locator(".topic-summary")).toContainText("Sizeunknown (needs Describe on the cluster)");
  await checkEachLook(own, "size-unknown", LOOKS);
  await own.close();
});

test("an open page erases what it showed of a group once that is denied", async () => {
  const own = await signIn("filed");
  await navigate(own, "groups?group=shipping");
  await expect(rowsOf(own, "Lag per partition")).toHaveText([/^orders-0/]);
  await createAcls(app, [acl("deny User:filed all group shipping")]);
  await own.getByRole("alert").filter({ hasText: "shipping" }).waitFor();
  await expect(own.locator("main")).not.toContainText("orders-0");
  await own.close();
});

test("a group that merely lags is not shown as broken", async () => {
  await produceRecords(app, "calm-1", ["a"], {});
  await commitOffsets(app, "calm-1", [{ topic: "calm-1", partition: 0, before: null, after: 0 }]);
  await navigate(page, "groups?group=calm-1");
  await page.getByText("This is not an incident so far.").waitFor();
  await expect(page.locator("[data-why=unowned]")).not.toHaveClass(/is-broken/);
});

test("each of 200 incidents of an unknown cause can be reached and searched for", async () => {
  const report: ClusterLag = await (
    await page.request.get(`${server.url}api/cluster-lag`, await withPageKey(page))
  ).json();
  const { incidents: real } = report.applications;
  assert.equal(real.length, 9);
  // One broker keeps only 100 incidents.
  const incidents = Array.from({ length: 200 }, (_, at) => {
    return { ...real[at % real.length], id: `${at}`, cause: "later", headline: `Client app-${at} is in trouble` };
  });
  const json: ClusterLag = { ...report, applications: { incidents, unchecked: [] } };
  await page.route("**/api/cluster-lag", (route) => route.fulfill({ json }));
  await page.goto(`${server.url}overview`);
  await expect(rowsOf(page, "Incidents").first()).toContainText("app-0 ");
  await checkEachLook(page, "200-incidents", LOOKS);
  await expect(rowsOf(page, "Incidents")).toHaveCount(20);
  await page.getByRole("button", { name: "Show 180 more" }).press("Enter");
  await expect(rowsOf(page, "Incidents").last()).toContainText("Client app-199 ");
  const table = page.getByRole("region", { name: "Incidents" });
  assert.equal(await table.evaluate((each) => each.scrollHeight - each.clientHeight), 0, "only the page scrolls");
  await page.keyboard.press("/");
  await page.keyboard.insertText("app-137");
  await expect(rowsOf(page, "Incidents")).toHaveText([/^Client app-137 /]);
  await expect(page.getByRole("status").getByText("1 of 200")).toBeVisible();
});

test("on a phone, flags and words stay whole and a group's row fits, and lost records stand out", async () => {
  await page.unrouteAll();
  const report: ClusterLag = await (
    await page.request.get(`${server.url}api/cluster-lag`, await withPageKey(page))
  ).json();
  const incidents = [
    ["records-lost", "calm-1", "has lost records"],
    ["transaction-open", "calm-2", "waits for a transaction"],
  ].map(([cause, group, state]) => ({
    ...{ id: group, cause, group, headline: `Group ${group} ${state}`, message: "", since: 0 },
    advice: `Read the log. ${"`holdfast consume orders --partition 0 --offset 25` shows it. ".repeat(8)}`,
  }));
  const json: ClusterLag = { ...report, applications: { incidents, unchecked: [] } };
  const groups = incidents.map(({ group }) => ({
    group,
    type: "classic",
    state: "PreparingRebalance",
    coordinator: 1,
  }));
  await page.route("**/api/cluster-lag", (route) => route.fulfill({ json }));
  await page.route("**/api/groups?partial=1", (route) => route.fulfill({ json: { groups, unlisted: [] } }));
  await page.setViewportSize({ width: 390, height: 700 });
  const linesOf = (selector: string, pattern: RegExp): Promise<number[]> =>
    page.evaluate(`[...new Set([...document.querySelectorAll(${JSON.stringify(selector)})].flatMap((element) => {
      const [walker, lines] = [document.createTreeWalker(element, NodeFilter.SHOW_TEXT), []];
      for (let node; (node = walker.nextNode()); )
        for (const found of node.data.matchAll(${pattern})) {
          const range = new Range();
          range.setStart(node, found.index);
          range.setEnd(node, found.index + found[0].length);
          lines.push(range.getClientRects().length);
        }
      return lines;
    }))]`);
  const coloursOf = (selector: string): Promise<number> =>
    page.evaluate(
      `new Set([...document.querySelectorAll("${selector}")].map((each) => getComputedStyle(each).color)).size`,
    );
  await page.goto(`${server.url}overview`);
  await expect(rowsOf(page, "Incidents")).toHaveCount(2);
  assert.deepEqual([await linesOf(".incidents code", /--\w+ \d+/g), await coloursOf(".incidents td strong")], [[1], 2]);
  await checkEachLook(page, "lost-records", LOOKS);
  await page.setViewportSize({ width: 390, height: 700 });
  await navigate(page, "groups");
  await expect(rowsOf(page, "Groups").last()).toContainText(/waits for a transaction.*up to date/);
  await expect(page.getByRole("columnheader", { name: "Behind" })).toBeInViewport({ ratio: 1 });
  assert.deepEqual([await linesOf(".incident-mark a", /\w+/g), await coloursOf(".incident-mark")], [[1], 2]);
  await checkEachLook(page, "rebalancing-groups", LOOKS);
});

test("a problem of the cluster comes before the incidents, and the header shows both", async () => {
  const report: Status = await (await page.request.get(`${server.url}api/status`, await withPageKey(page))).json();
  const findings = [{ cause: "disk-slow", level: "problem", node: 1, message: "Broker 1 has a slow disk." }];
  const json = { ...report, status: { ...report.status, healthy: false, findings } };
  await page.unrouteAll();
  await page.route("**/api/status", (route) => route.fulfill({ json }));
  await page.goto(`${server.url}overview`);
  await expect(page.getByRole("banner")).toContainText("Degraded! 9 incidents");
  await expect(page.locator("main")).toHaveText(/^OverviewBroker 1 has a slow disk.*What to do next.*worst first/);
  await checkEachLook(page, "degraded-with-incidents", LOOKS);
  await page.unrouteAll();
});

test("if the check fails, neither the header nor a filtered list claims that all is well", async () => {
  const json = { error: "The brokers are busy.", code: "FAILED", advice: "" };
  await page.route("**/api/cluster-lag", (route) => route.fulfill({ status: 409, json }));
  await page.goto(`${server.url}groups?incidents=yes`);
  await expect(page.locator(".health")).toHaveText("Brokers healthy");
  await expect(page.locator("main")).toContainText(/The brokers are busy\..*is known to have an incident/);
});
