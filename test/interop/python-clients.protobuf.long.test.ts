import { join } from "node:path";
import { test } from "node:test";
import { testProtobufSerializer } from "../support/protobuf-serializers.ts";
import { withoutProtoc } from "../support/protoc.ts";
import { repositoryRoot } from "../support/repository.ts";
import { pythonClients, pythonPath } from "../support/tools.ts";

test("Confluent's Protobuf serializer for Python agrees in both directions", { skip: withoutProtoc }, async () => {
  await testProtobufSerializer(
    ["python3", join(repositoryRoot(), "test", "interop", "python", "protobuf_serializer.py")],
    // With use.latest.version, this serializer fails for any nested message.
    (_, mode, isNested) => mode !== "latest" || !isNested,
    pythonPath(await pythonClients()),
  );
});
