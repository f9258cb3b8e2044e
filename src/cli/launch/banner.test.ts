import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { stripVTControlCharacters } from "node:util";
import type { LocalCluster } from "../../cluster/local-cluster.ts";
import { javaSettings, newSecurity } from "../../cluster/security/cluster-security.ts";
import { parseProperties } from "../../core/config/properties.ts";
import { banner, securityLines } from "./banner.ts";

test("the banner points to the story only if the console can play it", () => {
  const url = "http://127.0.0.1:4321/";
  const printed = (count: number, consoleUrl: string | null, isReadOnly: boolean): string => {
    const brokers = Array.from({ length: count }, (_, at) => ({ id: at + 1, port: 9092 + at, httpPort: null }));
    const cluster = { engine: { name: "holdfast" }, plan: { host: "127.0.0.1", brokers, advertise: [] } };
    return stripVTControlCharacters(banner(cluster as unknown as LocalCluster, consoleUrl, 0, [], isReadOnly));
  };
  assert.ok(printed(3, url, false).includes(`Open ${url} in a browser, and press Enter`));
  for (const text of [printed(3, null, false), printed(3, url, true), printed(2, url, false)])
    assert.doesNotMatch(text, /Enter|story|course/);
});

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
