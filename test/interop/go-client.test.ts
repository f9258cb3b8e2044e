import { testClients } from "../support/client-tests.ts";
import { ExchangeClient } from "../support/exchange-client.ts";
import { goProgram } from "../support/tools.ts";

// Tests sarama as an idempotent producer, using the newest protocol version that it supports. Also
// tests franz-go as a group member, using the consumer group protocol (KIP-848).

let program = "";

testClients(async () => {
  program = await goProgram();
}, [
  {
    name: "sarama",
    codecs: ["none", "gzip", "snappy", "lz4", "zstd"],
    transacts: true,
    start: (args) => ExchangeClient.start(program, args),
  },
  {
    name: "franz-go",
    codecs: [],
    groupProtocol: "consumer",
    commitsInTime: true,
    start: ([command, ...args]) =>
      ExchangeClient.start(program, [command === "group" ? "franz-group" : command, ...args]),
  },
]);
