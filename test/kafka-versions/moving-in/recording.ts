// The answers and files of Apache Kafka 3.9 with awkward configs. HOLDFAST_RECORD=true makes moving-in.test.ts save them.
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import type { KafkaAnswers } from "../../../src/admin/kafka-answers.ts";
import { root } from "../../house/source.ts";

const FILE = join(root, "test", "kafka-versions", "moving-in", "kafka-3.9.json");

interface Recording {
  readonly answers: KafkaAnswers;
  /** The stopped node's directory, as returned by `packFiles`. */
  readonly files: Record<string, string>;
}

/** Returns the files below a directory by their paths, with gzip and base64. */
export function packFiles(directory: string): Record<string, string> {
  const paths = readdirSync(directory, { recursive: true, encoding: "utf8" }).filter((path) =>
    statSync(join(directory, path)).isFile(),
  );
  return Object.fromEntries(
    paths.sort().map((path) => [path, gzipSync(readFileSync(join(directory, path))).toString("base64")]),
  );
}

export function saveRecording(answers: KafkaAnswers, directory: string): void {
  writeFileSync(
    FILE,
    `${JSON.stringify({ answers, files: packFiles(directory) }, null, 2).replaceAll(directory, "/data")}\n`,
  );
}

export function readRecording(): Recording {
  return JSON.parse(readFileSync(FILE, "utf8"));
}

export function unpackRecording(directory: string): void {
  for (const [path, packed] of Object.entries(readRecording().files)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), gunzipSync(Buffer.from(packed, "base64")));
  }
}
