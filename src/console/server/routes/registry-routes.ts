import type { Hono } from "hono";
import type { SchemaRegistry } from "../../../admin/registry/schema-registry.ts";
import { parseNewSchema, type Subjects, UncheckedSchemaFailure } from "../../../admin/registry/subjects.ts";
import { Failure } from "../../../runtime/failure.ts";
import { COMPATIBILITY_LEVELS } from "../../../schemas/levels.ts";
import type { NewSchema } from "../../shapes.ts";
import { audit, type ServedCluster } from "../served-cluster.ts";
import { requireTypedName } from "./request-fields.ts";

/** Adds the routes that list, compare, check, register, configure and delete schemas. */
export function addRegistryRoutes(app: Hono, { registry, feed }: ServedCluster): void {
  const requireRegistry = (): SchemaRegistry => {
    if (registry !== null) return registry;
    throw new Failure("No schema registry is configured.", "Start the console with --schema-registry URL.");
  };
  const subjects = (): Subjects => requireRegistry().subjects;
  const path = "/api/subjects/:name";
  app.get("/api/subjects", async (context) =>
    context.json(await (context.req.query("names") === "1" ? subjects().names() : subjects().list())),
  );
  app.get(path, async (context) => {
    const name = context.req.param("name");
    const detail = await subjects().versions(name);
    const [latest, previous = null] = detail.versions.toReversed();
    const warnings = latest === undefined ? [] : await requireRegistry().warnings(name, latest, previous);
    return context.json({ ...detail, warnings });
  });
  app.post(`${path}/check`, async (context) => {
    const schema = parseNewSchema(await context.req.json<Partial<NewSchema>>());
    return context.json(await requireRegistry().check(context.req.param("name"), schema));
  });
  app.post(`${path}/versions`, async (context) => {
    const name = context.req.param("name");
    const schema = parseNewSchema(await context.req.json<Partial<NewSchema>>());
    const { isCompatible, messages } = await subjects()
      .check(name, schema)
      .catch((error: unknown) => {
        // The registry itself rejects an incompatible schema when it is registered.
        if (error instanceof UncheckedSchemaFailure) return { isCompatible: true, messages: [] };
        throw error;
      });
    // An earlier version need not be compatible with the latest.
    if (!isCompatible && (await requireRegistry().knownVersion(name, schema)) === null)
      throw new Failure(`The schema is not compatible with ${name}.`, messages.join(" "));
    const { id, knownVersion } = await requireRegistry().register(name, schema);
    if (knownVersion === null) audit(feed, `registered schema ${id} for ${name}`);
    return context.json({ id, knownVersion });
  });
  app.post(`${path}/compatibility`, async (context) => {
    const name = context.req.param("name");
    const { level } = await context.req.json<{ level: unknown }>();
    if (typeof level !== "string" || !COMPATIBILITY_LEVELS.includes(level))
      throw new Failure(
        `Unknown compatibility level: ${JSON.stringify(level)}.`,
        `Use one of ${COMPATIBILITY_LEVELS.join(", ")}.`,
      );
    await subjects().setLevel(name, level);
    audit(feed, `set the compatibility level of subject ${name} to ${level}`);
    return context.json({ level });
  });
  app.post(`${path}/delete`, async (context) => {
    const name = context.req.param("name");
    const { typed, version = null } = await context.req.json<{ typed: string; version?: number | null }>();
    requireTypedName(typed, name, "subject");
    await subjects().delete(name, version);
    audit(feed, `deleted ${version === null ? "all versions" : `version ${version}`} of subject ${name}`);
    return context.json({ deleted: name });
  });
}
