import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { RecordCursor } from "../../../src/core/protocol/records/cursor.ts";
import { BatchValidator } from "../../../src/core/protocol/records/validate.ts";
import { DEFAULT_LOG_CONFIG } from "../../../src/core/storage/log-config.ts";
import { NodeCompression } from "../../../src/runtime/codecs/compression.ts";
import { loadDigest } from "../../../src/runtime/codecs/digest.ts";
import { ANSWERS_FILE, askBroker, digestOf, type RecordedAnswers } from "./answers.ts";
import { type Variation, variations } from "./variations.ts";

const recorded: RecordedAnswers = JSON.parse(readFileSync(ANSWERS_FILE, "utf8"));
const kafkaAnswers = recorded.answers.join("");
const all = variations();

/** Quirks that violate a format, but that Apache Kafka's broker can overlook. Some consumers fail at them. */
const MAY_BE_REJECTED: ReadonlySet<string> = new Set([
  ...["wrong record length", "wrong value length", "wrong header value length", "bytes after headers"],
  ...["flipped bit in records", "flipped bit in frames", "bytes after frames", "producer id"],
  ...["wrong content checksum", "no content checksum", "wrong content size", "reserved bit", "magic"],
  ...["wrong distance", "late match", "empty compressed block", "stored end mark", "no last block", "large window"],
]);

function assertAnswersLikeKafka(cases: readonly Variation[], accepts: (variation: Variation) => boolean): void {
  assert.equal(digestOf(all), recorded.digest, "The variations have changed, so run record-answers.ts.");
  const differences = cases.flatMap((each) => {
    const { seed, codec, quirks } = each;
    const isAccepted = accepts(each);
    if (isAccepted === (kafkaAnswers[seed] === "+")) return [];
    if (!isAccepted && quirks.some((quirk) => MAY_BE_REJECTED.has(quirk))) return [];
    return `${seed}: ${codec} with ${quirks.join(", ")} is ${isAccepted ? "accepted" : "rejected"}`;
  });
  assert.deepEqual(differences, []);
}

test("a broker acknowledges only batches that Apache Kafka accepts, and all of those that are well-formed", async () => {
  const answers = await askBroker("holdfast", all);
  assertAnswersLikeKafka(all, ({ seed }) => answers[seed]);
});

test("the decoders that replace missing native modules give the same answers", () => {
  const compression = Object.assign(new NodeCompression(), { lz4: null, snappy: null } as object);
  const validator = new BatchValidator({ digest: loadDigest(), compression });
  const cases = all.filter(({ codec }) => codec === "lz4" || codec === "snappy");
  assertAnswersLikeKafka(cases, ({ batch, compressionType }) =>
    validator.check(batch, { ...DEFAULT_LOG_CONFIG, compressionType }, Date.now(), true, 12),
  );
});

test("a stored batch stays readable, even if a producer may not send it", () => {
  const cursor = new RecordCursor(new NodeCompression());
  for (const name of ["lz4 linked blocks", "lz4 no end mark", "lz4 legacy frame", "zstd bytes after frames"]) {
    const cases = all.filter(({ seed, codec, quirks }) => `${codec} ${quirks}` === name && kafkaAnswers[seed] === "-");
    const isAnyRead = cases.some(({ batch }) => {
      cursor.reset(batch, 0);
      return cursor.next();
    });
    assert.ok(isAnyRead, name);
  }
});
