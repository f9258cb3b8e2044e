import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";
import { CommandLine } from "../support/command-line.ts";
import { kafkaJsWith, topicsOf } from "../support/embedded-logins.ts";
import { printedSettings } from "../support/printed-settings.ts";
import { unlessAllVariants } from "../support/variants.ts";

const SMALL = ["--brokers", "1", "--topic", "orders"];
let cli: CommandLine;

before(async () => {
  cli = await CommandLine.open();
});
after(() => cli.close());

test("the settings that `up --secure=oauth` prints work for kafkajs, commands and the console", async (context) => {
  const data = join(cli.scratch, "data");
  const up = cli.start(["up", "--secure=oauth", ...SMALL, "--any-port", "--no-console", "--data-dir", data]);
  context.after(() => cli.stop(up));
  let banner = "";
  for (let count = 1; !banner.includes("} },"); count++) banner = `${(await up.lines(count)).join("\n")}\n`;
  // Empty lines are not reported.
  const { java, librdkafka, kafkajs } = printedSettings(banner.replace(/:\n+ {4}/g, ":\n\n    "));
  const servers = /Brokers +(\S+)/.exec(banner)?.[1] ?? "";
  assert.match(banner, /-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=http:\/\/127.0.0.1:\d+\/token/);
  assert.deepEqual(await topicsOf(kafkaJsWith({ brokerList: [servers], kafkajs: kafkajs })), ["orders"]);
  assert.match(await cli.out("topic", "list"), /orders/);

  const file = join(cli.scratch, "client.properties");
  const listWith = async (text: string) => {
    await writeFile(file, text);
    return cli.run(["topic", "list", "--bootstrap-server", servers, "--command-config", file]);
  };
  const wrongSecret = await listWith(librdkafka.replace(/secret=.*/, "secret=canary"));
  assert.match(wrongSecret.stderr, /^(?!.*canary).*issued no token for admin: HTTP 401 \(invalid_client\)/s);
  assert.ok(kafkajs.sasl.mechanism === "oauthbearer");
  const { value: token } = await kafkajs.sasl.oauthBearerProvider();
  const tokenFile = join(cli.scratch, "token");
  await writeFile(
    tokenFile,
    token.replace(/[^.]+$/, (signature) => [...signature].reverse().join("")),
  );
  const forged = await listWith(java.replace(/endpoint.url=.*/, `endpoint.url=${pathToFileURL(tokenFile)}`));
  assert.match(forged.stderr, /No broker accepts this client.*invalid_token/);

  assert.match((await listWith(librdkafka)).stdout, /orders/);
  const running = cli.start(["console", "--port", "0", "--bootstrap-server", servers, "--command-config", file]);
  context.after(() => running.child.kill());
  const url = new URL((await running.lines(1))[0].replace("Console ", ""));
  const headers = { Authorization: `Bearer ${url.searchParams.get("token")}` };
  const page = await (await fetch(new URL("/api/topics", url), { headers })).text();
  assert.match(page, /"orders"/);
  running.child.kill();
  await Promise.all([running.ended, cli.stop(up)]);

  const log = await readFile(join(data, "logs", "broker-1.log"), "utf8");
  assert.match(log, /the token is rejected, because its signature is wrong/);
  // Each token begins with this encoding of `{"`.
  for (const text of [log, page, banner, forged.stderr]) assert.doesNotMatch(text, /eyJ[\w-]+\./);
});

test("a data directory keeps its issuer's address and key", { skip: unlessAllVariants }, async () => {
  const describeIssuer = async (...flags: string[]) => {
    const up = cli.start([
      "up",
      ...flags,
      ...SMALL,
      "--any-port",
      "--no-console",
      "--json",
      "--data-dir",
      join(cli.scratch, "kept"),
    ]);
    const { oauth } = JSON.parse((await up.lines(1))[0]).security;
    const keys = await (await fetch(oauth.jwksUrl)).json();
    await cli.stop(up);
    return { oauth, keys };
  };
  assert.deepEqual(await describeIssuer("--secure=oauth"), await describeIssuer());
});
