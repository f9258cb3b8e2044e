// Builds the worker that runs a simulated cluster inside a page. The worker is a single file
// without dependencies.
import { join, relative, sep } from "node:path";

/** Returns a replacement for the schemas of an API that the page's brokers do not serve. */
function withoutFields(file) {
  const api = file.replace(/^\d+/, "").replace(/-(\w)/g, (_, letter) => letter.toUpperCase());
  const code = `import { message } from "../schema.js";
    export const ${api}Request = message("", "0", "0+", {}), ${api}Response = ${api}Request;`;
  return [`core/protocol/messages/${file}`, code];
}

/** Returns a replacement for the schemas of a group record that the page's brokers never write. */
function recordWithoutFields(file) {
  const name = file.replace(/^\d+/, "").replace(/-(\w)/g, (_, letter) => letter.toUpperCase());
  const code = `import { message } from "../schema.js";
    export const ${name}Key = message("", "0", "0+", {}), ${name}Value = ${name}Key;`;
  return [`core/protocol/group-records/${file}`, code];
}

const STREAMS_RECORDS = [
  "17-streams-group-metadata",
  "19-streams-group-member-metadata",
  "20-streams-group-target-assignment-metadata",
  "21-streams-group-target-assignment-member",
  "22-streams-group-current-member-assignment",
  "23-streams-group-topology",
];

const UNSERVED_MESSAGES = [
  "38-create-delegation-token",
  "39-renew-delegation-token",
  "40-expire-delegation-token",
  "41-describe-delegation-token",
  "71-get-telemetry-subscriptions",
  "72-push-telemetry",
  "76-share-group-heartbeat",
  "77-share-group-describe",
  "78-share-fetch",
  "79-share-acknowledge",
  "83-initialize-share-group-state",
  "84-read-share-group-state",
  "85-write-share-group-state",
  "86-delete-share-group-state",
  "87-read-share-group-state-summary",
  "88-streams-group-heartbeat",
  "89-streams-group-describe",
  "90-describe-share-group-offsets",
  "91-alter-share-group-offsets",
  "92-delete-share-group-offsets",
];

/**
 * Replacements for modules that the simulated cluster never uses. They either work only in Node or
 * would make the download larger.
 */
const REPLACEMENTS = {
  ...Object.fromEntries(UNSERVED_MESSAGES.map(withoutFields)),
  // This module provides real sockets and clocks.
  "admin/client/this-process": "export const THIS_PROCESS = undefined;",
  // These modules request events, clock readings and server names from brokers over HTTP.
  "console/server/feed/broker-stream": "export class BrokerStream {}",
  "admin/clock-probe": "export const probeClock = undefined;",
  "cluster/broker-http": "export const serverNameOf = undefined;",
  // These modules implement SASL and TLS, but the simulated brokers have only plaintext listeners.
  "core/security/certificate-subject": "export const certificateSubject = undefined;",
  "core/security/login/login-network": "export const LoginNetwork = undefined;",
  "core/security/sasl-authentication": "export const SaslAuthentication = undefined;",
  "core/server/handlers/sasl": `import { Apis } from "../../protocol/apis.js";
    export const [saslHandshake, saslAuthenticate] = [Apis.SaslHandshake, Apis.SaslAuthenticate]
      .map((api) => ({ api, onBroker() {}, onController() {} }));`,
  "core/config/security/mechanisms/registry": 'export const findMechanism = () => null, MECHANISM_NAMES = "";',
  "core/config/security/principal-mapping": "export const PrincipalMapping = undefined;",
  // The simulated brokers have no authorizer, audit log or config providers.
  "core/security/authorizer": "export const createAuthorizer = () => null;",
  "core/server/audit/audit-log": "export const AuditLog = undefined;",
  "core/config/providers": "export const resolveProviders = () => [];",
  // This module reads environment variables, which the simulated brokers do not have.
  "core/config/security/image-variables":
    "export const deriveSecurityProperties = undefined, isImageVariable = undefined;",
  // Only the command line and the HTTP listener ask whether a node is safe to stop.
  "core/server/stopping/stop-checks": "export class StopChecks {}",
  // Only the command line takes backups.
  "core/server/handlers/backup-state": "export const respondToBackup = undefined;",
  // The course has no share groups.
  "admin/groups/share-offsets":
    "export const fetchStartOffsets = () => [], alterStartOffsets = undefined, deleteStartOffsets = () => null;",
  "admin/why/why-share": "export const explainShareGroup = undefined;",
  "core/groups/share/share-groups": "export class ShareGroups { recordTypes = []; }",
  // The APIs are still advertised, because a run's hash covers the size of each response. No client calls them.
  "core/server/handlers/shares/handlers": `import { Apis } from "../../../protocol/apis.js";
    export const SHARE_HANDLERS = Object.values(Apis)
      .filter(({ name }) => /Share/.test(name))
      .map((api) => ({ api, onBroker() {} }));`,
  "core/shares/shares": `export class Shares {
    groups = { deleteState: (_, reply) => reply(new Map()) };
    start() {} stop() {} onMetadata() {} expireNow() { return true; }
  }`,
  // The course has no streams groups either.
  ...Object.fromEntries(STREAMS_RECORDS.map(recordWithoutFields)),
  "core/groups/streams/streams-groups": 'export class StreamsGroups { type = "streams"; recordTypes = []; }',
  "core/server/broker/streams-topics": "export class StreamsTopics {}",
  "core/server/handlers/streams/streams-group": `import { Apis } from "../../../protocol/apis.js";
    export const streamsGroupHeartbeat = { api: Apis.StreamsGroupHeartbeat, onBroker() {} },
      streamsGroupDescribe = { api: Apis.StreamsGroupDescribe, onBroker() {} };`,
  // The page has no clients but its own.
  "core/server/clients/connected-settings": "export class ConnectedSettings { onRequest() {} }",
  "core/server/handlers/connected-clients": "export const respondWithClients = undefined;",
  "core/protocol/describe-cluster-fields": "export const OWN_REQUEST_FIELDS = {}, OWN_RESPONSE_FIELDS = {};",
  // The page has no schema registry.
  "core/server/broker/schema-checks": "export class SchemaChecks { check() { return true; } }",
  "core/replication/conditional-append":
    "export const SCHEMAS_TOPIC = null, REGISTRY_CLIENT = null, takeRequiredOffset = undefined;",
  "schemas/json-text": "export const indentJson = undefined;",
  "schemas/typed-value": "export class EncodingError extends Error {}",
  "schemas/schema-id": "export const splitSchemaId = () => null, isGuess = undefined;",
  // The simulated brokers never open Apache Kafka's directories.
  "core/server/broker/tiered-topics":
    "export const findRemoteIndexCache = () => null, tieredTopicsProblem = undefined;",
  // This module starts Apache Kafka.
  "cluster/engines/kafka": "export const KAFKA_VERSION = undefined;",
};

/** Lets the minifier remove log messages, which the page never shows. It keeps their arguments' side effects. */
function withoutLogging(code) {
  return code.replace(/^ *(?=[\w.]*\blogger\.(?:debug|info|warn|error)\()/gm, "/* @__PURE__ */ ");
}

/** Writes `tab-worker.js` to `folder`. Requires the output of `tsc`. */
export async function buildTabWorker(root, folder) {
  const { build } = await import("vite");
  const compiled = join(root, "dist", "src");
  await build({
    root,
    configFile: false,
    logLevel: "warn",
    publicDir: false,
    plugins: [
      {
        name: "stand-ins",
        enforce: "pre",
        load(path) {
          const name = relative(compiled, path).split(sep).join("/").replace(/\.js$/, "");
          return REPLACEMENTS[name] ?? null;
        },
        transform: withoutLogging,
      },
    ],
    build: {
      target: "es2022",
      outDir: folder,
      emptyOutDir: false,
      reportCompressedSize: false,
      lib: { entry: join(compiled, "learn", "tab", "worker.js"), formats: ["es"], fileName: () => "tab-worker.js" },
      rolldownOptions: {
        checks: { bundlerTimings: false },
        // Vite keeps whitespace in library builds, so minification must be enabled here.
        output: { codeSplitting: false, minify: true },
      },
    },
  });
}
