// Builds the worker that runs a simulated cluster inside a page. The worker is a single file
// without dependencies.
import { readFileSync } from "node:fs";
import { join, relative, sep } from "node:path";
import { minifyMethods } from "./minify-methods.mjs";

/** Returns a replacement for the schemas of an API that the page's brokers do not serve. It keeps their versions. */
function withoutFields(file) {
  const api = file.replace(/^\d+/, "").replace(/-(\w)/g, (_, letter) => letter.toUpperCase());
  const replace = (original) => {
    const [, versions] = /message\(\s*"\w+Request",\s*("[^"]+")/.exec(original);
    return `import { message } from "../schema.js";
      export const ${api}Request = message("", ${versions}, "0+", {}), ${api}Response = ${api}Request;`;
  };
  return [`core/protocol/messages/${file}`, replace];
}

/** Returns a replacement for the schemas of a group record that the page's brokers never write. */
function recordWithoutFields(file) {
  const name = file.replace(/^\d+/, "").replace(/-(\w)/g, (_, letter) => letter.toUpperCase());
  const code = `import { message } from "../schema.js";
    export const ${name}Key = message("", "0", "0+", {}), ${name}Value = ${name}Key;`;
  return [`core/protocol/group-records/${file}`, code];
}

/**
 * Returns a replacement for the handlers of APIs that no client in the page calls. The APIs are still
 * advertised on the same listeners, because a run's hash covers the size of each response.
 */
function advertisedOnly(file, listenersByApi) {
  const handlers = Object.entries(listenersByApi).map(([api, listeners]) => {
    const methods = listeners.map((name) => `on${name}() {}`).join();
    return `export const ${api[0].toLowerCase()}${api.slice(1)} = { api: Apis.${api}, ${methods} };`;
  });
  const code = `import { Apis } from "${"../".repeat(file.split("/").length + 1)}protocol/apis.js"; ${handlers.join("")}`;
  return { [`core/server/handlers/${file}`]: code };
}

const [BROKER, CONTROLLER, BOTH] = [["Broker"], ["Controller"], ["Broker", "Controller"]];

const STREAMS_RECORDS = [
  "17-streams-group-metadata",
  "19-streams-group-member-metadata",
  "20-streams-group-target-assignment-metadata",
  "21-streams-group-target-assignment-member",
  "22-streams-group-current-member-assignment",
  "23-streams-group-topology",
];

const UNSERVED_MESSAGES = [
  "17-sasl-handshake",
  "25-add-offsets-to-txn",
  "28-txn-offset-commit",
  "29-describe-acls",
  "30-create-acls",
  "31-delete-acls",
  "34-alter-replica-log-dirs",
  "36-sasl-authenticate",
  "38-create-delegation-token",
  "39-renew-delegation-token",
  "40-expire-delegation-token",
  "41-describe-delegation-token",
  "48-describe-client-quotas",
  "49-alter-client-quotas",
  "50-describe-user-scram-credentials",
  "51-alter-user-scram-credentials",
  "57-update-features",
  "71-get-telemetry-subscriptions",
  "72-push-telemetry",
  "80-add-raft-voter",
  "81-remove-raft-voter",
  "88-streams-group-heartbeat",
  "89-streams-group-describe",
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
  ...advertisedOnly("sasl", { SaslHandshake: BOTH, SaslAuthenticate: BOTH }),
  ...advertisedOnly("describe-user-scram-credentials", { DescribeUserScramCredentials: BOTH }),
  "core/metadata/controller/scram": "export const alterUserScramCredentials = undefined;",
  "core/security/plain-secrets": "export class PlainSecrets {}",
  "core/security/authenticators": `import { FixedAuthentication } from "./fixed-authentication.js";
    import { ANONYMOUS } from "./principal.js";
    export const createAuthenticator = () => ({ accept: () => new FixedAuthentication(ANONYMOUS) });`,
  "core/security/login/peer-ports":
    "export const portsToBrokers = (ports) => ports, portsToControllers = portsToBrokers;",
  "core/config/security/jaas": `export const JAAS_FILE_HINT = "", parseJaas = undefined, formatJaas = undefined,
    jaasPropertyName = undefined, quoteJaasValue = undefined, parseJaasFile = undefined;`,
  "admin/client/connection-advice": `import { NoResponseFailure } from "../failure.js";
    export const NotAcceptedFailure = NoResponseFailure, unreachableFailure = (reasons) =>
      new NoResponseFailure("No broker is responding. " + reasons.slice(0, 3).join(" "), "Is the cluster running?");`,
  "core/server/tls-store-settings": "export const TlsStoreSettings = undefined;",
  "core/config/security/mechanisms/registry": 'export const findMechanism = () => null, MECHANISM_NAMES = "";',
  "core/config/security/principal-mapping": "export const PrincipalMapping = undefined;",
  // The simulated brokers have no authorizer, audit log or config providers.
  "core/security/authorizer": "export const createAuthorizer = () => null;",
  ...advertisedOnly("acls", { DescribeAcls: BOTH, CreateAcls: CONTROLLER, DeleteAcls: CONTROLLER }),
  "core/metadata/controller/acls": "export class AclState {}",
  "core/server/audit/audit-log": "export const AuditLog = undefined;",
  "core/config/providers": "export const resolveProviders = () => [];",
  // Delegation tokens need a login.
  "core/security/delegation-tokens": "export const createTokenSecrets = () => null;",
  "core/server/controller/token-expiry": "export class TokenExpiry { onActivated() {} onResigned() {} expireNow() {} }",
  ...advertisedOnly("delegation-tokens", {
    CreateDelegationToken: BOTH,
    RenewDelegationToken: BOTH,
    ExpireDelegationToken: BOTH,
    DescribeDelegationToken: BOTH,
  }),
  // The page's brokers are not strict, so they never delay metadata.
  "core/server/metadata-delay": `export class MetadataDelay {
    constructor(ports, apply) { this.onCommit = apply; } flush() {} abandon() {} stop() {}
  }`,
  // The page never shows log messages.
  "core/server/front/rate-limited-logger": "export class RateLimitedLogger { warn() {} info() {} }",
  // The page's brokers have no replica selector.
  "core/replication/replica-selector": "export const preferredReplica = () => -1, isRackAwareSelector = () => false;",
  // Nobody edits the simulated brokers' files.
  "core/config/file-text": "export const decodeTextFile = (bytes) => new TextDecoder().decode(bytes);",
  // The simulated brokers have no environment variables.
  "core/config/environment": "export const environmentProperties = () => [];",
  "core/config/security/image-variables":
    "export const deriveSecurityProperties = undefined, isImageVariable = undefined;",
  // Only the command line and the HTTP listener ask whether a node is safe to stop.
  "core/server/stopping/stop-checks": "export class StopChecks {}",
  // Only the command line takes backups.
  "core/server/handlers/backup-state": "export const respondToBackup = undefined;",
  // The course has no streams groups.
  ...Object.fromEntries(STREAMS_RECORDS.map(recordWithoutFields)),
  "core/groups/streams/streams-groups": 'export class StreamsGroups { type = "streams"; recordTypes = []; }',
  "core/server/broker/streams-topics": "export class StreamsTopics {}",
  ...advertisedOnly("streams/streams-group", { StreamsGroupHeartbeat: BROKER, StreamsGroupDescribe: BROKER }),
  // The page cannot set quotas, change features or voters, or move replicas between directories.
  ...advertisedOnly("describe-client-quotas", { DescribeClientQuotas: BROKER }),
  ...advertisedOnly("alter-replica-log-dirs", { AlterReplicaLogDirs: BROKER }),
  "core/replication/moves/directory-moves": "export const openMoves = () => null;",
  "core/metadata/controller/client-quotas": "export const alterClientQuotas = undefined;",
  "core/server/front/mute-timer": "export class MuteTimer { cancel() {} }",
  "core/metadata/controller/features": "export const updateFeatures = undefined;",
  "core/raft/voters/auto-join": "export class AutoJoin { poll() { return Infinity; } }",
  "core/server/quotas/client-quotas": `export class ClientQuotas {
    countProduced() { return 0; } countConnection() { return 0; } requestThrottleTimeMs() { return 0; }
    admitFetched() { return { isAdmitted: true, waitMs: 0 }; } maxFetchBytes() { return Infinity; }
    hasRequestTimeQuota() { return false; } countTime() {} mutationQuotaFor() { return null; }
  }`,
  // The page's consumers subscribe by name, never mix protocols in a group, and commit outside transactions.
  "core/groups/consumer/classic-members": "export class ClassicMembers {}",
  "core/groups/consumer/conversion": "export const toConsumerGroup = undefined, toClassicGroup = undefined;",
  "core/groups/consumer/regexes":
    "export class RegexResolver { resolveIfDue() {} } export const regexRejection = () => null;",
  ...advertisedOnly("add-offsets-to-txn", { AddOffsetsToTxn: BROKER }),
  ...advertisedOnly("txn-offset-commit", { TxnOffsetCommit: BROKER }),
  // The page's brokers publish events, so the console need not poll them.
  "console/server/feed/protocol-watch": "export const ProtocolWatch = undefined;",
  // The page has no clients but its own.
  "core/server/clients/connected-settings": "export class ConnectedSettings { onRequest() {} }",
  "core/server/handlers/connected-clients": "export const respondWithClients = undefined;",
  "console/server/routes/client-routes": "export function addClientRoutes() {}",
  "core/server/telemetry/client-telemetry": "export class ClientTelemetry { isEnabled() {} }",
  "core/protocol/describe-cluster-fields": "export const OWN_REQUEST_FIELDS = {}, OWN_RESPONSE_FIELDS = {};",
  // The page opens few connections, and all of them without a login.
  "core/server/front/connection-limits": `export class ConnectionLimits {
    hasRoom = true; admits() { return true; } tryCreate() { return true; } add() {} remove() {}
    forListener() { return { hasRoom: true, waiting: 0 }; }
  }`,
  "core/config/security/login-settings":
    "export const usesTls = () => false, usesSasl = usesTls, listenerMechanisms = undefined, peerLogin = undefined;",
  // The page has no schema registry.
  "core/server/broker/schema-checks": "export class SchemaChecks { check() { return true; } }",
  "core/replication/conditional-append":
    "export const SCHEMAS_TOPIC = null, REGISTRY_CLIENT = null, takeRequiredOffset = undefined;",
  "schemas/json-text": "export const indentJson = undefined;",
  "schemas/typed-value": "export class EncodingError extends Error {}",
  "schemas/schema-id": "export const splitSchemaId = () => null, isGuess = undefined;",
  // The page's brokers have no tiered storage.
  "core/config/tiered-storage": `export const REMOTE_METADATA_TOPIC = null, remoteMetadataSpec = undefined,
    checkTieredStorage = () => {},
    validateTieredTopic = (values) => (values.boolean("remote.storage.enable") ? "Tiered storage is not enabled." : null);`,
  "admin/topics/tiers": "export const withTiers = (admin, topics) => topics;",
  "sim/tiers/tier-plan": "export const withTiers = undefined;",
  "sim/tiers/tiered-run": "export const TieredRun = undefined;",
  "core/server/broker/tiered-topics":
    "export const findRemoteIndexCache = () => null, tieredTopicsProblem = undefined, openTiers = undefined;",
  // This module starts Apache Kafka.
  "cluster/engines/kafka": "export const KAFKA_VERSION = undefined;",
};

/** Log messages, which the page never shows, and checks of the brokers' properties, which are fixed and valid. */
const NEEDLESS_CALLS =
  /^ *(?=(?:[\w.]*\blogger\.(?:debug|info|warn|error)|checkNode|checkSupported|rejectMisspeltGuards|warnAboutUnknownConfigs)\()/gm;

/** Lets the minifier remove `NEEDLESS_CALLS`. It keeps their arguments' side effects. */
function withoutNeedlessCalls(code) {
  return code.replace(NEEDLESS_CALLS, "/* @__PURE__ */ ");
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
          const replacement = REPLACEMENTS[name] ?? null;
          return typeof replacement === "function" ? replacement(readFileSync(path, "utf8")) : replacement;
        },
        transform: withoutNeedlessCalls,
        renderChunk(code) {
          return minifyMethods(code, this.parse(code));
        },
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
        output: { codeSplitting: false, minify: true, comments: false },
      },
    },
  });
}
