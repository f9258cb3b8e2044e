import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { after, before, describe } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { decodeRequestHeader, encodeResponse } from "../../src/core/protocol/frames.ts";
import { CommandTarget, targetProperties } from "../support/command-target.ts";
import { commandTests } from "../support/command-tests.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";
import { RECORDED_API_VERSIONS } from "../support/recorded-api-versions.ts";
import { routeTests } from "../support/route-tests.ts";
import { sample } from "../support/variants.ts";

// Runs the commands against a Holdfast broker that offers only the API versions of an older release of
// Apache Kafka. The tests in test/kafka-versions use the real brokers.

/** Starts a proxy that answers ApiVersions with the recorded versions, and forwards all other requests. */
async function startProxy(port: number, brokerPort: number, recorded: string): Promise<Server> {
  const apiKeys = recorded.split(" ").map((word) => {
    const [apiKey, maxVersion] = word.split(":").map(Number);
    return { apiKey, minVersion: 0, maxVersion };
  });
  const serve = (client: Socket): void => {
    const broker = connect({ port: brokerPort, host: "127.0.0.1", noDelay: true });
    for (const socket of [client, broker]) socket.on("error", () => undefined);
    client.once("close", () => broker.destroy());
    // A client's first request is ApiVersions, and it sends nothing else until it has the response.
    client.once("data", (request: Buffer) => {
      const { apiVersion, correlationId } = decodeRequestHeader(request.subarray(4));
      client.write(Buffer.concat(encodeResponse(Apis.ApiVersions, apiVersion, correlationId, { apiKeys })));
      client.pipe(broker).pipe(client);
    });
  };
  const server = createServer({ noDelay: true }, serve).listen(port, "127.0.0.1");
  await once(server, "listening");
  return server;
}

for (const [release, recorded] of sample(Object.entries(RECORDED_API_VERSIONS))) {
  describe(`a broker with the API versions of Apache Kafka ${release}`, () => {
    let group: NodeGroup;
    let proxy: Server;
    let target: CommandTarget;

    before(async () => {
      const { brokers, controllers } = await freePorts(3);
      const [port, proxyPort, internalPort] = brokers;
      const [bootstrapServers, internal] = [`127.0.0.1:${proxyPort}`, `INTERNAL://127.0.0.1:${internalPort}`];
      const properties = {
        ...targetProperties(null),
        "process.roles": "broker,controller",
        "controller.quorum.voters": `1@127.0.0.1:${controllers[0]}`,
        "controller.listener.names": "CONTROLLER",
        "inter.broker.listener.name": "INTERNAL",
        "listener.security.protocol.map": "CLIENTS:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT",
        listeners: `CLIENTS://127.0.0.1:${port},${internal},CONTROLLER://127.0.0.1:${controllers[0]}`,
        "advertised.listeners": `CLIENTS://${bootstrapServers},${internal}`,
      };
      group = await NodeGroup.make([{ id: 1, port, properties }]);
      await group.format(1);
      await group.start();
      proxy = await startProxy(proxyPort, port, recorded);
      target = await CommandTarget.connect({ bootstrapServers, directory: group.directory, hasAuthorizer: false });
    });
    after(async () => {
      target?.close();
      proxy?.close();
      await group?.end();
    });

    const traits = { release, brokers: 1, hasAuthorizer: false };
    commandTests(() => target, traits);
    routeTests(() => target, traits);
  });
}
