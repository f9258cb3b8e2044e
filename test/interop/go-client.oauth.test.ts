import { ExchangeClient } from "../support/exchange-client.ts";
import { testOAuthClients } from "../support/oauth-tests.ts";
import { goProgram } from "../support/tools.ts";

testOAuthClients([
  {
    name: "franz-go",
    rejection: /invalid_token|unexpected data in oauth response/,
    async produce({ bootstrapServers, librdkafka }, topic, count, pauseMs) {
      const args = ["oauth", bootstrapServers, topic, String(count), String(pauseMs)];
      await ExchangeClient.start(await goProgram(), args, { CLIENT_SETTINGS: JSON.stringify(librdkafka) }).ended;
    },
  },
]);
