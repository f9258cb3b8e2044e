import { join } from "node:path";
import { ExchangeClient } from "../support/exchange-client.ts";
import { repositoryRoot } from "../support/repository.ts";
import { testShareConsumers } from "../support/share-tests.ts";
import { pythonClients, pythonPath } from "../support/tools.ts";

testShareConsumers("librdkafka", async () => {
  const environment = pythonPath(await pythonClients());
  const path = join(repositoryRoot(), "test", "interop", "python", "exchange_librdkafka.py");
  return (args) => ExchangeClient.start("python3", [path, ...args], environment);
});
