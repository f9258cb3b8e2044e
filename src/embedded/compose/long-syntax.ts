import { homedir } from "node:os";
import { resolve } from "node:path";
import { Failure } from "../../runtime/failure.ts";
import { isPlainObject } from "../options.ts";
import { type Fields, fieldsOf, listOf, mappingOf } from "./fields.ts";
import type { Variables } from "./interpolation.ts";
import { splitWords } from "./shell-words.ts";

export const HOOKS: readonly string[] = ["pre_start", "post_start"];

/** Returns a service in the long syntax of Compose, with paths that no longer depend on `folder`. */
export function inLongSyntax(service: Fields, folder: string, variables: Variables): Fields {
  const path = (given: unknown): string => resolve(folder, String(given).replace(/^~(?=\/|$)/, homedir()));
  const named = (field: string, value: unknown): Fields => (isPlainObject(value) ? value : { [field]: value });
  const words = (value: unknown): unknown => (typeof value === "string" ? splitWords(value) : value);
  const granted = (within: string) => (value: unknown) =>
    listOf(value).map((each) => {
      const { source, target = source } = named("source", each);
      return { source, target: String(target).replace(/^(?!\/)/, within) };
    });
  const hooks = (value: unknown): Fields[] =>
    listOf(value).map((hook) => inLongSyntax(fieldsOf(hook), folder, variables));
  const forms: Record<string, (value: unknown) => unknown> = {
    // An included file passes on its own variables, but only in a list.
    environment: (value) =>
      mappingOf(
        Array.isArray(value)
          ? value.map((each) => (variables[each] === undefined ? each : `${each}=${variables[each]}`))
          : value,
      ),
    pre_start: hooks,
    post_start: hooks,
    networks: mappingOf,
    command: words,
    entrypoint: words,
    configs: granted("/"),
    secrets: granted("/run/secrets/"),
    ports: (value) => listOf(value).flatMap(portsOf),
    env_file: (value) =>
      listOf(value).map((each) => ({ ...named("path", each), path: path(named("path", each).path) })),
    volumes: (value) =>
      listOf(value)
        .map(volumeOf)
        .map((each) => (each.type === "bind" ? { ...each, source: path(each.source) } : each)),
    build(value) {
      const build = named("context", value);
      return {
        ...build,
        folder,
        ...("context" in build && { context: path(build.context) }),
        args: mappingOf(build.args),
      };
    },
  };
  const present = Object.entries(forms).filter(([name]) => (service[name] ?? null) !== null);
  return { ...service, ...Object.fromEntries(present.map(([name, form]) => [name, form(service[name])])) };
}

function volumeOf(volume: unknown): Fields {
  if (isPlainObject(volume)) return volume;
  const [, source = "", target = volume] = /^((?:[A-Za-z]:(?=[\\/].*:\/))?[^:]+):([^:]+)/.exec(String(volume)) ?? [];
  return { type: /^([./~\\]|[A-Za-z]:)/.test(source) ? "bind" : "volume", source, target };
}

/** Returns the TCP ports. `published` is 0 if the host's port is not fixed. */
function portsOf(port: unknown): { published: number; target: number }[] {
  const text = isPlainObject(port) ? `${port.published ?? ""}:${port.target}/${port.protocol ?? "tcp"}` : String(port);
  const [, published, first, last = first, protocol = "tcp"] =
    /^(?:(?:.*:)?(\d*)(?:-\d+)?:)?(\d+)(?:-(\d+))?(?:\/(\w+))?$/.exec(text) ?? [];
  if (first === undefined || Math.max(Number(published ?? 0), Number(last)) > 65_535)
    throw new Failure(`Invalid port: ${text}.`, "Use 1 to 65535, and check that its variables are set.");
  return Array.from(
    { length: protocol.toLowerCase() === "tcp" ? Number(last) - Number(first) + 1 : 0 },
    (_, index) => ({
      published: Number(published) ? Number(published) + index : 0,
      target: Number(first) + index,
    }),
  );
}
