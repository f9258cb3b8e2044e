import assert from "node:assert/strict";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { Command } from "commander";
import { COMMANDS } from "./commands.ts";
import { describeError, programFor } from "./program.ts";
import { INVALID_VALUES, REQUIRED_OPTIONS, VALID_VALUES } from "./testing/option-values.ts";

// Tries every option of every command with each kind of invalid value. Each attempt must end with
// exit code 2 and a message that contains the option, the value and the allowed values.

let scratch = "";
const environment = { ...process.env };

before(async () => {
  scratch = await mkdtemp(join(tmpdir(), "holdfast-bad-input-"));
  for (const name of Object.keys(process.env)) if (/^(HOLDFAST|KAFKA)_/.test(name)) delete process.env[name];
  // No running cluster is registered in this directory, so a valid command line fails later, with a
  // different message.
  process.env.XDG_RUNTIME_DIR = scratch;
  process.env.XDG_CONFIG_HOME = scratch;
});
after(async () => {
  process.env = environment;
  await rm(scratch, { recursive: true, force: true });
});

interface Outcome {
  readonly exitCode: number;
  readonly text: string;
}

/** Runs a command line inside this process. */
async function run(words: readonly string[]): Promise<Outcome> {
  const { program, args } = await programFor(words);
  let text = "";
  const write = (part: string) => {
    text += part;
  };
  for (const each of withChildren(program)) each.configureOutput({ writeErr: write, writeOut: write });
  try {
    await program.parseAsync(args, { from: "user" });
    return { exitCode: 0, text };
  } catch (error) {
    const described = await describeError(error);
    return { exitCode: described.exitCode, text: text + described.text };
  }
}

function withChildren(command: Command): Command[] {
  return [command, ...command.commands.flatMap(withChildren)];
}

async function assertRejected(words: readonly string[], ...expected: readonly (string | RegExp)[]): Promise<void> {
  const { exitCode, text } = await run(words);
  const what = `holdfast ${words.map((word) => (/^[\w./:=,@-]+$/.test(word) ? word : JSON.stringify(word))).join(" ")}: ${text}`;
  assert.equal(exitCode, 2, what);
  assert.doesNotMatch(text, /\n\s+at |no running cluster/, what);
  for (const each of expected) {
    if (typeof each === "string") assert.ok(text.includes(each), `${what}\n(lacks ${JSON.stringify(each)})`);
    else assert.match(text, each, what);
  }
}

/** Matches the part of a message that describes valid values. */
const DESCRIBES_VALID_VALUES =
  /number (of \w+ )?from|Allowed choices are|is missing|Write |Use |Name |Give |empty|neither|cannot be |no file/i;

interface CommandLine {
  readonly path: string;
  readonly command: Command;
  /** Words of the command line, with a valid value for each required argument. */
  readonly words: readonly string[];
}

const ARGUMENTS: Readonly<Record<string, string>> = {
  topic: "orders",
  group: "g",
  subject: "orders-value",
  shell: "bash",
  where: "orders",
  "transactional-id": "t",
  begin: "orders:0@42",
  broker: "1",
  other: "2",
  damage: "flip-bit",
  error: "NOT_COORDINATOR",
  resource: "topic/orders",
  "name=value": "retention.ms=1",
  name: "retention.ms",
  command: "true",
  file: "/nowhere/bug.snapshot",
  directory: "/nowhere/backups",
  record: "orders:0@42",
  time: "8d",
  path: "/nowhere/orders-0",
  folder: "/nowhere/orders-0",
};
/** Required options of some commands, with valid values. */
const MANDATORY_OPTIONS: Readonly<Record<string, readonly string[]>> = {
  serve: ["--config", "/nowhere/server.properties"],
  format: ["--config", "/nowhere/server.properties", "--cluster-id", "MkU3OEVBNTcwNTJENDM2Qg"],
  "group create": ["--topic", "orders"],
  "group prune": ["--idle", "1d"],
  "transaction prune": ["--idle", "1d"],
  "fault partition": [],
  why: ["--group", "billing"],
  "undo erase": ["--broker", "1"],
  "backup remove": ["--id", "1"],
  "recover quorum": ["--from", "1"],
  "fault slow-disk": ["--ms", "5"],
  "fault error": ["--api", "Fetch"],
  "fault delay": ["--ms", "5", "--api", "Fetch"],
  "fault reset": ["--api", "Fetch"],
};

async function commandLines(): Promise<CommandLine[]> {
  const found: CommandLine[] = [];
  for (const [name, load] of Object.entries(COMMANDS)) {
    const command = (await load()).define();
    for (const each of command.commands.length === 0 ? [command] : command.commands) {
      const path = each === command ? name : `${name} ${each.name()}`;
      const args = each.registeredArguments
        .filter(({ required }) => required)
        .map((argument) =>
          path === "fault partition" && argument.name() === "group" ? "1" : ARGUMENTS[argument.name()],
        );
      assert.ok(!args.includes(undefined as never), `${path}: an argument that this test does not know`);
      found.push({ path, command: each, words: [...path.split(" "), ...(MANDATORY_OPTIONS[path] ?? []), ...args] });
    }
  }
  return found;
}

/**
 * Adds an option before the arguments, because `exec` forwards everything after its command to that
 * command.
 */
function withOption({ path, words }: CommandLine, ...option: readonly string[]): string[] {
  const { length } = path.split(" ");
  return [...words.slice(0, length), ...option, ...words.slice(length)];
}

/** Removes the tested option, so that the test can add it with another value. */
function withoutOption(line: CommandLine, flag: string): CommandLine {
  const at = line.words.indexOf(flag);
  return at < 0 ? line : { ...line, words: [...line.words.slice(0, at), ...line.words.slice(at + 2)] };
}

test("every command rejects missing, unknown and extra arguments", async () => {
  for (const line of await commandLines()) {
    await assertRejected(withOption(line, "--warp"), "unknown option '--warp'", `\`holdfast ${line.path} --help\``);
    const args = line.command.registeredArguments;
    if (args.some(({ required }) => required))
      await assertRejected(
        [...line.path.split(" "), ...(MANDATORY_OPTIONS[line.path] ?? [])],
        /missing required argument/,
      );
    if (!args.some(({ variadic }) => variadic))
      await assertRejected([...line.words, "one", "more"], /too many arguments/);
    for (const option of line.command.options) {
      if (option.mandatory)
        await assertRejected(
          withoutOption(line, option.long as string).words,
          `option '${option.flags}' not specified`,
        );
    }
  }
  for (const words of [["launch"], ["constructor"], ["topic", "made"], ["fault", "toString"]])
    await assertRejected(words, `unknown command '${words.at(-1)}'`);
});

test("every command rejects an option that lacks its value or is given twice", async () => {
  for (const line of await commandLines()) {
    for (const option of line.command.options) {
      const flag = option.long as string;
      if (option.optional && !option.required) {
        await assertRejected(withOption(line, `${flag}=x`), flag, DESCRIBES_VALID_VALUES);
        continue;
      }
      if (!option.required) {
        await assertRejected(withOption(line, `${flag}=1`), `unknown option '${flag}=1'`);
        continue;
      }
      const bare = withoutOption(line, flag);
      const { length } = line.path.split(" ");
      await assertRejected([...bare.words.slice(0, length), flag], `option '${option.flags}' argument missing`);
      if (Array.isArray(option.defaultValue)) continue;
      const value = VALID_VALUES[`${line.path} ${flag}`] ?? VALID_VALUES[flag];
      assert.ok(value !== undefined, `${line.path} ${flag}: this test lacks a valid value`);
      await assertRejected(
        withOption(bare, flag, value, flag, value),
        `${flag} was specified twice (${value}, ${value}).`,
      );
    }
  }
});

test("every option rejects invalid values with a message that describes the valid ones", async () => {
  const failures: string[] = [];
  let count = 0;
  for (const line of await commandLines()) {
    for (const option of line.command.options.filter(({ required }) => required)) {
      const flag = option.long as string;
      const values = INVALID_VALUES[`${line.path} ${flag}`] ?? INVALID_VALUES[flag];
      assert.ok(values !== undefined, `${line.path} ${flag}: this test lacks invalid values`);
      if (typeof values === "string") continue;
      const others = REQUIRED_OPTIONS[`${line.path} ${flag}`] ?? [];
      for (const value of values) {
        count++;
        try {
          await assertRejected(
            [...withOption(withoutOption(line, flag), ...others, flag, value)],
            flag,
            value,
            DESCRIBES_VALID_VALUES,
          );
        } catch (error) {
          failures.push((error as Error).message);
        }
      }
    }
  }
  assert.equal(failures.length, 0, failures.join("\n"));
  assert.ok(count > 300, `only ${count} were tried`);
});

/** Invalid combinations of options and arguments, with the expected message. */
const INVALID_COMMAND_LINES: readonly (readonly [words: readonly string[], expected: RegExp])[] = [
  [["up", "--set", "log.retention.hours=soon"], /--set log\.retention\.hours=soon: it must be a whole number/],
  [["up", "--set", "=1"], /--set =1: the name is missing/],
  [["up", "-n", "1", "--topic", "a:1:3"], /3 replicas need at least 3 brokers, but the cluster has 1/],
  [["up", "--topic", "a", "--topic", "a:2"], /a is given twice/],
  [["up", "--listen", "0.0.0.0"], /--listen 0\.0\.0\.0: .*without encryption[\s\S]*--allow-plaintext/],
  [["up", "--listen", "203.0.113.9", "--allow-plaintext"], /203\.0\.113\.9: this machine does not have this address/],
  [["console", "--host", "0.0.0.0"], /--host 0\.0\.0\.0, the console's token .* without encryption[\s\S]*--tls-cert/],
  [["console", "--host", "0.0.0.0", "--sign-in", "password"], /passwords and sessions .* without encryption/],
  [["console", "--public-url", "http://kafka.example"], /--public-url http:\/\/kafka\.example, .* without encryption/],
  [["up", "--advertise", "http://x"], /Invalid host name or IP address/],
  [["up", "--data-dir", ""], /--data-dir is empty/],
  [["up", "--open", "--no-console"], /cannot be combined/],
  [["up", "--ports-file", "/nowhere/ports.json"], /--ports-file \/nowhere\/ports\.json cannot be written/],
  [["up", "--ready-timeout", "0"], /--ready-timeout 0: must be a whole number from 1/],
  [["up", "--console-port", "x"], /--console-port x: must be a whole number/],
  [["dlq", "resend", "t"], /No dead letters were chosen/],
  [["dlq", "resend", "t", "--all", "--force"], /only to single dead letters/],
  [["dlq", "resend", "t", "--all", "--value", "v"], /exactly one dead letter/],
  [["group", "reset", "g", "--to-earliest"], /No topics were specified/],
  [["group", "reset", "g", "--all-topics"], /No reset target was specified/],
  [["group", "reset", "g", "--all-topics", "--to-earliest", "--to-latest"], /Only one target/],
  [["group", "reset", "g", "--topic", "t:x", "--to-earliest"], /Invalid --topic: "t:x".*\n.*TOPIC or TOPIC:0,1/],
  [["group", "reset", "g", "--all-topics", "--to-datetime", "noon"], /--to-datetime noon: invalid time/],
  [["group", "reset", "g", "--all-topics", "--shift-by", "far"], /--shift-by far/],
  [["broker", "drain", "1", "--cancel", "--dry-run"], /--cancel cannot be combined with --dry-run/],
  [["broker", "moves", "--cancel", "--throttle", "1MB"], /--cancel cannot be combined with --throttle/],
  [["config", "describe", "table/a"], /Invalid resource: "table\/a"/],
  [["config", "describe", "topic"], /Missing topic name in "topic"/],
  [["config", "describe", "broker/first"], /Invalid broker id: "first"/],
  [["config", "alter", "topic/a"], /Nothing to alter/],
  [["topic", "alter", "a"], /Nothing to alter/],
  [["status", "--ignore", "not-durable"], /--ignore needs --check/],
  [["status", "--check", "--clients"], /--check cannot be combined with --clients/],
  [["acl", "create", "--topic", "a"], /Specify --principal, --operation and one resource/],
  [["acl", "list", "--topic", "a", "--group", "b"], /one resource/],
  [["acl", "delete"], /would delete every ACL/],
  [["consume", "a", "--offset", "1"], /--offset needs exactly one --partition/],
  [["consume", "a", "--group", "g", "--partition", "0"], /--group cannot be combined with --partition/],
  [["consume", "a", "--max-messages", "0"], /--max-messages 0/],
  [["produce", "a", "--tombstone"], /--tombstone needs --key/],
  [["produce", "a", "--transactional-id", "t", "--acks", "1"], /--transactional-id needs --acks all, not 1/],
  [["produce", "a", "--input", "csv", "v"], /--input csv reads standard input, so it cannot be combined with values/],
  [["produce", "a", "--input", "csv", "--key-separator", ":"], /use --key COLUMN instead of --key-separator/],
  [["produce", "a", "--input", "json", "--key", "k"], /--input json reads keys and headers from each record/],
  [["produce", "a", "--separator", ";"], /--separator applies to the columns of --input csv.*--key-separator/],
  [["produce", "a", "--encoding", "utf-8", "v"], /--encoding applies to standard input/],
  [["produce", "a", "--header", "x", "v"], /--header x: the "=" is missing/],
  [["produce", "a", "--compression", "rar"], /rar/],
  [["events", "--kind", "rumour"], /Invalid --kind: rumour\. Use one of/],
  [["trace", ""], /Invalid partition or record: ""/],
  [
    ["consume", "orders", "--group", "g", "--assignor", "fair"],
    /Invalid --assignor: fair\. Use one of range, roundrobin/,
  ],
  [["consume", "orders", "--assignor", "range"], /--assignor needs --group/],
  [["up", "--topic", "a:b"], /"a:b".*"b", not a number/],
  [["up", "--topic", "a:1:4"], /4 replicas need at least 4 brokers, but the cluster has 3/],
  [["up", "--config", "/nowhere/file"], /--config \/nowhere\/file cannot be read/],
  [["up", "--listen", "127.0.0.1", "--advertise", "a b"], /Invalid host name or IP address: --advertise a b/],
  [["up", "--port", "65534"], /--port 65534: the last of 3 brokers would have port 65536/],
  [["up", "--console-port", "9093"], /Port 9093 is used twice, by the console and a broker/],
  [["up", "--console-port", "29092"], /Port 29092 is used twice/],
  [["topic", "describe", ""], /Invalid topic name: "".*\n.*1 to 249/],
  [["topic", "create", "a b"], /"a b" is invalid: its name must be 1 to 249/],
  [["topic", "create", "a:0"], /number of partitions is "0"/],
  [["topic", "alter", "..", "--partitions", "2"], /Invalid topic name: "\.\."/],
  [["topic", "delete", "a", ""], /Invalid topic name: ""/],
  [["group", "create", "g"], /No topic was given/],
  [["group", "create", "g", "--topic", "a", "--to-earliest", "--to-latest"], /cannot be combined/],
  [["group", "describe", ""], /The group name is empty/],
  [["group", "delete", "a", ""], /The group name is empty/],
  [["group", "alter", "g", "x"], /x: the "=" is missing/],
  [["config", "alter", "topic/a", "=1"], /=1: the name is missing/],
  [["config", "delete", "topic/a", ""], /The config name is empty/],
  [["config", "describe", "constructor/a"], /Invalid resource/],
  [["produce", ""], /Invalid topic name: ""/],
  [["produce", "a", "v", "--key", "k", "--tombstone"], /--tombstone needs --key and no value/],
  [["consume", "a b"], /Invalid topic name: "a b"/],
  [["consume", "a", "--partition", "0", "--partition", "1", "--offset", "3"], /--offset needs exactly one --partition/],
  [["consume", "a", "--partition", "0", "--offset", "3", "--from-beginning"], /cannot be combined/],
  [["transaction", "describe", "t", ""], /The transactional id is empty/],
  [["transaction", "abort", "orders:0"], /Invalid transaction start: "orders:0".*\n.*orders:0@42/],
  [["transaction", "abort", "a b:0@1"], /Invalid transaction start: "a b:0@1"/],
  [["transaction", "abort", "a:0@-1"], /Invalid transaction start: "a:0@-1"/],
  [["trace", "a:x"], /Invalid partition or record: "a:x".*\n.*orders:0@42/],
  [["trace", "a:0@-1"], /Invalid partition or record/],
  [["trace", "a:0@1", "--send", "x"], /a:0@1 is an existing record, but --send "x".*\n.*TOPIC:PARTITION/],
  [["trace", "a", "--http", "localhost:1"], /--http needs --send/],
  [["fault", "kill"], /No broker was given.*\n.*--coordinator-of ID/],
  [["fault", "kill", "1", "--coordinator-of", "t"], /Broker 1 and --coordinator-of t cannot be combined/],
  [["fault", "kill", "first"], /Invalid broker id: "first".*\n.*`all`/],
  [["fault", "kill", ""], /Invalid broker id: ""/],
  [["fault", "corrupt", "all", "flip-bit", "--metadata"], /Invalid broker id: "all".*\n.*one broker/],
  [["fault", "corrupt", "1", "melt", "--metadata"], /Unknown damage: "melt".*\n.*flip-bit, cut-segment/],
  [["fault", "corrupt", "1", "flip-bit"], /No log was given.*\n.*--topic NAME, or --metadata/],
  [["fault", "corrupt", "1", "flip-bit", "--metadata", "--topic", "t"], /--metadata cannot be combined with --topic/],
  [["fault", "corrupt", "1", "flip-bit", "--topic", "../t"], /Invalid topic name: "..\/t"/],
  [["fault", "corrupt", "1", "remove-folder", "--topic", "t", "--offset", "3"], /and --offset 3 cannot be combined/],
  [["fault", "partition", "1", "2;3"], /Invalid list of brokers: "2;3"/],
  [["completion", "constructor"], /Unsupported shell: "constructor".*\n.*bash, zsh or fish/],
];

test("contradictory options and invalid names are rejected", async () => {
  for (const [words, expected] of INVALID_COMMAND_LINES) await assertRejected(words, expected);
});

async function assertRejectedWith(
  variables: Record<string, string>,
  words: readonly string[],
  ...expected: (string | RegExp)[]
) {
  Object.assign(process.env, variables);
  try {
    await assertRejected(words, ...expected);
  } finally {
    for (const name of Object.keys(variables)) delete process.env[name];
  }
}

test("the error for an invalid value in an environment variable names the variable", async () => {
  let count = 0;
  for (const line of await commandLines()) {
    for (const { long, envVar } of line.command.options) {
      const values = INVALID_VALUES[`${line.path} ${long}`] ?? INVALID_VALUES[long as string];
      if (envVar === undefined || typeof values === "string") continue;
      for (const value of values) {
        count++;
        await assertRejectedWith({ [envVar]: value }, line.words, envVar, value, DESCRIBES_VALID_VALUES);
      }
    }
  }
  assert.ok(count > 40, `only ${count} were tried`);
});

const INVALID_VARIABLES: readonly (readonly [
  environment: Record<string, string>,
  words: readonly string[],
  expected: RegExp,
])[] = [
  [{ KAFKA_BROKERS: "many" }, ["status"], /KAFKA_BROKERS many: invalid broker address "many"/],
  [{ KAFKA_BROKERS: "localhost:0" }, ["env"], /KAFKA_BROKERS localhost:0/],
];

test("a misspelled environment variable name is reported", async () => {
  const misspelled = { HOLDFAST_BROKER: "5", HOLDFAST_LOG_LEVEL: "warn" };
  await assertRejectedWith(
    misspelled,
    ["up", "--open", "--no-console"],
    /^HOLDFAST_BROKER has no effect. Did you mean HOLDFAST_BROKERS\?\nholdfast: /,
  );
});

test("an invalid address in an environment variable is reported", async () => {
  for (const [variables, words, expected] of INVALID_VARIABLES) await assertRejectedWith(variables, words, expected);
});

test("rejected commands leave no files or open handles behind", async () => {
  assert.deepEqual(await readdir(scratch), []);
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(
    process.getActiveResourcesInfo().filter((name) => !["PipeWrap", "TTYWrap", "CloseReq"].includes(name)),
    [],
  );
});

test("repeated and contradictory values are rejected", async () => {
  await assertRejected(
    ["topic", "create", "orders:2", "--partitions", "3"],
    '--partitions 3 conflicts with "orders:2"',
  );
  await assertRejected(
    ["topic", "create", "orders:2:3", "--replication-factor", "1"],
    "--replication-factor 1",
    'conflicts with "orders:2:3"',
  );
  await assertRejected(
    ["topic", "create", "orders", "--config", "retention.ms=1", "--config", "retention.ms=2"],
    "given twice",
  );
  await assertRejected(["config", "alter", "topic/orders", "retention.ms=5000", "retention.ms=6"], '"5000" and "6"');
  await assertRejected(
    ["config", "alter", "topic/orders", "retention.ms=6", "--delete", "retention.ms"],
    "given twice",
  );
  await assertRejected(
    ["up", "--set", "num.partitions=1", "--set", "num.partitions=2"],
    "--set num.partitions is given twice",
  );
});

test("recover rejects paths without data, and options that it would ignore", async () => {
  await assertRejected(["recover", "--without", "x"], "--without x", DESCRIBES_VALID_VALUES);
  await assertRejected(["recover", "--yes", "--dry-run"], "--dry-run", "--yes");
  await assertRejected(["recover", "--data-dir", scratch, "--yes"], "--yes cannot be combined", "recover quorum");
  await assertRejected(["recover", "--data-dir", scratch], scratch, "meta.properties");
  await assertRejected(["recover", "--data-dir", "/nowhere/data"], "no such directory");
  await assertRejected(["recover", "--config", "/nowhere/file"], "/nowhere/file");
  await assertRejected(["recover", "--dry-run", "quorum", "--from", "1"], '--dry-run must come after "quorum"');
  const store = ["--from-bucket", "--set", "rsm.config.dir=/nowhere/remote"];
  await assertRejected(["recover", "--from-bucket", "--dry-run"], "rsm.config.dir", "needs a directory");
  await assertRejected(["recover", ...store], "The recovery has no target");
  await assertRejected(["recover", ...store, "--topic", "orders"], "--topic cannot be combined with --from-bucket");
  await assertRejected(["recover", ...store, "--data-dir", "a", "--data-dir", "b"], "only one --data-dir");
  await assertRejected(["recover", ...store.slice(1)], "--set requires --from-bucket");
  await assertRejected(["recover", "quorum", "--from", "1"], "--config FILE or --data-dir DIR");
  await assertRejected(["recover", "export", "/nowhere/orders-0"], "/nowhere/orders-0 does not exist");
  await assertRejected(["recover", "export", scratch], scratch, ".log");
});
