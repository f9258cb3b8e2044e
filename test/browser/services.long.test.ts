import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { type Acl, createAcl } from "../../src/admin/access/acls.ts";
import { commitOffsets } from "../../src/admin/groups/groups.ts";
import { MockRegistry, avroRecord as record } from "../../src/admin/registry/mock-registry.test.support.ts";
import {
  type MockRequest,
  type MockService,
  mockService,
  ok,
  type Reply,
} from "../../src/console/server/mock-service.test.support.ts";
import { type ConsoleServer, serveConsoleForCluster } from "../../src/console/server/serve.ts";
import { makeTopic, withAdmin } from "../support/cluster.ts";
import { unlessAllVariants } from "../support/variants.ts";
import { axe, Stage } from "./browser.ts";
import { Clicks } from "./clicks.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { runShownCommand, sweep } from "./operations.ts";
import { shoot } from "./pages.ts";

// Tests the Access, Schemas and Connect pages. The schema registry and Kafka Connect are mocks that
// respond like the real services.

let stage: Stage;
let server: ConsoleServer;
let page: Page;
let clicks: Clicks;
const mocks: MockService[] = [];
/** The last request to create a connector. */
let createdConnector: unknown = null;
/** The last config that was saved. */
let savedConfig: Record<string, string> = {};
const QUERY = "SELECT *\nFROM orders\nWHERE id=1";

async function mock(respond: (request: MockRequest) => Reply): Promise<URL> {
  const service = await mockService(respond);
  mocks.push(service);
  return service.url;
}

/**
 * Returns a mock of a Kafka Connect worker. It has one connector, whose task fails until it is
 * restarted.
 */
function worker(): (request: MockRequest) => Reply {
  const config: Record<string, string> = {
    "connector.class": "FileStreamSource",
    file: "/tmp/a",
    query: QUERY,
    "db.password": "canary",
    "value.converter": "org.apache.kafka.connect.converters.ByteArrayConverter",
  };
  let [state, task] = ["RUNNING", "FAILED"];
  return ({ line, body: text }) => {
    const body = text === "" ? null : JSON.parse(text);
    const status = {
      name: "files",
      type: "source",
      connector: { state, worker_id: "worker:8083" },
      tasks: [
        { id: 0, state: task, worker_id: "worker:8083", ...(task === "FAILED" ? { trace: "IOException: gone" } : {}) },
      ],
    };
    if (line === "GET /connectors?expand=status") return ok({ files: { status } });
    if (line.startsWith("GET /connector-plugins")) return ok([]);
    if (line === "POST /connectors") {
      createdConnector = body;
      return { status: 201, answer: body };
    }
    if (line === "GET /connectors/copy/status") return ok({ ...status, name: "copy" });
    if (line === "GET /connectors/copy/config") return ok({});
    if (line === "GET /connectors/files/status") return ok(status);
    if (line === "GET /connectors/files/topics") return ok({ files: { topics: ["orders"] } });
    if (line === "GET /connectors/files/config") return ok(config);
    if (line === "PUT /connectors/files/config") {
      savedConfig = body;
      return ok(body);
    }
    if (line.startsWith("POST /connectors/files/tasks/0/restart")) {
      task = "RUNNING";
      return ok({});
    }
    if (line === "PUT /connectors/files/pause") {
      state = "PAUSED";
      return ok({});
    }
    if (line.endsWith("/config/validate")) {
      const errors = (body as { file?: string }).file === "" ? ["File must not be empty."] : [];
      return ok({ error_count: errors.length, configs: [{ value: { name: "file", errors } }] });
    }
    return { status: 404, answer: { error_code: 404, message: "Not found" } };
  };
}

checkPagesAfterEachTest();
before(async () => {
  stage = await Stage.open({
    refreshesQuickly: true,
    properties: {
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:ANONYMOUS",
    },
  });
  await makeTopic(stage.cluster, "orders:2:3");
  const registry = new MockRegistry();
  for (const schema of [record("id"), record("id", "note")]) registry.add("orders-value", { schema });
  server = await serveConsoleForCluster(stage.cluster.bootstrapServers, {
    host: "127.0.0.1",
    port: 0,
    schemaRegistry: await mock(registry.respond),
    connect: await mock(worker()),
  });
  page = await stage.page("schemas", { server });
  clicks = await Clicks.on(page);
});
after(async () => {
  await server?.close();
  await stage?.close();
  for (const each of mocks) each.close();
});

/** Opens a page in the window that all tests share, and begins a task. */
async function open(path: string, width = 1280, colorScheme: "dark" | "light" = "dark"): Promise<void> {
  await page.setViewportSize({ width, height: 900 });
  await page.emulateMedia({ colorScheme });
  await page.goto(`${server.url}${path}`);
  await clicks.begin();
}

/** Begins a task on a topic's page, and follows the link named `link`. */
async function openFromTopic(link: string): Promise<void> {
  await page.goto(`${server.url}topics?topic=orders`);
  await clicks.begin();
  await page.getByRole("link", { name: link, exact: true }).first().click();
}

/** Sets a quota and removes it. */
async function changeQuota(): Promise<void> {
  await openFromTopic("Access");
  await page.getByText("No client is limited.").waitFor();
  await page.getByRole("button", { name: "Set a quota" }).click();
  await page.getByLabel("User", { exact: true }).fill("alice");
  await page.getByLabel("Producing").fill("0");
  await page.getByLabel("Consuming").fill("2097152");
  await clicks.detour(async () => {
    await page.getByRole("button", { name: "Set", exact: true }).click();
    await page.getByRole("alert").getByText("A limit must be a number above 0.").waitFor();
  });
  await page.getByText("holdfast quota set --user alice producer_byte_rate=0 consumer_byte_rate=2097152").waitFor();
  await page.getByLabel("Producing").fill("1048576");
  await page.getByRole("button", { name: "Set", exact: true }).click();
  await clicks.end("Setting a quota");
  const other = page.getByRole("row", { name: /^User alice Consuming 2.0 MB\/s/ });
  await other.getByRole("button").click();
  await page.getByRole("button", { name: "Remove it" }).click();
  await other.waitFor({ state: "detached" });
  const limit = page.getByRole("row", { name: /^User alice Producing 1.0 MB\/s/ });
  await limit.getByRole("button").click();
  await page.getByRole("button", { name: "Remove it" }).click();
  await page.getByText("No client is limited.").waitFor();
}

test("Schemas: a new version is registered only if it is compatible", async () => {
  await page.getByRole("row", { name: "orders-value Avro 2" }).getByRole("link").waitFor();
  assert.equal(await axe(page), "");
  await openFromTopic("orders-value");
  await page.getByText("2 versions · compatibility BACKWARD").waitFor();
  await page.getByRole("button", { name: "Show the changes since version 1" }).click();
  await page.locator("[data-difference] .good", { hasText: '"note"' }).waitFor();
  await clicks.end("Comparing two versions of a schema");
  await page.getByLabel("Compare with").selectOption("");
  await page.locator("[data-difference]").waitFor({ state: "detached" });
  await page.getByLabel("Compare with").selectOption("1");
  await page.locator("[data-difference]").waitFor();
  assert.equal(await axe(page), "");
  await shoot(page, "schemas");

  await openFromTopic("orders-value");
  await page.getByRole("button", { name: "Register a new version" }).click();
  await clicks.detour(async () => {
    await page.getByRole("button", { name: "Check compatibility" }).click();
    await page.getByText("Compatible.", { exact: true }).waitFor();
    await page.getByLabel("Schema", { exact: true }).fill(record("id").replace("string", "int"));
    await page.getByText("Compatible.", { exact: true }).waitFor({ state: "detached" });
    await page.getByRole("button", { name: "Check compatibility" }).click();
    await page.getByText("The field id has another type in version 2.").waitFor();
    await page.getByRole("button", { name: "Register", exact: true }).click();
    await page.getByRole("alert").getByText("The schema is not compatible with orders-value.").waitFor();
  });
  await page.getByLabel("Schema", { exact: true }).fill(record("id", "note", "total"));
  await page.getByRole("button", { name: "Register", exact: true }).click();
  await page.getByText("3 versions").waitFor();
  await clicks.end("Registering a version");

  await page.goto(`${server.url}schemas`);
  await page.getByRole("button", { name: "Register a schema" }).click();
  const type = page.getByRole("combobox", { name: "Type" });
  for (const [schema, expected] of [
    ['syntax = "proto3"; message Order {}', "PROTOBUF"],
    ['{"type": "object", "properties": {}}', "JSON"],
    [record("id"), "AVRO"],
  ]) {
    await page.getByLabel("Schema", { exact: true }).fill(schema);
    await expect(type).toHaveValue(expected);
  }
  await type.selectOption("JSON");
  await page.getByLabel("Schema", { exact: true }).fill(record("id", "note"));
  await expect(type).toHaveValue("JSON");
});

test("Schemas: a subject's page colours the schema, changes the compatibility level and links to the topic", async () => {
  await page.goto(`${server.url}schemas?subject=orders-value`);
  await page.locator(".json-string", { hasText: '"Order"' }).waitFor();
  for (const level of ["BACKWARD_TRANSITIVE", "BACKWARD"]) {
    await page.getByRole("button", { name: "Change compatibility" }).press("Enter");
    await page.getByLabel("Level").selectOption(level);
    await page.getByRole("button", { name: "Set the level" }).press("Enter");
    await page.getByText(`compatibility ${level} ·`).waitFor();
  }
  const response = await page.request.post(`${server.url}api/subjects/orders-value/compatibility`, {
    data: { level: "SIDEWAYS" },
    headers: { Origin: new URL(server.url).origin },
  });
  assert.match(await response.text(), /Unknown compatibility level: \\"SIDEWAYS.*Use one of NONE, BACKWARD/);
  await page.getByRole("link", { name: "orders", exact: true }).click();
  await page.waitForURL(/topic=orders/);
});

test("Schemas: a subject cannot be deleted while another subject references it", async () => {
  await open("schemas", 390, "light");
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Register a schema" }).click();
  await dialog.getByLabel("Subject", { exact: true }).fill("returns-value");
  await dialog.getByLabel("Schema", { exact: true }).fill(record("id"));
  await dialog.getByLabel("References").fill("Order");
  await dialog.getByRole("button", { name: "Register", exact: true }).click();
  await dialog.getByRole("alert").getByText("“Order” is not NAME=SUBJECT:VERSION.").waitFor();
  await dialog.getByLabel("References").fill("Order=orders-value:1");
  await dialog.getByText(/curl -X POST \S+\/subjects\/returns-value\/versions .*"subject":"orders-value"/).waitFor();
  assert.equal(await axe(page), "");
  await shoot(page, "register-schema");
  await dialog.getByRole("button", { name: "Register", exact: true }).click();
  await page.getByText("references Order (orders-value 1)").waitFor();

  const remove = async (subject: string): Promise<void> => {
    await page.goto(`${server.url}schemas?subject=${subject}`);
    await page.getByRole("button", { name: "Delete …" }).click();
    await dialog.getByText(new RegExp(`curl -X DELETE \\S+/subjects/${subject}`)).waitFor();
    await dialog.getByLabel("Name").fill(subject);
    await dialog.getByRole("button", { name: "Delete it" }).click();
  };
  await remove("orders-value");
  await dialog.getByRole("alert").getByText("references exist to the schema").waitFor();
  await remove("returns-value");
  await page.getByRole("heading", { name: "1 subject" }).waitFor();
});

test("Messages: a value can be sent with a schema using only the keyboard", async () => {
  await open("topics?tab=messages&topic=orders&partition=0&produce=yes");
  const value = page.getByLabel("Value", { exact: true });
  await page.getByRole("option", { name: "orders-value" }).last().waitFor({ state: "attached" });
  await page.getByLabel("Value as").focus();
  await page.keyboard.type("orders-value");
  await page.getByRole("option", { name: "2", exact: true }).waitFor({ state: "attached" });
  await page.keyboard.press("Tab");
  await page.keyboard.type("2");
  // The next fields are the key and the value.
  await page.keyboard.press("Tab");
  await page.keyboard.press("Tab");
  await page.keyboard.type('{"id": 7, "note": "a"}');
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await page.getByRole("alert").getByText("id is 7; expected a string.").waitFor();
  assert.equal(await axe(page), "");
  await shoot(page, "produce-with-schema");
  await value.focus();
  await page.keyboard.press("ControlOrMeta+A");
  await page.keyboard.type('{"id": "7", "note": "a"}');
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await page.getByText("Acknowledged at offset 0.").waitFor();
  const decoded = page.locator(".record .value", { hasText: '{"id":"7","note":"a"}' });
  await decoded.waitFor();

  await page.locator("[data-offset='0'] button").first().focus();
  await page.keyboard.press("Enter");
  await page.getByText("Avro, schema 12, Order").waitFor();
  await page.getByRole("button", { name: "Send again" }).focus();
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Send it" }).focus();
  await page.keyboard.press("Enter");
  await page.getByText("Acknowledged at offset 1 of orders, partition 0.").waitFor();
  await page.reload();
  await decoded.nth(1).waitFor();
});

test("Messages: a record is sent with a partition, a header and the topic's schema", async () => {
  await open("topics?topic=orders&tab=partitions");
  await page.getByRole("button", { name: "Produce" }).click();
  await page.getByLabel("Value", { exact: true }).fill('{"id": "8", "note": "b", "total": "1"}');
  await page.getByText("There is no equivalent command, because the command line does not encode").waitFor();
  await page.getByLabel("To partition").fill("1");
  await page.getByLabel("Headers").fill("source=shop");
  await page.getByRole("button", { name: "Send", exact: true }).click();
  await page.getByText("Acknowledged at offset 0.").waitFor();
  await page.locator("[data-partition='1'] .value", { hasText: '{"id":"8","note":"b","total":"1"}' }).waitFor();
  await clicks.end("Sending a record with a schema");
});

test("Connect: connectors can be restarted, reconfigured, paused and created", async () => {
  await open("topics?topic=orders&tab=partitions", 390);
  const ofTopic = page.getByRole("region", { name: "Connectors of this topic" });
  await ofTopic.getByText("✕ 1 of 1 failed").waitFor();
  assert.equal(await axe(page), "");
  await ofTopic.scrollIntoViewIfNeeded();
  await shoot(page, "topic-connectors");
  await page.getByRole("link", { name: "Connect", exact: true }).click();
  await page.getByRole("heading", { name: "1 connector" }).waitFor();
  await page.getByText("✕ 1 of 1 failed").waitFor();
  assert.equal(await axe(page), "");
  await page.getByRole("link", { name: "files" }).click();
  await page.getByText("IOException: gone").waitFor();
  await page.getByText("db.password=••••").waitFor();
  assert.ok(!(await page.content()).includes("canary"));
  assert.equal(await axe(page), "");
  assert.ok(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"));
  await shoot(page, "connect");
  await page.getByRole("button", { name: "Restart task 0" }).click();
  await page.locator("[data-task='0']", { hasText: "✓ running" }).waitFor();
  await clicks.end("Restarting a task");

  await page.getByText("Equivalent commands").click();
  await page.getByText(/curl -X PUT \S+\/connectors\/files\/pause/).waitFor();

  await openFromTopic("files");
  await page.getByRole("button", { name: "Change …" }).click();
  const config = page.getByLabel("Config (one NAME=VALUE per line)");
  await config.fill((await config.inputValue()).replace("/tmp/a", "/tmp/c"));
  await page.getByText(/curl -X PATCH .* -d '\{"file":"\/tmp\/c"\}'/).waitFor();
  await shoot(page, "connect-config");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  assert.deepEqual([savedConfig.file, savedConfig.query, savedConfig["db.password"]], ["/tmp/c", QUERY, "canary"]);
  await clicks.end("Changing a connector's config");

  await page.getByRole("button", { name: "Change …" }).click();
  await page.getByLabel("Config (one NAME=VALUE per line)").fill("connector.class=FileStreamSource\nfile=");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("alert").getByText("File must not be empty.").waitFor();
  await page.getByRole("button", { name: "Close" }).click();
  await page.getByRole("button", { name: "Pause", exact: true }).click();
  await page.getByText("! paused").waitFor();

  await clicks.begin();
  await page.getByRole("link", { name: "Connect" }).last().click();
  await page.getByRole("button", { name: "Create a connector" }).click();
  await page.getByLabel("Name", { exact: true }).fill("copy");
  await page.getByLabel("Config (one NAME=VALUE per line)").fill("connector.class=FileStreamSink\nfile=/tmp/b");
  await page.getByRole("button", { name: "Create", exact: true }).click();
  await page.getByRole("heading", { name: "copy" }).waitFor();
  await clicks.end("Creating a connector");
  assert.deepEqual(createdConnector, { name: "copy", config: { "connector.class": "FileStreamSink", file: "/tmp/b" } });
});

test("Access: ACLs, users and quotas can be managed", async () => {
  const topic = await makeTopic(stage.cluster, "guarded:1:3");
  await open("access");
  await page.getByText("No entries yet").waitFor();
  const elsewhere: Acl = {
    resourceType: "cluster",
    resourceName: "kafka-cluster",
    patternType: "literal",
    principal: "User:audit",
    host: "*",
    operation: "describe",
    permission: "allow",
  };
  await withAdmin(stage.cluster, (admin) => createAcl(admin, elsewhere));
  await page.getByRole("row", { name: "Allow describe the cluster" }).waitFor();
  await page.getByRole("button", { name: "Delete the entry that allows User:audit" }).click();
  await runShownCommand(stage, page.getByRole("dialog"));
  await page.getByRole("button", { name: "Close" }).click();
  await page.getByText("No entries yet").waitFor();
  await page.getByRole("button", { name: "Create an entry" }).click();
  await page.getByLabel("Principal").fill("User:billing");
  await page.getByLabel("Name, or * for all").fill(topic);
  // This console was not started by `holdfast up`, so the command must name the cluster.
  const entry = `holdfast acl create --topic ${topic} --principal User:billing --operation read`;
  const cluster = `--bootstrap-server ${stage.cluster.bootstrapServers}`;
  await page.getByText(`${entry} ${cluster}`).waitFor();
  await page.getByRole("combobox", { name: "Name is" }).selectOption("prefixed");
  await page.getByText(`${entry} --prefixed ${cluster}`).waitFor();
  await page.getByRole("combobox", { name: "Name is" }).selectOption("literal");
  assert.equal(await axe(page), "");
  await page.getByRole("button", { name: "Create", exact: true }).click();
  await page
    .getByRole("row", { name: `Allow read topic ${topic} Delete the entry that allows User:billing` })
    .waitFor();
  await openFromTopic("Access");
  await page.getByRole("button", { name: "Create a user" }).click();
  await page.getByLabel("Name", { exact: true }).fill("alice");
  await page.getByLabel("Password", { exact: true }).fill("canary");
  await page.getByText("holdfast user create alice --mechanism SCRAM-SHA-512 --password-stdin").waitFor();
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("row", { name: /^alice SCRAM-SHA-512/ }).waitFor();
  await clicks.end("Creating a user");
  await changeQuota();
  assert.equal(await axe(page), "");
  await shoot(page, "access");

  await page.goto(`${server.url}topics?topic=${topic}&tab=access`);
  await page.getByText("User:billing may read.").waitFor();
  await clicks.begin();
  await page.getByRole("button", { name: "Allow writing" }).click();
  await clicks.detour(async () => {
    await page.getByLabel("Principal").fill("shop");
    await page.getByRole("button", { name: "Create", exact: true }).click();
    await page.getByRole("alert").getByText("Use TYPE:NAME").waitFor();
  });
  await page.getByLabel("Principal").fill("User:shop");
  await page.getByRole("button", { name: "Create", exact: true }).click();
  await page.getByText("User:shop may write.").waitFor();
  await clicks.end("Allowing a user to write to a topic");
  await withAdmin(stage.cluster, async (admin) => {
    await commitOffsets(admin, "readers", [{ topic, partition: 0, before: null, after: 0 }]);
  });
  await page.goto(`${server.url}groups?group=readers`);
  await page.getByRole("button", { name: "Allow joining" }).click();
  await page.getByLabel("Principal").fill("User:billing");
  await page.getByRole("button", { name: "Create", exact: true }).click();
  await page.getByText("User:billing may read.").waitFor();
  await clicks.end("Allowing a user to join a group");
  assert.equal(await axe(page), "");

  await page.goto(`${server.url}topics?topic=${topic}&tab=access`);
  await page.getByRole("link", { name: "change", exact: true }).click();
  await page
    .getByRole("row", { name: /User:billing/ })
    .getByRole("button")
    .click();
  await page.getByRole("button", { name: "Delete it" }).click();
  await page.getByRole("row", { name: /^User:billing/ }).waitFor({ state: "detached" });
  await clicks.end("Deleting an entry");
});

test("Access: a preset creates all entries of a consumer", async () => {
  await page.goto(`${server.url}access`);
  await page.getByRole("button", { name: "Create an entry" }).click();
  await page.getByLabel("Principal").fill("User:mailer");
  await page.getByRole("combobox", { name: "Preset" }).selectOption("consumer");
  await page.getByRole("textbox", { name: "Topic" }).fill("mails");
  await page.keyboard.press("Tab");
  await page.keyboard.type("senders");
  await page.getByText("acl create --consumer --topic mails --group senders --principal User:mailer").waitFor();
  assert.equal(await axe(page), "");
  await page.keyboard.press("Enter");
  for (const entry of ["read topic mails", "describe topic mails", "read group senders"])
    await page.getByRole("row", { name: `Allow ${entry} Delete the entry that allows User:mailer` }).waitFor();
});

// The tests above check each of these pages in one look.
test("the Schemas, Connect and Access pages are accessible and fit the window at desktop and phone widths", {
  skip: unlessAllVariants,
}, async () => {
  await sweep(
    stage,
    ["schemas", "schemas?subject=orders-value", "connect", "connect?connector=files", "access"],
    server,
  );
});
