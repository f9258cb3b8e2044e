import assert from "node:assert/strict";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { type Frame, FrameReader, writeFrame } from "./framing.ts";

test("frames arrive unchanged, wherever their stream is split", () => {
  for (let seed = 0; seed < 200; seed++) {
    const random = new SeededRandom(seed);
    const text = (parts: readonly string[]): string =>
      Array.from({ length: random.below(6) }, () => parts[random.below(parts.length)]).join("");
    const frames = Array.from({ length: 8 }, () => ({
      line: text(["{}", "é", "🍵", "\u2028", "#x", "\r"]),
      attached: random.chance(0.5) ? new TextEncoder().encode(text(["\n", "#1\n", "é", "\0"])) : undefined,
    }));
    const stream = new PassThrough();
    for (const { line, attached } of frames) writeFrame(stream, line, attached);
    const reader = new FrameReader();
    const received: Frame[] = [];
    for (let chunk = stream.read(1); chunk !== null; chunk = stream.read(1 + random.below(stream.readableLength)))
      received.push(...reader.push(chunk));
    assert.deepEqual(received, frames, `seed ${seed}`);
  }
});

test("a line or an attachment that is too long is rejected, and the next line is read", () => {
  const reader = new FrameReader(10, 3);
  const chunks = [
    "#1\n\nfirst ",
    "is long",
    " and longer",
    "\nsecond is too\n#4\n\n\n",
    "\n\nthird\n#3\nabcla",
    "st\n",
  ];
  assert.deepEqual(
    chunks.flatMap((chunk) => reader.push(Buffer.from(chunk))),
    [
      { line: "first is long", problem: "The line has more than 10 characters." },
      { line: "second is too", problem: "The line has more than 10 characters." },
      { line: "third", problem: "More than 3 bytes are attached." },
      { line: "last", attached: new TextEncoder().encode("abc") },
    ],
  );
});
