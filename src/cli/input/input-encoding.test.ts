import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { cut, inputOf } from "./input.test.support.ts";
import { type EncodingOptions, toUtf8 } from "./input-encoding.ts";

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

test("a byte order mark selects the encoding in every input format, even with --encoding", async () => {
  const random = new SeededRandom(11);
  const written: readonly (readonly [name: string | null, bytes: Buffer])[] = [
    [null, Buffer.from(TEXT)],
    [null, Buffer.from(MARK + TEXT)],
    ["UTF-16LE", Buffer.from(MARK + TEXT, "utf16le")],
    ["UTF-16BE", bigEndian(MARK + TEXT)],
  ];
  for (const form of FORMS) {
    for (const [name, bytes] of written) {
      for (const chunks of [[bytes], cut(bytes, random)]) {
        const { bytes: found, notes } = await read({ form }, ...chunks);
        assert.equal(found.toString(), TEXT, `${form} ${name}`);
        if (!bytes.equals(Buffer.from(TEXT)))
          assert.equal((await read({ form, encoding: "windows-1252" }, ...chunks)).bytes.toString(), TEXT);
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

test("--encoding applies to every format, however the input is split", async () => {
  const random = new SeededRandom(12);
  const written: readonly (readonly [encoding: string, bytes: Buffer, text: string])[] = [
    ["windows-1252", latin1("\x80 \x93caf\xe9\x94\r\n"), "€ “café”\r\n"],
    ["windows-1251", latin1("\xc8\xe2\xe0\xed\n"), "Иван\n"],
    ["shift_jis", latin1("\x93\x8c\x8b\x9e\n\x95\x5c"), "東京\n表"],
    ["utf-16le", Buffer.from(TEXT, "utf16le"), TEXT],
  ];
  for (const form of FORMS)
    for (const [encoding, bytes, text] of written)
      assert.equal((await read({ form, encoding }, ...cut(bytes, random))).bytes.toString(), text, encoding);
});

test("invalid text is rejected with its line and --encoding, however the input is split", async () => {
  const random = new SeededRandom(13);
  const invalid: readonly (readonly [bytes: Buffer, message: RegExp])[] = [
    [latin1("name;city\r\n\xc8\xe2\xe0\xed;x\r\n"), /^line 2: invalid UTF-8/],
    [Buffer.concat([Buffer.from(TEXT), latin1("M\xfcller\n")]), /^line 3: invalid UTF-8/],
    [Buffer.from("a\nb€").subarray(0, -1), /^line 2: invalid UTF-8/],
    [Buffer.from(`${MARK}Ċ\nb\nc\udc00\n`, "utf16le"), /^line 3: invalid UTF-16LE/],
    [Buffer.from("id\n1\n", "utf16le"), /^line 1: .*zero bytes/],
    [bigEndian("id\n1\n"), /^line 1: .*zero bytes/],
  ];
  for (const form of ["json", "json-values", "csv"] as const)
    for (const [bytes, message] of invalid)
      for (const chunks of [[bytes], cut(bytes, random)])
        await assert.rejects(read({ form }, ...chunks), { message, advice: /--encoding/ });
  await assert.rejects(read({ form: "text", encoding: "utf-8" }, latin1("a\n\xfc\n")), /line 2: invalid UTF-8/);
});

test("the lines before invalid bytes are yielded first", async () => {
  const parts = toUtf8(inputOf(latin1("1\n2\n\xfc\n")), { form: "json", encoding: null, onNote: assert.fail });
  assert.equal(String((await parts.next()).value), "1\n2\n");
  await assert.rejects(parts.next(), /line 3/);
});
