import assert from "node:assert/strict";
import { chmod, mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { Holdfast, HoldfastError } from "../../src/index.ts";
import { CommandLine } from "../support/command-line.ts";
import { unlessOnWindows } from "../support/windows.ts";

// Tests the errors that `engine: "kafka"` and `up --engine kafka` report if a prerequisite for
// Apache Kafka is missing. A script acts as Java, so Java need not be installed. For tests that
// start real clusters, see test/mixed/embedded-kafka.long.test.ts.

interface Missing {
  readonly what: string;
  /** Changes to the test's environment: PATH, KAFKA_HOME and XDG_CACHE_HOME. */
  readonly environment: (folders: Folders) => Record<string, string>;
  readonly message: (folders: Folders) => RegExp;
}

interface Folders {
  readonly empty: string;
  readonly java17: string;
  readonly java11: string;
}

const CASES: readonly Missing[] = [
  {
    what: "a missing Java",
    environment: ({ empty }) => ({ PATH: empty }),
    message: () => /Apache Kafka requires Java, which was not found.*Java 17 or newer/s,
  },
  {
    what: "a Java that is too old",
    environment: ({ java11 }) => ({ PATH: java11 }),
    message: () => /`java` on the PATH has version 11\.0\.2, but Apache Kafka 4\.4\.0 requires 17 or newer/,
  },
  {
    what: "an invalid KAFKA_HOME",
    environment: ({ java17, empty }) => ({ PATH: java17, KAFKA_HOME: empty }),
    message: ({ empty }) =>
      new RegExp(`KAFKA_HOME is ${empty}, but .*libs contains no kafka_.*unpacked Apache Kafka 4\\.4\\.0`, "s"),
  },
  {
    what: "that there is neither an unpacked Apache Kafka nor Maven to fetch its jars",
    environment: ({ java17, empty }) => ({ PATH: java17, KAFKA_HOME: "", XDG_CACHE_HOME: empty }),
    message: () => /Apache Kafka 4\.4\.0 was not found: KAFKA_HOME is not set, and Maven.*install Maven/s,
  },
];

describe("missing requirements of Apache Kafka", {
  skip: unlessOnWindows("programs as shell scripts"),
}, () => {
  let scratch = "";
  let folders: Folders;
  let cli: CommandLine;

  before(async () => {
    scratch = await mkdtemp(join(tmpdir(), "holdfast-no-kafka-"));
    folders = { empty: join(scratch, "empty"), java17: join(scratch, "17"), java11: join(scratch, "11") };
    await mkdir(folders.empty);
    await fakeJava(folders.java17, "17.0.15");
    await fakeJava(folders.java11, "11.0.2");
    cli = await CommandLine.open();
  });
  after(async () => {
    await cli.close();
    await rm(scratch, { recursive: true, force: true });
  });

  async function fakeJava(folder: string, version: string): Promise<void> {
    await mkdir(folder);
    await writeFile(join(folder, "java"), `#!/bin/sh\necho 'openjdk version "${version}" 2025-04-15' >&2\n`);
    await chmod(join(folder, "java"), 0o755);
  }

  for (const { what, environment, message } of CASES) {
    test(`the embedded API reports ${what}`, async () => {
      const own = { ...environment(folders), TMPDIR: folders.empty };
      const previous = Object.keys(own).map((name) => [name, process.env[name]] as const);
      Object.assign(process.env, own);
      try {
        await assert.rejects(Holdfast.start({ engine: "kafka" }), (error: unknown) => {
          assert.ok(error instanceof HoldfastError);
          assert.equal(error.code, "FAILED");
          assert.match(error.message, message(folders));
          return true;
        });
      } finally {
        for (const [name, value] of previous) {
          if (value === undefined) delete process.env[name];
          else process.env[name] = value;
        }
      }
      assert.deepEqual(await readdir(folders.empty), [], "no files are left behind");
    });

    test(`the command reports ${what}`, async () => {
      const args = ["up", "--engine", "kafka", "--no-console", "--any-port"];
      const { code, stdout, stderr } = await cli.run(args, "", environment(folders));
      assert.equal(code, 1);
      assert.equal(stdout, "");
      assert.match(stderr, message(folders));
      assert.doesNotMatch(stderr, /^\s+at /m, "no stack trace");
    });
  }
});
