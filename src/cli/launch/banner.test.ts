import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { javaSettings, newSecurity } from "../../cluster/security/cluster-security.js";
import { parseProperties } from "../../core/config/properties.js";
import { securityLines } from "./banner.js";

test("the printed settings stay valid if the path contains backslashes, quotes and umlauts", () => {
  const security = { ...newSecurity([]), directory: 'C:\\Users\\tomás\\new "data"' };
  const path = join(security.directory, "ca.pem");
  const [, java, , librdkafka, , kafkajs] = securityLines(security).join("\n").split("\n\n");
  const properties = [...parseProperties(java)].map(([name, { value }]) => [name, value]);
  assert.deepEqual(Object.fromEntries(properties), javaSettings(security));
  assert.ok(librdkafka.endsWith(`ssl.ca.location=${path}`), librdkafka);
  const pasted = new Function("readFileSync", `return { ${kafkajs} };`)((file: string) => file);
  assert.deepEqual(pasted.ssl.ca, [path]);
});
