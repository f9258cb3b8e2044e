import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.js";
import { cut, inputOf } from "./input.test.support.js";
import { type EncodingOptions, toUtf8 } from "./input-encoding.js";

type Options = Pick<EncodingOptions, "form"> & { readonly encoding?: string };

/** Returns the decoded bytes, and the notes that the user sees. */
async function read({ form, encoding = null as never }: Options, ...chunks: readonly Uint8Array[]) {
  const notes: string[] = [];
  const parts: Uint8Array[] = [];
  const options = { form, encoding, onNote: (text: string) => notes.push(text) };
  for await (const part of toUtf8(inputOf(...chunks), options)) parts.push(part);
  return { bytes: Buffer.concat(parts), notes };
}

const TEXT = "München,🦀\r\nœuvre\n";
const MARK = "\uFEFF";
const FORMS = ["text", "json", "csv"] as const;
const bigEndian = (text: string): Buffer => Buffer.from(text, "utf16le").swap16();
const latin1 = (text: string): Buffer => Buffer.from(text, "latin1");

test("UTF-16 input, with or without a byte order mark, is converted to UTF-8 for every input format", async () => {
  const random = new SeededRandom(11);
  const written: readonly (readonly [name: string | null, bytes: Buffer])[] = [
    [null, Buffer.from(TEXT)],
    [null, Buffer.from(MARK + TEXT)],
    ["UTF-16LE", Buffer.from(MARK + TEXT, "utf16le")],
    ["UTF-16LE", Buffer.from(TEXT, "utf16le")],
    ["UTF-16BE", bigEndian(MARK + TEXT)],
    ["UTF-16BE", bigEndian(TEXT)],
  ];
  for (const form of FORMS) {
    for (const [name, bytes] of written) {
      for (const chunks of [[bytes], cut(bytes, random)]) {
        const { bytes: found, notes } = await read({ form }, ...chunks);
        assert.equal(found.toString(), TEXT, `${form} ${name}`);
        assert.deepEqual(notes, name === null ? [] : [`The input is ${name}. Records are sent as UTF-8.`]);
      }
    }
  }
});

test("text input preserves binary values, even if they start like UTF-16", async () => {
  for (const bytes of [
    latin1("M\xfcller\n"),
    latin1("a\0\nb\0\n"),
    latin1("\0a\n\0b\n"),
    latin1("\0\0\0\x07\n"),
    latin1("a\0"),
  ])
    assert.deepEqual(await read({ form: "text" }, bytes), { bytes, notes: [] });
  assert.equal((await read({ form: "text" })).bytes.length, 0);
});

test("a table that is not UTF-8 is read as Windows-1252", async () => {
  const random = new SeededRandom(12);
  const bytes = latin1("id,name\r\n1,M\xfcller \x80 5\r\n2,\x93caf\xe9\x94\r\n");
  for (const chunks of [[bytes], cut(bytes, random), cut(bytes, random)]) {
    const { bytes: found, notes } = await read({ form: "csv" }, ...chunks);
    assert.equal(found.toString(), "id,name\r\n1,Müller € 5\r\n2,“café”\r\n");
    assert.deepEqual(notes, [
      "The input is not UTF-8 (line 2), so it is read as Windows-1252. Use --encoding to choose another.",
    ]);
  }
});

test("the error for mixed encodings names the first line that differs", async () => {
  const mixed = [latin1("name\nM\xfcller\n"), Buffer.from("Müller\n")];
  await assert.rejects(
    read({ form: "csv" }, ...mixed),
    /line 3: this line is UTF-8, but the lines before it are Windows-1252/,
  );
  await assert.rejects(
    read({ form: "csv" }, ...mixed.reverse()),
    /line 3: this line is Windows-1252, but the lines before/,
  );
});

test("--encoding applies to every format, and invalid bytes are reported with their line number", async () => {
  for (const form of FORMS) {
    assert.equal((await read({ form, encoding: "windows-1250" }, latin1("\xe8\n"))).bytes.toString(), "č\n");
    assert.equal((await read({ form, encoding: "windows-1252" }, latin1("\x80\n"))).bytes.toString(), "€\n");
    await assert.rejects(
      read({ form, encoding: "utf-8" }, latin1("a\n"), latin1("b\nc\xfc\n")),
      /line 3: invalid utf-8/,
    );
  }
});
