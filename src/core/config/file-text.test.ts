import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeTextFile } from "./file-text.ts";

const TEXT = '{\r\n"city": "Köln"\r\n}';

test("a file is UTF-8 unless its byte order mark selects UTF-16", () => {
  const wide = (): Buffer => Buffer.from(`\ufeff${TEXT}`, "utf16le");
  for (const bytes of [Buffer.from(TEXT), Buffer.from(`\ufeff${TEXT}`), wide(), wide().swap16()])
    assert.equal(decodeTextFile(bytes), TEXT);
});

test("a file in another encoding is rejected with the line and the remedy", () => {
  assert.throws(() => decodeTextFile(Buffer.from(TEXT, "latin1")), /line 2 is not valid UTF-8; save the file as UTF-8/);
});
