import assert from "node:assert/strict";
import { test } from "node:test";
import { loadConfig } from "./properties-file.ts";

test("the value of --set may contain equals signs", () => {
  const { config } = loadConfig({
    set: [
      ...["node.id=1", "process.roles=controller", "controller.quorum.voters=1@localhost:9093", "log.dirs=data"],
      ...["listeners=CONTROLLER://localhost:9093", "controller.listener.names=CONTROLLER"],
      "super.users=User:CN=admin,O=shop",
    ],
  });
  assert.equal(config.properties.get("super.users"), "User:CN=admin,O=shop");
});
