import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeConfigOf } from "./node-config-from.ts";
import type { CredentialSource } from "./s3-settings.ts";
import { s3Settings } from "./tiered-storage.ts";

const PACKAGE = "software.amazon.awssdk.auth.credentials";
const KEYS = { "access.key.id": "key", "secret.access.key": "secret" };

function credentialsOf(properties: Record<string, string>): CredentialSource | undefined {
  const config = nodeConfigOf({
    "process.roles": "broker,controller",
    "node.id": "1",
    "controller.listener.names": "CONTROLLER",
    listeners: "PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:2",
    "controller.quorum.voters": "1@127.0.0.1:2",
    "remote.log.storage.system.enable": "true",
    "remote.log.storage.manager.class.name": "io.aiven.kafka.tieredstorage.RemoteStorageManager",
    "rsm.config.storage.s3.bucket.name": "bucket",
    "rsm.config.storage.s3.region": "us-east-1",
    ...Object.fromEntries(Object.entries(properties).map(([key, value]) => [`rsm.config.storage.aws.${key}`, value])),
  });
  return s3Settings(config)?.credentials;
}

test("the configs select keys, or a source by its name or its class", () => {
  assert.deepEqual(credentialsOf({ ...KEYS, "session.token": "token" }), {
    kind: "keys",
    accessKeyId: "key",
    secretAccessKey: "secret",
    sessionToken: "token",
  });
  assert.deepEqual(credentialsOf({ "credentials.source": "profile", profile: "kafka" }), {
    kind: "profile",
    profile: "kafka",
  });
  assert.equal(
    credentialsOf({ "credentials.provider.class": `${PACKAGE}.ContainerCredentialsProvider` })?.kind,
    "container",
  );
});

test("configs with no source of credentials, or with several, are rejected", () => {
  const cases: [Record<string, string>, RegExp][] = [
    [{}, /access\.key\.id \(not set\): it is required, unless .*credentials\.source is one of/],
    [{ "credentials.source": "auto" }, /must be one of environment, profile, web-identity, container, instance/],
    [{ "credentials.provider.class": `${PACKAGE}.DefaultCredentialsProvider` }, /must name a single source/],
    [{ ...KEYS, "credentials.source": "instance" }, /access\.key\.id=\[hidden].* cannot be used with/],
    [{ ...KEYS, profile: "kafka" }, /requires .*credentials\.source=profile/],
  ];
  for (const [properties, expected] of cases) assert.throws(() => credentialsOf(properties), expected);
});
