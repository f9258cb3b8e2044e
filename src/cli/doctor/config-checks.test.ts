import assert from "node:assert/strict";
import { test } from "node:test";
import { parseProperties } from "../../core/config/properties.ts";
import { checkStaticConfigs } from "./config-checks.ts";

const FILE = `
process.roles=broker
node.id=1
controller.quorum.voters=2@localhost:9093
controller.listener.names=CONTROLLER
retention.ms=-1
`;

test("an unsafe misspelling is an obstacle in a file, and a warning if a running broker hides its value", () => {
  const sources = { properties: parseProperties(FILE), workingDirectory: "/" };
  const levelsWith = (isVisible: boolean): string[] =>
    checkStaticConfigs(sources, (name) => isVisible || name !== "retention.ms").findings.map(({ level }) => level);
  assert.deepEqual([levelsWith(true), levelsWith(false)], [["obstacle"], ["warning"]]);
});
