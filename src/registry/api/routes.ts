import { isGeneratorObject } from "node:util/types";
import type { Task } from "../../core/base/tasks.ts";
import { Code, RegistryError, type RegistryResponse } from "../errors.ts";
import { FORMATS } from "../formats.ts";
import { parseContextName } from "../subject-names.ts";
import { createAssociations, deleteAssociations, findAssociations } from "./associations.ts";
import type { Call, RoutedRequest } from "./call.ts";
import { checkCompatibility } from "./compatibility.ts";
import { deleteContext, deleteSubject, deleteVersion } from "./deletes.ts";
import * as reads from "./reads.ts";
import { lookUp, register } from "./registration.ts";
import { deleteConfig, deleteMode, getConfig, getMode, putConfig, putMode } from "./settings.ts";

/** Returns the response's JSON value, its bare text, undefined for none, or a task that returns one of these. */
export type Handler = (call: Call) => unknown;

const { present } = reads;
const CONFIG = { GET: getConfig, PUT: putConfig, DELETE: deleteConfig };
const MODE = { GET: getMode, PUT: putMode, DELETE: deleteMode };
const listAssociations: Handler = (call) =>
  call.page(findAssociations(call).filter(({ subject }) => call.maySee(subject)));

const HANDLERS: Readonly<Record<string, Readonly<Record<string, Handler>>>> = {
  "": { GET: () => ({}), POST: () => ({}) },
  "schemas/ids/:id": { GET: reads.getById },
  "schemas/ids/:id/schema": { GET: (call) => present(call, reads.findById(call)[0]).schema },
  "schemas/ids/:id/subjects": {
    GET: (call) => call.page([...new Set(reads.usesOfId(call).map(({ subject }) => subject))]),
  },
  "schemas/ids/:id/versions": { GET: (call) => call.page(reads.usesOfId(call)) },
  "schemas/guids/:guid": { GET: (call) => present(call, reads.findByGuid(call)[0], "subject", "version", "id") },
  "schemas/guids/:guid/ids": { GET: reads.idsOfGuid },
  "schemas/types": { GET: () => [...FORMATS.keys()] },
  schemas: { GET: reads.listSchemas },
  subjects: { GET: reads.listSubjects },
  "subjects/:subject": { POST: lookUp, DELETE: deleteSubject },
  "subjects/:subject/metadata": { GET: (call) => present(call, reads.findByMetadata(call)) },
  "subjects/:subject/versions": { GET: reads.listVersions, POST: register },
  "subjects/:subject/versions/:version": {
    GET: (call) => present(call, reads.findVersion(call)),
    DELETE: deleteVersion,
  },
  "subjects/:subject/versions/:version/schema": { GET: (call) => present(call, reads.findVersion(call)).schema },
  "subjects/:subject/versions/:version/referencedby": { GET: reads.listReferrers },
  "compatibility/subjects/:subject/versions": { POST: checkCompatibility },
  "compatibility/subjects/:subject/versions/:version": { POST: checkCompatibility },
  config: CONFIG,
  "config/:subject": CONFIG,
  mode: MODE,
  "mode/:subject": MODE,
  contexts: { GET: reads.listContexts },
  "contexts/:context": { DELETE: deleteContext },
  associations: { POST: createAssociations },
  "associations/subjects/:subject": { GET: listAssociations },
  "associations/resources/:resource": { GET: listAssociations, DELETE: deleteAssociations },
  "associations/resources/:namespace/:name": { GET: listAssociations },
  "v1/metadata/id": {
    GET: ({ environment }) => ({
      scope: {
        path: [],
        clusters: { "kafka-cluster": environment.clusterId, "schema-registry-cluster": "schema-registry" },
      },
    }),
  },
};
const ROUTES = Object.entries(HANDLERS).map(([path, methods]) => ({ parts: splitPath(path), methods }));

export interface Route extends Pick<RoutedRequest, "context" | "params" | "query"> {
  readonly handler: Handler;
}

/** Finds the handler of a request. Throws a `RegistryError` if there is none. */
export function route(method: string, url: string): Route {
  const [path] = url.split("?", 1);
  const segments = splitPath(path);
  const context = segments[0] === "contexts" && segments.length > 2 ? parseContextName(segments.splice(0, 2)[1]) : "";
  const matches = (part: string, at: number): boolean =>
    part === ":id" ? /^-?\d+$/.test(segments[at]) : part.startsWith(":") || part === segments[at];
  const found = ROUTES.find(({ parts }) => parts.length === segments.length && parts.every(matches));
  if (found === undefined) throw new RegistryError(Code.unknownPath, `Unknown path: ${path}`);
  const handler = found.methods[method === "HEAD" ? "GET" : method];
  if (handler === undefined)
    throw new RegistryError(Code.wrongMethod, `Use ${Object.keys(found.methods).join(" or ")} for ${path}.`);
  const params: Record<string, string> = {};
  for (const [at, part] of found.parts.entries()) if (part.startsWith(":")) params[part.slice(1)] = segments[at];
  return { handler, context, params, query: new URLSearchParams(url.slice(path.length)) };
}

export function* runHandler(handler: Handler, call: Call): Task<RegistryResponse> {
  const returned = handler(call);
  const value = isGeneratorObject(returned) ? yield* returned as Task<unknown> : returned;
  if (value === undefined) return { status: 204, body: "" };
  return { status: 200, body: typeof value === "string" ? value : JSON.stringify(value) };
}

function splitPath(path: string): string[] {
  try {
    return path.split("/").filter(Boolean).map(decodeURIComponent);
  } catch {
    throw new RegistryError(Code.badRequest, `The path ${path} has an invalid escape. Write % as %25.`);
  }
}
