import { join } from "node:path";
import { test } from "node:test";
import { testProtobufSerializer } from "../support/protobuf-serializers.js";
import { withoutProtoc } from "../support/protoc.js";
import { repositoryRoot } from "../support/repository.js";
import { pythonClients, pythonPath } from "../support/tools.js";

test("Confluent's Protobuf serializer for Python agrees in both directions", { skip: withoutProtoc }, async () => {
  await testProtobufSerializer(
    ["python3", join(repositoryRoot(), "test", "interop", "python", "protobuf_serializer.py")],
    // With use.latest.version, this serializer fails for any nested message.
    (_, mode, isNested) => mode !== "latest" || !isNested,
    pythonPath(await pythonClients()),
  );
});
