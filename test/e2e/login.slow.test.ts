import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { ClientSettings } from "../../src/cluster/security/cluster-security.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { kafkaJsWith, topicsOf } from "../support/embedded-logins.ts";
import { MAIN, type Running } from "../support/main-process.ts";

// Tests how the commands log in to a secured cluster.

/**
 * Command-line runners for two users: one started the cluster, and the other has only a properties
 * file.
 */
let cli: CommandLine;
let stranger: CommandLine;
let up: Running;
let servers: string;
let settings: ClientSettings;
let file: string;

before(async () => {
  [cli, stranger] = await Promise.all([CommandLine.open(), CommandLine.open()]);
  up = cli.start(["up", "--secure", "--brokers", "1", "--topic", "orders", "--any-port", "--no-console", "--json"]);
  const [line] = await up.lines(1);
  ({ bootstrapServers: servers, security: settings } = JSON.parse(line));
  file = join(stranger.scratch, "client.properties");
  await writeFile(file, formatProperties(settings.java));
});
after(async () => {
  await cli.stop(up);
  await Promise.all([cli.close(), stranger.close()]);
});

test("kafkajs and --command-config log in with the settings that `up --json` prints", async () => {
  assert.deepEqual(await topicsOf(kafkaJsWith({ brokerList: [servers], kafkajs: settings.kafkajs })), ["orders"]);
  const list = ["topic", "list", "--bootstrap-server", servers];
  assert.match(await stranger.out(...list, "--command-config", file), /orders/);
  assert.equal((await stranger.run(list)).code, 1);
});

test("commands log in automatically if --bootstrap-server addresses the cluster as localhost", async () => {
  assert.match(
    await cli.out("topic", "list", "--bootstrap-server", servers.replace("127.0.0.1", "localhost")),
    /orders/,
  );
});

test("the console logs in with --command-config", async () => {
  const running = stranger.start(["console", "--port", "0", "--bootstrap-server", servers, "--command-config", file]);
  try {
    const [line] = await running.lines(1);
    const url = new URL(line.replace("Console ", ""));
    const headers = { Authorization: `Bearer ${url.searchParams.get("token")}` };
    const response = await fetch(new URL("/api/topics", url), { headers });
    assert.match(await response.text(), /"orders"/);
  } finally {
    running.child.kill();
    await running.ended;
  }
});

test("`user` creates, changes, lists and deletes a user's credentials for all mechanisms", async () => {
  const logIn = (password = "other") => {
    const sasl = { mechanism: "scram-sha-256", username: "alice", password };
    return topicsOf(kafkaJsWith({ brokerList: [servers], kafkajs: settings.kafkajs }, { sasl }));
  };
  // A broker learns of a change shortly after the controller has confirmed it.
  const untilListed = (table: RegExp) =>
    until(`the users match ${table}`, 30_000, async () => table.test(await cli.out("user", "list")));
  await cli.out("user", "create", "alice", "--password", "secret", "--mechanism", "SCRAM-SHA-256");
  await cli.out("user", "create", "alice", "--password", "other");
  await untilListed(/^admin +SCRAM-SHA-512\nalice +SCRAM-SHA-\d+, SCRAM-SHA-\d+\n$/m);
  assert.deepEqual(await logIn(), []);
  await assert.rejects(logIn("secret"), /invalid credentials/);

  assert.deepEqual(JSON.parse(await cli.out("user", "delete", "alice", "--json")), { user: "alice", deleted: true });
  await untilListed(/^admin +SCRAM-SHA-512\n(?!alice)/m);
  assert.deepEqual(JSON.parse(await cli.out("user", "list", "--json")), [
    { user: "admin", mechanisms: [{ mechanism: "SCRAM-SHA-512", iterations: 4096 }] },
  ]);
  await assert.rejects(logIn(), /invalid credentials/);
  const again = await cli.run(["user", "delete", "alice"]);
  assert.equal(again.code, 1);
  assert.match(again.stderr, /User alice does not exist/);
});

test("within `exec --secure`, commands and test files get their login settings through the environment", async () => {
  const fixtures = new URL("../../src/embedded/vitest.ts", import.meta.url).href;
  // With a different runtime directory, the command cannot get the credentials from the list of
  // running clusters.
  const script = `
    import { execFileSync } from "node:child_process";
    import { namespace, sharedClientSettings } from ${JSON.stringify(fixtures)};
    const env = { ...process.env, XDG_RUNTIME_DIR: ${JSON.stringify(stranger.scratch)} };
    await namespace("inner")({}, async (opened) => {
      await opened.createTopic("orders");
      execFileSync(process.execPath, [${JSON.stringify(MAIN)}, "topic", "list"], { env, stdio: "inherit" });
    });
    console.log(sharedClientSettings().kafkajs.ssl.ca[0]);`;
  const command = [process.execPath, "--input-type=module", "-e", script];
  const output = await cli.out("exec", "--secure", "--brokers", "1", "--", ...command);
  assert.match(output, /inner-\w+-orders.*BEGIN CERTIFICATE/s);
});
