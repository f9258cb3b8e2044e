import { join } from "node:path";
import { ExchangeClient } from "../support/exchange-client.ts";
import { testOAuthClients } from "../support/oauth-tests.ts";
import { repositoryRoot } from "../support/repository.ts";
import { pythonClients, pythonPath } from "../support/tools.ts";

const PROGRAM = join(repositoryRoot(), "test", "interop", "python", "oauth_librdkafka.py");

testOAuthClients([
  {
    name: "librdkafka",
    rejection: /invalid_token/,
    ownRejections: { "expired-token": /Must supply an unexpired token/ },
    async produce({ bootstrapServers, librdkafka }, topic, count, pauseMs) {
      const settings = JSON.stringify({ ...librdkafka, "bootstrap.servers": bootstrapServers });
      const args = [PROGRAM, settings, topic, String(count), String(pauseMs)];
      await ExchangeClient.start("python3", args, pythonPath(await pythonClients())).ended;
    },
  },
]);
