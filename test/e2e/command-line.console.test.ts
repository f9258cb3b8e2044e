import assert from "node:assert/strict";
import { get } from "node:http";
import { test } from "node:test";
import { openUpCommand } from "../support/up-command.ts";

// This test needs the console's pages, which the other tests of the command line do not build.

const { shell, up } = await openUpCommand();

function statusUnder(url: string, host: string): Promise<number> {
  return new Promise((resolve, reject) => {
    get(url, { headers: { host } }, (response) => {
      response.resume();
      resolve(response.statusCode ?? 0);
    }).on("error", reject);
  });
}

test("`up` serves the console, but only under its own host name", async () => {
  const running = await up("--brokers", "1");
  const { ready } = running;
  const page = await (await fetch(ready.console as string)).text();
  assert.match(page, /<title>[^<]*Holdfast<\/title>/);
  assert.equal(
    await statusUnder(ready.console as string, "evil.example"),
    403,
    "requests for another host name are rejected",
  );
  assert.equal((await shell.stop(running)).code, 0);
});
