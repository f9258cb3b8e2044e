import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { nodeConfigOf } from "../../src/core/config/node-config-from.ts";
import { MetadataLoader } from "../../src/core/metadata/loader.ts";
import { SCRAM_MECHANISMS } from "../../src/core/protocol/sasl/scram-mechanisms.ts";
import { StartupLogin } from "../../src/core/security/startup-login.ts";
import { NodeSecrets } from "../../src/runtime/process/secrets.ts";

const [SHA_256, SHA_512] = SCRAM_MECHANISMS;
const config = nodeConfigOf({
  "process.roles": "controller",
  "node.id": "1",
  listeners: "CONTROLLER://127.0.0.1:9093",
  "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT",
  "controller.listener.names": "CONTROLLER",
  "controller.quorum.voters": "1@127.0.0.1:9093",
  "sasl.enabled.mechanisms": SHA_512.name,
  "sasl.mechanism.controller.protocol": SHA_512.name,
  "listener.name.controller.scram-sha-512.sasl.jaas.config":
    'org.apache.kafka.common.security.scram.ScramLoginModule required username="node" password="secret";',
});

test("a controller knows its own SCRAM login only on its listener, and only until it has loaded the metadata", () => {
  const secrets = new NodeSecrets();
  secrets.derive = ({ password }, onDerived) => onDerived(Buffer.from(password));
  const login = new StartupLogin({ secrets, random: new SeededRandom(1) }, config, ({ offset }) => offset === 2);
  assert.equal(login.find("CLIENTS", SHA_512, "node"), null);
  assert.equal(login.find("CONTROLLER", SHA_256, "node"), null);
  assert.equal(login.find("CONTROLLER", SHA_512, "admin"), null);
  const isKnown = [1, 2, 3].map((offset) => {
    login.onMetadata(null, { ...new MetadataLoader().image, offset });
    return login.find("CONTROLLER", SHA_512, "node") !== null;
  });
  assert.deepEqual(isKnown, [true, false, false]);
});
