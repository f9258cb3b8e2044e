import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../base/random.ts";
import { decodeProperties } from "./file-text.ts";
import { formatProperties, parseProperties } from "./properties.ts";

function read(text: string): Record<string, string> {
  return Object.fromEntries([...parseProperties(text)].map(([name, { value }]) => [name, value]));
}

test("a property name ends at =, : or whitespace and is trimmed", () => {
  assert.deepEqual(read("a=1\nb:2\nc 3\nd = 4\n  e\t:\t5  \nf=\ng\nh==7\ni = : 8"), {
    a: "1",
    b: "2",
    c: "3",
    d: "4",
    e: "5  ",
    f: "",
    g: "",
    h: "=7",
    i: ": 8",
  });
});

test("comments and empty lines are ignored, even if they end in a backslash", () => {
  assert.deepEqual(read("# a=1\n! b=2\n\n   # c=3\\\nd=4 # not a comment\n"), { d: "4 # not a comment" });
});

test("a trailing backslash joins the next line without its indentation", () => {
  assert.deepEqual(read("listeners=PLAINTEXT://:9092,\\\n    CONTROLLER://:9093\nb=x\\\\\nc=y\\"), {
    listeners: "PLAINTEXT://:9092,CONTROLLER://:9093",
    b: "x\\",
    c: "y",
  });
});

test("escapes are decoded to plain characters, control characters and code units", () => {
  assert.deepEqual(read("a\\ b\\=c=d\\te\\n\\u00e9\\q"), { "a b=c": "d\te\né" + "q" });
});

test("the last occurrence of a repeated name determines its value and line number", () => {
  const properties = parseProperties("a=1\r\nb=2\\\r\n3\r\na=4\rc=5");
  assert.deepEqual(
    [...properties],
    [
      ["b", { value: "23", line: 2 }],
      ["a", { value: "4", line: 4 }],
      ["c", { value: "5", line: 5 }],
    ],
  );
});

test("properties are written as ASCII and read back unchanged", () => {
  const properties = { "broker.rack": " München ", "log.dirs": "C:\\kafka\\logs", "a b=c": "x\ny\t#", "#d": "😀=\0" };
  const text = formatProperties(properties);
  assert.match(text, /^[\n -~]*$/);
  assert.match(text, /^log\.dirs=C:\\\\kafka\\\\logs$/m);
  assert.deepEqual(read(text), properties);
});

test("`\\u` without four digits is an error", () => {
  const badEscapes = [...parseProperties("a=C:\\users\nb=\\\\users\n\\u12=c")].map(([, { badEscape }]) => badEscape);
  assert.deepEqual(badEscapes, ["\\users", undefined, "\\u12"]);
});

test("any file content is parsed in linear time", () => {
  for (let seed = 1; seed <= 500; seed++) {
    const random = new SeededRandom(seed);
    const bytes = Uint8Array.from({ length: random.below(60) }, () => random.below(256));
    for (const [name, { value }] of parseProperties(decodeProperties(bytes))) {
      assert.deepEqual(read(formatProperties({ [name]: value })), { [name]: value }, `seed ${seed}`);
    }
  }
  const long = "x\\\n".repeat(200_000);
  assert.equal(read(`a=${long}`).a.length, 200_000);
});

test("files are decoded in the encodings that Java and common editors use", () => {
  const text = "# Zähler\r\nbroker.rack=München\r\n";
  const utf16 = (isBig: boolean) => {
    const bytes = Buffer.from(text, "utf16le");
    return isBig ? bytes.swap16() : bytes;
  };
  const files: Record<string, Uint8Array> = {
    "UTF-8": Buffer.from(text),
    "UTF-8 with a mark": Buffer.from(`\ufeff${text}`),
    "Latin-1": Buffer.from(text, "latin1"),
    "UTF-16 LE with a mark": Buffer.concat([Buffer.from([0xff, 0xfe]), utf16(false)]),
    "UTF-16 BE with a mark": Buffer.concat([Buffer.from([0xfe, 0xff]), utf16(true)]),
  };
  for (const [encoding, bytes] of Object.entries(files)) {
    assert.deepEqual(read(decodeProperties(bytes)), { "broker.rack": "München" }, encoding);
  }
  assert.equal(decodeProperties(Buffer.from("\ufffd")), "\ufffd");
  assert.equal(decodeProperties(Uint8Array.of(0x80, 0xfc)), "\x80ü");
});
