import { join } from "node:path";
import { ExchangeClient } from "../support/exchange-client.js";
import { repositoryRoot } from "../support/repository.js";
import { testShareConsumers } from "../support/share-tests.js";
import { pythonClients, pythonPath } from "../support/tools.js";

testShareConsumers("librdkafka", async () => {
  const environment = pythonPath(await pythonClients());
  const path = join(repositoryRoot(), "test", "interop", "python", "exchange_librdkafka.py");
  return (args) => ExchangeClient.start("python3", [path, ...args], environment);
});
