import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../base/random.ts";
import type { TokenValidator } from "../../ports/index.ts";
import { readText, textBytes } from "../text.ts";
import { SaslFailure } from "./exchange.ts";
import { OAuthBearerClient, OAuthBearerServer } from "./oauth-bearer.ts";

const VALIDATOR: TokenValidator = {
  validate: (token, done) => done(token === "canary" ? { user: "a,b", expiresInMs: 5 } : { problem: "it is wrong" }),
};

/** Sends a message, in which "|" stands for the separator, and returns the response. */
function send(server: OAuthBearerServer, message: string): string {
  server.prepare(textBytes(message.replaceAll("|", "\x01")), () => undefined);
  const response = server.evaluate();
  return readText(response, 0, response.length);
}

test("a valid token logs in, with or without extensions and the owner's name", () => {
  for (const message of ["n,,|auth=Bearer canary||", "n,a=a=2Cb,|host=h|auth=bearer  canary|pool=a b||"]) {
    const server = new OAuthBearerServer(VALIDATOR);
    assert.deepEqual([send(server, message), server.user, server.expiresInMs], ["", "a,b", 5]);
  }
});

test("a rejected token gets an error in JSON, and no second chance", () => {
  const server = new OAuthBearerServer(VALIDATOR);
  assert.equal(send(server, "n,,|auth=Bearer other||"), '{"status":"invalid_token"}');
  assert.throws(() => send(server, "n,,|auth=Bearer canary||"), { message: '{"status":"invalid_token"}' });
  assert.equal(server.user, null);
});

test("a malformed message, or another user's name, fails immediately", () => {
  for (const message of [
    ...["", "|", "n,,||", "y,,|auth=Bearer canary||", "n,,|auth=Basic canary||", "n,,|auth=Bearer canary|"],
    ...["n,,|auth=Bearer canary|auth=Bearer x||", "n,,|auth=Bearer canary|a1=b||", "n,a=root,|auth=Bearer canary||"],
  ])
    assert.throws(() => send(new OAuthBearerServer(VALIDATOR), message), SaslFailure, message);
});

test("a mutated message logs in only with the valid token, and no error repeats it", () => {
  const random = new SeededRandom(1);
  const pieces = ["|", ",", "=", " ", "a=", "auth=", "Bearer ", "canary", "\0", "é", ""];
  for (let round = 0; round < 500; round++) {
    const parts = ["n", ",", ",", "|", "auth=", "Bearer ", "canary", "|", "|"];
    const message = parts.map((part) => (random.chance(0.15) ? random.pick(pieces) : part)).join("");
    const server = new OAuthBearerServer(VALIDATOR);
    try {
      send(server, message);
    } catch (error) {
      assert.ok(error instanceof SaslFailure && !error.message.includes("canary"), message);
    }
    if (server.user !== null) assert.match(message, /\|auth=Bearer +canary\|/);
  }
});

test("the client sends its extensions, acknowledges an error, and gives up the rejected token", () => {
  const [sent, rejected]: string[][] = [[], []];
  const client = new OAuthBearerClient(
    { retrieve: (done) => done({ token: "t" }), onRejected: (token) => rejected.push(token) },
    new Map([["logicalCluster", "lkc-1"]]),
  );
  const record = (token: Uint8Array | null) => sent.push(String(token && readText(token, 0, token.length)));
  client.start(record);
  client.evaluate(textBytes("{}"), record);
  assert.deepEqual([sent, rejected], [["n,,\x01auth=Bearer t\x01logicalCluster=lkc-1\x01\x01", "\x01"], ["t"]]);
});
