import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { define } from "./command.ts";
import { readOptionsFile } from "./options-file.ts";

const folder = mkdtempSync(join(tmpdir(), "holdfast-chaos-options-"));
after(() => rmSync(folder, { recursive: true }));

function read(content: string | Buffer): Promise<Record<string, unknown>> {
  writeFileSync(join(folder, "options.json"), content);
  return readOptionsFile(join(folder, "options.json"), define().options);
}

test("the guide's file is read, also as Windows saves it", async () => {
  const guide = readFileSync(new URL("../../../docs/guide/chaos.md", import.meta.url), "utf8");
  const [, text] = /```json\n([^`]*)/.exec(guide) ?? [];
  for (const content of [text, Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le")]) {
    const { input, dependency, patience, junit, cwd } = await read(content);
    assert.deepEqual(
      [input, dependency, patience, junit, cwd],
      [["orders", "refunds"], ["DATABASE_URL"], 60_000, join(folder, "reports", "chaos.xml"), folder],
    );
  }
});

test("an error names the file and the field", async () => {
  const cases: [string, RegExp][] = [
    ['{\n"input": "orders",\n}', /invalid JSON: .*line 3/],
    ["[]", /must be an object/],
    ['{"inputs": "orders"}', /unknown field "inputs"/],
    ['{"dependency": "A", "dependency": "B"}', /"dependency" is given twice/],
    ['{"dead-letter": "a", "deadLetter": "b"}', /"deadLetter" is given twice/],
    ['{"command": "python app.py"}', /"command" is "python app.py", but must be an array/],
    ['{"aggregate": "no"}', /"aggregate" is "no", but must be true or false/],
    ['{"record": {"id": 1}}', /"record" is .*, but must be a string/],
    ['{"expect": "twice"}', /one of at-least-once, exactly-once/],
    ['{"patience": "soon"}', /patience: "soon"/],
  ];
  for (const [text, message] of cases)
    await assert.rejects(read(text), new RegExp(`options\\.json: .*${message.source}`));
});
