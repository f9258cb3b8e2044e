import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { ClientSettings } from "../../src/cluster/security/cluster-security.ts";

/** The settings in the banner of `up --secure`, as a user would paste them. */
export interface PrintedSettings {
  /** Text of a properties file. */
  readonly java: string;
  /** Text of a file for `kcat -F`. */
  readonly librdkafka: string;
  readonly kafkajs: ClientSettings["kafkajs"];
}

export function printedSettings(banner: string): PrintedSettings {
  const [java, librdkafka, code] = ["Java", "librdkafka", "kafkajs"].map((client) => {
    const block = new RegExp(`or ${client}\\b.*:\\n\\n((?: {4}.*\\n)+)`).exec(banner)?.[1];
    assert.ok(block !== undefined, `no settings for ${client} in ${banner}`);
    return block.replace(/^ {4}/gm, "");
  });
  return { java, librdkafka, kafkajs: new Function("readFileSync", `return { ${code} };`)(readFileSync) };
}
