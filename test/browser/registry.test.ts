import { randomUUID } from "node:crypto";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";
import { RegistryHttp } from "../../src/admin/registry/registry-http.ts";
import { type ConsoleServer, serveConsole } from "../../src/console/server/serve.ts";
import { makeTopic } from "../support/cluster.ts";
import { Stage } from "./browser.ts";
import { checkPagesAfterEachTest, expect } from "./fixture.ts";
import { shoot } from "./pages.ts";

// Tests the console with the real schema registry at HOLDFAST_TEST_REGISTRY. The tests register
// subjects with random names, and leave some of them behind. services.long.test.ts uses a mock instead.

const address = process.env.HOLDFAST_TEST_REGISTRY;
const skip = address === undefined && "a schema registry is needed: set HOLDFAST_TEST_REGISTRY to its address";
const PREFIX = `holdfast-${randomUUID().slice(0, 8)}`;

let stage: Stage;
let server: ConsoleServer;
let registry: RegistryHttp;

checkPagesAfterEachTest();
before(async () => {
  if (address === undefined) return;
  registry = new RegistryHttp({ urls: [new URL(address)] });
  stage = await Stage.open({ brokers: 1 });
  server = await serveConsole(stage.cluster, "127.0.0.1", 0, { schemaRegistry: new URL(address) });
});
after(async () => {
  await server?.close();
  await stage?.close();
});

const avro = (name: string, ...fields: object[]) => JSON.stringify({ type: "record", name, fields });
const proto = (text: string) => `syntax = "proto3";\npackage shop;\n${text}\n`;
const json = (properties: object) => JSON.stringify({ type: "object", properties, additionalProperties: false });

/**
 * Two schemas for each schema type: a line item, and an order that references the line item and may
 * have a note.
 */
const TYPES = [
  {
    type: "Avro",
    reference: "Line",
    line: avro("Line", { name: "sku", type: "string" }),
    order: (hasNote: boolean) =>
      avro(
        "Order",
        { name: "line", type: "Line" },
        ...(hasNote ? [{ name: "note", type: "string", default: "" }] : []),
      ),
  },
  {
    type: "Protobuf",
    reference: "shop/line.proto",
    line: proto("message Line { string sku = 1; }"),
    order: (hasNote: boolean) =>
      proto(`import "shop/line.proto";\nmessage Order {\n  Line line = 1;\n${hasNote ? "  string note = 2;\n" : ""}}`),
  },
  {
    type: "JSON Schema",
    reference: "line.json",
    line: json({ sku: { type: "string" } }),
    order: (hasNote: boolean) =>
      json({ line: { $ref: "line.json" }, ...(hasNote ? { note: { type: "string" } } : {}) }),
  },
];

async function registerSubject(page: Page, subject: string, schema: string, references = ""): Promise<void> {
  await page.goto(`${server.url}schemas`);
  await page.getByRole("button", { name: "Register a schema" }).click();
  await page.getByLabel("Subject", { exact: true }).fill(subject);
  await page.getByLabel("Schema", { exact: true }).fill(schema);
  await page.getByLabel("References").fill(references);
  await page.getByRole("button", { name: "Register", exact: true }).click();
  await page.getByRole("heading", { name: subject, exact: true }).waitFor();
  await registry.request("the level", `/config/${encodeURIComponent(subject)}`, "PUT", { compatibility: "BACKWARD" });
}

async function deleteSubject(page: Page, subject: string): Promise<void> {
  await page.goto(`${server.url}schemas?subject=${encodeURIComponent(subject)}`);
  await page.getByRole("button", { name: "Delete …" }).click();
  await page.getByRole("dialog").getByLabel("Name").fill(subject);
  await page.getByRole("button", { name: "Delete it" }).click();
}

for (const { type, reference, line, order } of TYPES) {
  test(`${type}: a schema with a reference works from registration to deletion`, {
    skip,
  }, async () => {
    const topic = await makeTopic(stage.cluster, `${PREFIX}-${type.replace(" ", "-")}:1:1`);
    const [subject, lineSubject] = [`${topic}-value`, `${PREFIX}/${reference}`];
    const page = await stage.page("schemas", { server });
    await registerSubject(page, lineSubject, line);
    await registerSubject(page, subject, order(false), `${reference}=${lineSubject}:1`);
    await page.getByRole("button", { name: "Register a new version" }).click();
    await page.getByLabel("Schema", { exact: true }).fill(order(true));
    await page.getByRole("button", { name: "Register", exact: true }).click();
    await page.getByText("2 versions · compatibility BACKWARD").waitFor();
    await page.getByText(`references ${reference} (${lineSubject} 1)`).waitFor();
    await page.getByRole("button", { name: "Show the changes since version 1" }).click();
    await page.locator("[data-difference] .good", { hasText: "note" }).waitFor();
    await page.goto(`${server.url}schemas?q=${subject}`);
    await page.getByRole("row", { name: `${subject} ${type} 2` }).waitFor();

    const value = '{"line":{"sku":"tea"},"note":"green"}';
    await page.goto(`${server.url}topics?tab=messages&topic=${topic}&produce=yes`);
    await page.getByLabel("Value", { exact: true }).fill(value.replace('"tea"', "7"));
    await page.getByRole("button", { name: "Send", exact: true }).click();
    await page.getByRole("alert").getByText("sku").waitFor();
    await page.getByLabel("Value", { exact: true }).fill(value);
    await page.getByRole("button", { name: "Send", exact: true }).click();
    await page.locator(".record .value", { hasText: value }).waitFor();

    await deleteSubject(page, lineSubject);
    await page
      .getByRole("alert")
      .getByText(/HTTP 422 .*referenc/)
      .waitFor();
    await deleteSubject(page, subject);
    await page.getByRole("link", { name: lineSubject }).waitFor();
    await expect(page.getByRole("link", { name: subject })).toHaveCount(0);
    // A new console has no schemas in memory.
    const fresh = await serveConsole(stage.cluster, "127.0.0.1", 0, { schemaRegistry: new URL(registry.shownUrl) });
    try {
      await page.goto(`${fresh.url}topics?tab=messages&topic=${topic}`);
      await page.locator(".record .value", { hasText: value }).waitFor();
    } finally {
      await page.context().close();
      await fresh.close();
    }
  });
}

test("an incompatible schema is rejected with the registry's reason", { skip }, async () => {
  const page = await stage.page("schemas", { server });
  await registerSubject(page, `${PREFIX}-ids`, avro("Id", { name: "id", type: "string" }));
  await page.getByRole("button", { name: "Register a new version" }).click();
  await page.getByRole("button", { name: "Check compatibility" }).click();
  await page.getByText("Compatible.", { exact: true }).waitFor();
  await page.getByLabel("Schema", { exact: true }).fill(avro("Id", { name: "id", type: "int" }));
  await page.getByRole("button", { name: "Check compatibility" }).click();
  await page
    .getByRole("status")
    .getByText(/INT.*STRING/)
    .waitFor();
  await page.getByRole("button", { name: "Register", exact: true }).click();
  await page.getByRole("alert").getByText("The schema is not compatible").waitFor();
  await shoot(page, "registry-incompatible");
  await page.context().close();
});

test("a Protobuf schema registered as a descriptor is shown in readable form", { skip }, async () => {
  const subject = `${PREFIX}-descriptor`;
  // The FileDescriptorProto of: message M { string s = 1; }
  const body = { schemaType: "PROTOBUF", schema: "CgFhIg4KAU0SCQoBcxgBIAEoCWIGcHJvdG8z" };
  await registry.request(subject, `/subjects/${subject}/versions`, "POST", body);
  const page = await stage.page(`schemas?subject=${subject}`, { server });
  await page.locator("pre", { hasText: /"name": "M"|message M/ }).waitFor();
  await shoot(page, "registry-descriptor");
  await page.context().close();
});
