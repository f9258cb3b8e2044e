import { type Api, type ApiName, Apis } from "../../protocol/apis.ts";
import { API_RULES, type Rule } from "../../security/authorizer-rules.ts";
import { listenersOf } from "../front/handler.ts";
import { API_REGISTRY, type ServedApi } from "./registry.ts";

const START = "<!-- written by scripts/supported.mjs -->";
const END = "<!-- end -->";

/** Returns the README with the summary of supported APIs regenerated between its markers. */
export function withSupportedApis(readme: string): string {
  const start = readme.indexOf(START);
  const end = readme.indexOf(END, start);
  if (start < 0 || end < 0) throw new Error(`The README is missing the markers ${START} … ${END}.`);
  return `${readme.slice(0, start + START.length)}\n${supportedApis()}\n${readme.slice(end)}`;
}

/** Returns the contents of docs/protocol.md. */
export function protocolDocument(): string {
  const rows = apisByKey().map((api) => {
    const served = servedBy(api);
    return `| ${api.key} | ${api.name} | ${served === "" ? "–" : `${api.minVersion}–${api.maxVersion}`} | ${served} | ${describeRights(api, true)} | ${describeRights(api, false)} |`;
  });
  return `# Supported APIs

Written by \`scripts/supported.mjs\` from \`src/core/server/handlers/registry.ts\` and \`src/core/security/authorizer-rules.ts\`. Versions are
those of Apache Kafka 4.4.0. The two telemetry APIs are advertised only while [a subscription exists](guide/monitoring.md#client-metrics-kip-714).

The last two columns are the rights that a client needs if \`authorizer.class.name\` is set, in the terms of Apache Kafka's ACLs. Without
permission for the request, the whole request fails. Without permission for a resource, only that resource fails or is omitted. Without an
authorizer, every client may do everything.

${missingApis().length === 0 ? "No API is missing." : `Not supported yet: ${missingApis().join(", ")}.`}

| key | API | versions | served to | right for the request | right for each resource |
|---:|---|---|---|---|---|
${rows.join("\n")}
`;
}

function supportedApis(): string {
  const count = apisByKey().length;
  const served = count - missingApis().length;
  return `${served === count ? "All" : served} of Apache Kafka 4.4.0's ${count} APIs are supported, each in all its versions ([full list](docs/protocol.md)).`;
}

function missingApis(): string[] {
  return apisByKey()
    .filter((api) => servedBy(api) === "")
    .map(({ name }) => name);
}

function servedBy(api: Api): string {
  const kinds = new Set(getServedApi(api).handlers.flatMap(listenersOf));
  return (["broker", "controller"] as const)
    .filter((kind) => kinds.has(kind))
    .map((kind) => (kind === "broker" ? "clients and brokers" : "controllers' listeners"))
    .join(", ");
}

function describeRights(api: Api, isWhole: boolean): string {
  const rules: readonly Rule[] = Object.values(API_RULES[api.name as ApiName]);
  return rules
    .filter(({ scope }) => (scope !== "resource") === isWhole)
    .map(({ rights, note }) => {
      const names = rights.map(({ name }) => name).join(" or ");
      return note === "" ? names : `${names} (${note})`;
    })
    .join("; ");
}

function getServedApi(api: Api): ServedApi {
  return API_REGISTRY[api.name as ApiName];
}

function apisByKey(): Api[] {
  return (Object.values(Apis) as Api[]).sort((a, b) => a.key - b.key);
}
