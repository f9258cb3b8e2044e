import assert from "node:assert/strict";
import { test } from "node:test";
import { clientsText } from "./clients-text.ts";

function textFor(...users: string[]): string {
  const client = {
    clientId: "shop",
    software: "",
    host: "::1",
    connections: 1,
    settings: [],
    risks: [],
    metricCount: 0,
  };
  return clientsText({ clients: users.map((user) => ({ ...client, user })), unreportedBrokers: [] });
}

test("the list of clients has their users if any client has logged in", () => {
  assert.match(
    textFor("User:billing", "User:ANONYMOUS"),
    /host +user .*\nshop +- +::1 +User:billing .*\n.* User:ANONYMOUS /,
  );
  assert.doesNotMatch(textFor("User:ANONYMOUS"), /user/i);
});
