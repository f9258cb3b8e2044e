import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { MAIN } from "../support/main-process.ts";

/** Starts `holdfast control` on pipes that the test holds, as a fork of the caller would. */
const CALLER = `require("node:child_process").spawn(process.execPath, [process.argv[1], "control"], { stdio: [3, 1, 2] })`;

test("`holdfast control` stops its clusters when its caller is killed, although its input stays open", async (context) => {
  const caller = spawn(process.execPath, ["-e", CALLER, MAIN], { stdio: ["ignore", "pipe", "inherit", "pipe"] });
  const [, output, , input] = caller.stdio as unknown as [null, NodeJS.ReadableStream, null, NodeJS.WritableStream];
  context.after(() => input.end());
  const lines = createInterface(output);
  input.write('{"jsonrpc":"2.0","id":1,"method":"start","params":{"brokers":1}}\n');
  const [host, port] = JSON.parse((await once(lines, "line"))[0]).result.bootstrapServers.split(":");
  const client = connect(Number(port), host);
  await once(client, "connect");
  const isDisconnected = new Promise((resolve) => client.on("error", resolve).on("end", resolve).resume());
  caller.kill("SIGKILL");
  await Promise.all([isDisconnected, once(lines, "close")]);
  assert.ok(!client.readable);
});
