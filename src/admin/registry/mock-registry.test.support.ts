import { type MockRequest, ok, type Reply } from "../../console/server/mock-service.test.support.ts";
import type { SchemaVersion } from "../../console/shapes.ts";
import { isJson } from "../../schemas/json-text.ts";

interface Posted {
  readonly schema: string;
  readonly references?: SchemaVersion["references"];
}

interface Version extends Posted {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  isDeleted: boolean;
}

const FIRST_ID = 11;

/** Returns the schema of an Avro record with the given string fields. */
export function avroRecord(...fields: string[]): string {
  return JSON.stringify({ type: "record", name: "Order", fields: fields.map((name) => ({ name, type: "string" })) });
}

/**
 * A mock registry for Avro record schemas. It follows Confluent's documented API, including errors,
 * references and soft deletes. Its only compatibility rule is that a field must keep its type.
 */
export class MockRegistry {
  compatibility: "BACKWARD" | "BACKWARD_TRANSITIVE" = "BACKWARD";
  isReadOnly = false;
  private readonly stored: Version[] = [];

  /** Adds a schema version without validating it. Returns the schema id. */
  add(subject: string, posted: Posted): number {
    const version = this.stored.filter((each) => each.subject === subject).length + 1;
    const id = FIRST_ID + this.stored.length;
    this.stored.push({ ...posted, subject, version, id, isDeleted: false });
    return id;
  }

  readonly respond = ({ line, body }: MockRequest): Reply => {
    const [, method, path, query] = /^(\w+) \/([^?]*)(.*)$/.exec(line) ?? [];
    const [root, ...rest] = path.split("/").map(decodeURIComponent);
    if (root === "config" && method === "PUT") this.compatibility = JSON.parse(body).compatibility;
    if (root === "config") return ok({ compatibilityLevel: this.compatibility });
    if (root === "compatibility") return this.check(rest[1], rest[3], JSON.parse(body));
    if (root === "schemas") {
      const found = this.stored.find(({ id }) => id === Number(rest[1]));
      return found === undefined ? error(40403, "Schema not found") : ok(found);
    }
    if (root !== "subjects") return error(404, "HTTP 404 Not Found");
    const [subject, list, version] = rest;
    if (subject === undefined)
      return ok([...new Set(this.stored.flatMap((each) => (each.isDeleted ? [] : [each.subject])))]);
    if (method === "POST" && list === undefined) return this.lookUp(subject, JSON.parse(body), query);
    if (method !== "GET" && this.isReadOnly) return error(42205, `Subject ${subject} is in read-only mode`);
    if (method === "POST") return this.register(subject, JSON.parse(body));
    const all = this.versionsOf(subject, method === "DELETE" || query.includes("deleted=true"));
    if (all.length === 0) return error(40401, `Subject '${subject}' not found.`);
    const chosen = choose(all, version);
    if (chosen.length === 0) return error(40402, `Version ${version} not found.`);
    if (method === "DELETE") return this.delete(chosen, list === undefined);
    return ok(version === undefined ? chosen.map((each) => each.version) : chosen[0]);
  };

  private versionsOf(subject: string, withDeleted = false): Version[] {
    return this.stored.filter((each) => each.subject === subject && (withDeleted || !each.isDeleted));
  }

  private lookUp(subject: string, { schema }: Posted, query: string): Reply {
    const found = this.versionsOf(subject, query.includes("deleted=true")).find((each) => each.schema === schema);
    return found === undefined ? error(40403, "Schema not found") : ok(found);
  }

  private check(subject: string, version: string | undefined, posted: Posted): Reply {
    const invalid = this.invalidity(posted);
    const messages = invalid === null ? this.conflicts(subject, version, posted) : [invalid];
    return ok({ is_compatible: messages.length === 0, messages });
  }

  private register(subject: string, posted: Posted): Reply {
    const invalid = this.invalidity(posted);
    if (invalid !== null) return error(42201, invalid);
    const conflicts = this.conflicts(subject, undefined, posted);
    return conflicts.length === 0 ? ok({ id: this.add(subject, posted) }) : error(409, conflicts.join(" "));
  }

  private invalidity({ schema, references = [] }: Posted): string | null {
    if (!isJson(schema)) return "Invalid schema";
    const missing = references.find((each) => choose(this.versionsOf(each.subject), String(each.version)).length === 0);
    return missing === undefined ? null : `No schema reference found for subject "${missing.subject}"`;
  }

  private conflicts(subject: string, version: string | undefined, { schema }: Posted): string[] {
    const byLevel = this.compatibility === "BACKWARD" ? "latest" : undefined;
    return choose(this.versionsOf(subject), version ?? byLevel).flatMap((old) =>
      fieldsOf(old.schema)
        .filter(({ name, type }) => fieldsOf(schema).some((each) => each.name === name && each.type !== type))
        .map(({ name }) => `The field ${name} has another type in version ${old.version}.`),
    );
  }

  private delete(versions: readonly Version[], isSubject: boolean): Reply {
    const live = versions.filter(({ isDeleted }) => !isDeleted);
    if (live.length === 0) return error(isSubject ? 40404 : 40406, "It was soft deleted.");
    const references = this.stored.flatMap((each) => (each.isDeleted ? [] : (each.references ?? [])));
    if (
      live.some((one) => references.some(({ subject, version }) => subject === one.subject && version === one.version))
    )
      return error(42206, "One or more references exist to the schema");
    for (const each of live) each.isDeleted = true;
    return ok(isSubject ? live.map(({ version }) => version) : live[0].version);
  }
}

/** Returns the version `wanted`, or all versions if it is undefined. */
function choose(versions: Version[], wanted: string | undefined): Version[] {
  if (wanted === undefined) return versions;
  return wanted === "latest" ? versions.slice(-1) : versions.filter(({ version }) => version === Number(wanted));
}

function fieldsOf(schema: string): { name: string; type: unknown }[] {
  return JSON.parse(schema).fields;
}

function error(code: number, message: string): Reply {
  return { status: Number(String(code).slice(0, 3)), answer: { error_code: code, message } };
}
