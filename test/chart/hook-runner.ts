// Runs the rendered hook against a server that stores objects as Kubernetes does, and enforces the hook's Role.
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { createServer } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import { promisify } from "node:util";
import { CertificateAuthority } from "../../src/cluster/security/certificates.ts";
import { listen } from "../support/mock-s3.ts";
import { folderWith, type Manifests, ROOT } from "./helm.ts";

const VERBS: Record<string, string> = { GET: "get", POST: "create", PUT: "update", PATCH: "patch", DELETE: "delete" };
const authority = new CertificateAuthority("Kubernetes");

export function secret(entries: Record<string, string>): Manifests {
  return { kind: "Secret", data: Object.fromEntries(Object.entries(entries).map(([key, each]) => [key, btoa(each)])) };
}

export function entriesOf({ data }: Manifests): Record<string, string> {
  return Object.fromEntries(Object.entries<string>(data).map(([key, each]) => [key, atob(each)]));
}

/** Returns the StatefulSet of a release, its claims, and its pods, which are ready unless their id is in `down`. */
export function installed(manifests: Manifests, down: readonly number[] = []): Manifests {
  const set = manifests["StatefulSet/a-holdfast"];
  const stored: Manifests = { "statefulsets/a-holdfast": set };
  for (let id = 0; id < set.spec.replicas; id++) {
    const name = `a-holdfast-${id}`;
    const conditions = [{ type: "Ready", status: down.includes(id) ? "False" : "True" }];
    stored[`pods/${name}`] = { metadata: { ...set.spec.template.metadata, name }, status: { conditions } };
    stored[`persistentvolumeclaims/data-${name}`] = set.spec.volumeClaimTemplates[0];
  }
  return stored;
}

async function respond(request: IncomingMessage, stored: Manifests, rules: Manifests[]): Promise<[number, unknown]> {
  const { pathname, searchParams } = new URL(request.url ?? "", "https://localhost");
  const [resource, name] = pathname.split("/namespaces/default/")[1].split("/");
  const verb = request.method === "GET" && name === undefined ? "list" : VERBS[request.method ?? ""];
  const allows = ({ resources, verbs, resourceNames }: Manifests): boolean =>
    resources.includes(resource) && verbs.includes(verb) && (resourceNames?.includes(name) ?? true);
  if (!rules.some(allows)) return [403, `The Role lacks ${verb} on ${pathname}.`];
  const body = JSON.parse((await text(request)) || "{}");
  const path = `${resource}/${name ?? body.metadata?.name}`;
  if (verb === "list") {
    const labels = (searchParams.get("labelSelector") ?? "").split(",").map((label) => label.split("="));
    const all = Object.keys(stored).flatMap((each) => (each.startsWith(`${resource}/`) ? stored[each] : []));
    return [
      200,
      { items: all.filter(({ metadata }) => labels.every(([key, value]) => metadata.labels[key] === value)) },
    ];
  }
  if (verb === "get") return [path in stored ? 200 : 404, stored[path]];
  if (searchParams.has("dryRun")) return [200, {}];
  if (verb === "delete") delete stored[path];
  else if (body.stringData) stored[path] = secret({ ...entriesOf({ data: {}, ...body }), ...body.stringData });
  else stored[path] = { ...stored[path], ...body };
  return [200, {}];
}

/**
 * Runs the hook, which may change `stored`, whose keys are RESOURCE/NAME. `holdfast broker list` prints `brokers`, or
 * fails without them, and `holdfast user list` does the same with `users`. `imports` is JavaScript that runs before the
 * hook. Returns the other calls of `holdfast user`.
 */
export async function runHook(
  context: TestContext,
  manifests: Manifests,
  stored: Manifests,
  { brokers, users, imports = "" }: { brokers?: object[]; users?: object[]; imports?: string } = {},
): Promise<string> {
  const named = (kind: string): Manifests =>
    Object.entries(manifests).find(([key]) => key.startsWith(`${kind}/`) && key.endsWith("-prepare"))?.[1];
  const { key, certificate } = authority.issue("server", ["127.0.0.1"]);
  const server = createServer({ key, cert: certificate }, async (request, response) => {
    const [status, body] = await respond(request, stored, named("Role").rules);
    response.writeHead(status).end(JSON.stringify(body));
  });
  const files = Object.entries<string>(named("ConfigMap").data).map(([name, code]) => [
    name,
    code.replace("/var/run/secrets/kubernetes.io/serviceaccount/", "").replace("/opt/holdfast/", ROOT),
  ]);
  const cwd = folderWith({
    ...Object.fromEntries(files),
    token: "token",
    calls: "",
    "ca.crt": authority.certificate,
    "before.mjs": imports,
    holdfast: [
      "#!/bin/sh",
      `[ "$1" = doctor ] && exec "${process.execPath}" "${ROOT}bin/holdfast.js" "$@"`,
      `[ "$1" = user ] && [ "$2" != list ] && echo "$@" >> calls && exit`,
      users ? `[ "$1" = user ] && echo '${JSON.stringify(users)}' && exit` : "",
      brokers ? `echo '${JSON.stringify(brokers)}'` : "exit 1",
    ].join("\n"),
  });
  const env = {
    PATH: cwd,
    RELEASE: named("Job").spec.template.spec.containers[0].env[0].value,
    NODE_EXTRA_CA_CERTS: join(cwd, "ca.crt"),
    KUBERNETES_SERVICE_HOST: "127.0.0.1",
    KUBERNETES_SERVICE_PORT: String(await listen(context, server)),
  };
  await promisify(execFile)(process.execPath, ["--import=./before.mjs", "prepare.mjs"], { cwd, env });
  return readFile(join(cwd, "calls"), "utf8");
}
