import { testClients } from "../support/client-tests.ts";
import type { ExchangeClient } from "../support/exchange-client.ts";
import { javaClients } from "../support/java.ts";
import { sample } from "../support/variants.ts";

// Tests Apache Kafka's consumer with both group protocols.

let start: (args: readonly string[]) => ExchangeClient;

testClients(
  async () => {
    start = await javaClients();
  },
  sample(["consumer", "classic"]).map((protocol) => ({
    name: `java-${protocol}`,
    codecs: [],
    start: (args) => start(args[0] === "group" ? [...args, protocol] : args),
  })),
  { name: "java", codecs: [], start: (args) => start(args) },
);
