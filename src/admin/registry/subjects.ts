import { Failure } from "../../runtime/failure.ts";
import { indentJson } from "../../schemas/json-text.ts";
import { RegistryFailure, type RegistryHttp, subjectSegment } from "./registry-http.ts";
import type { CompatibilityCheck, NewSchema, SchemaVersion, Subject, SubjectDetail } from "./registry-reports.ts";

/**
 * Maximum number of subjects whose latest version is shown in the list. Each of them needs a
 * separate request.
 */
const MAX_DESCRIBED = 500;
const MAX_CONCURRENT = 8;

interface StoredVersion {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  /** Type of the schema; Avro if omitted. */
  readonly schemaType?: string;
  readonly schema: string;
  readonly references?: SchemaVersion["references"];
}

interface CheckResponse {
  readonly is_compatible: boolean;
  readonly messages?: readonly string[];
  /** Reason for the incompatibility, which Apicurio returns instead of `messages`. */
  readonly reason?: string;
}

/**
 * Thrown if the compatibility check fails for a schema with references, as it does in Apicurio 2.
 */
export class UncheckedSchemaFailure extends Failure {
  constructor(message: string) {
    super(message, "Some registries check a schema with references only when it is registered.");
  }
}

/** Lists and changes the subjects of a schema registry. */
export class Subjects {
  private readonly http: RegistryHttp;

  constructor(http: RegistryHttp) {
    this.http = http;
  }

  /** Returns the names of all subjects. */
  async names(): Promise<Pick<Subject, "name">[]> {
    return (await this.http.request<string[]>("subjects", "/subjects")).sort().map((name) => ({ name }));
  }

  /**
   * Returns all subjects, sorted by name. Only the first `maxDescribed` subjects include their
   * type and latest version.
   */
  async list(maxDescribed = MAX_DESCRIBED): Promise<Subject[]> {
    const names = (await this.names()).map(({ name }) => name);
    const found = new Map<string, StoredVersion>();
    const waiting = names.slice(0, maxDescribed).values();
    const work = async (): Promise<void> => {
      for (const name of waiting) {
        const latest = await this.nullIfUnknown(this.fetchVersion(name, "latest"));
        if (latest !== null) found.set(name, latest);
      }
    };
    await Promise.all(Array.from({ length: MAX_CONCURRENT }, work));
    return names.map((name) => {
      const latest = found.get(name);
      return {
        name,
        type: latest === undefined ? "" : (latest.schemaType ?? "AVRO"),
        version: latest?.version ?? null,
      };
    });
  }

  /** Returns all versions of a subject, oldest first, and its compatibility level. */
  async versions(subject: string): Promise<SubjectDetail> {
    const path = `/subjects/${subjectSegment(subject)}/versions`;
    const numbers = await this.http.request<number[]>(`subject ${subject}`, path);
    const versions: SchemaVersion[] = [];
    for (const number of numbers) {
      const { version, id, schemaType, schema, references } = await this.fetchVersion(subject, String(number));
      versions.push({
        version,
        id,
        type: schemaType ?? "AVRO",
        // Normalize the JSON, because differences in whitespace would otherwise show up as changes.
        schema: indentJson(schema) ?? schema,
        references: references ?? [],
        ...(schemaType === "PROTOBUF"
          ? (await import("../../schemas/protobuf/proto-summary.ts")).summarizeProto(schema)
          : {}),
      });
    }
    const compatibility = await this.level(subject);
    // Apicurio reports NONE for a subject without a level of its own, but applies its global level.
    const globalCompatibility = compatibility === "NONE" ? await this.compatibilityLevel("/config") : "";
    return { compatibility, globalCompatibility, versions };
  }

  /**
   * Returns the compatibility level that the registry reports at `path`, or "" if there is none.
   */
  private async compatibilityLevel(path: string): Promise<string> {
    const request = this.http.request<{ compatibilityLevel?: string }>("the compatibility level", path);
    return (await this.nullIfUnknown(request))?.compatibilityLevel ?? "";
  }

  /** Returns the level that applies to a subject, or the registry's level if `subject` is null. */
  level(subject: string | null): Promise<string> {
    return this.compatibilityLevel(`${configPath(subject)}?defaultToGlobal=true`);
  }

  async setLevel(subject: string | null, compatibility: string): Promise<void> {
    await this.http.request("the compatibility level", configPath(subject), "PUT", { compatibility });
  }

  /**
   * Checks a schema against the subject's existing versions. Returns whether it is compatible and,
   * if not, why. Throws an `UncheckedSchemaFailure` if the registry fails to check a schema
   * with references.
   */
  async check(subject: string, schema: NewSchema): Promise<CompatibilityCheck> {
    const path = `/compatibility/subjects/${subjectSegment(subject)}/versions`;
    const request = (versions: string) =>
      this.http.request<CheckResponse>(`subject ${subject}`, `${versions}?verbose=true`, "POST", requestBody(schema));
    // Without a version, the registry checks all versions that the subject's level requires.
    const checked = request(path).catch((error: unknown) => {
      if (!(error instanceof RegistryFailure)) throw error;
      // Karapace supports only the route that includes a version.
      if ([404, 405].includes(error.status)) return request(`${path}/latest`);
      if ([422, 500].includes(error.status) && schema.references.length > 0)
        throw new UncheckedSchemaFailure(error.message);
      throw error;
    });
    const found = await this.nullIfUnknown(checked);
    // If the subject has no versions, any schema is compatible.
    if (found === null) return { isCompatible: true, messages: [] };
    const messages = incompatibilityReasons(found);
    if (found.is_compatible || messages.length > 0) return { isCompatible: found.is_compatible, messages };
    // Apicurio gives a reason only if the request names a version.
    return { isCompatible: false, messages: incompatibilityReasons(await request(`${path}/latest`)) };
  }

  /** Returns whether one of the subject's versions has this schema, even a deleted one. */
  async hasHad(subject: string, schema: NewSchema): Promise<boolean> {
    return (await this.versionOf(subject, schema, true)) !== null;
  }

  /** Returns the version of the subject that has this schema; null if there is none. */
  async versionOf(subject: string, schema: NewSchema, includesDeleted = false): Promise<number | null> {
    const path = `/subjects/${subjectSegment(subject)}${includesDeleted ? "?deleted=true" : ""}`;
    const lookup = this.http.request<StoredVersion>(`subject ${subject}`, path, "POST", requestBody(schema));
    return (await this.nullIfUnknown(lookup))?.version ?? null;
  }

  async hasVersions(subject: string): Promise<boolean> {
    return (await this.nullIfUnknown(this.fetchVersion(subject, "latest"))) !== null;
  }

  /** Registers a schema as the subject's newest version. Returns its id. */
  async register(subject: string, schema: NewSchema): Promise<number> {
    const path = `/subjects/${subjectSegment(subject)}/versions`;
    return (await this.http.request<{ id: number }>(`a new version of ${subject}`, path, "POST", requestBody(schema)))
      .id;
  }

  /**
   * Deletes a version of a subject, or all versions if `version` is null. Records can still be
   * decoded, unless a second deletion is permanent.
   */
  async delete(subject: string, version: number | null, isPermanent = false): Promise<void> {
    const all = `/subjects/${subjectSegment(subject)}`;
    const path = version === null ? all : `${all}/versions/${version}`;
    const what = version === null ? `subject ${subject}` : `version ${version} of ${subject}`;
    await this.http.request(what, isPermanent ? `${path}?permanent=true` : path, "DELETE");
  }

  fetchVersion(subject: string, version: string): Promise<StoredVersion> {
    const path = `/subjects/${subjectSegment(subject)}/versions/${version}`;
    return this.http.request<StoredVersion>(`version ${version} of ${subject}`, path);
  }

  private async nullIfUnknown<T>(request: Promise<T>): Promise<T | null> {
    try {
      return await request;
    } catch (error) {
      if (error instanceof RegistryFailure && error.isUnknown) return null;
      throw error;
    }
  }
}

function configPath(subject: string | null): string {
  return subject === null ? "/config" : `/config/${subjectSegment(subject)}`;
}

function incompatibilityReasons({ messages, reason }: CheckResponse): readonly string[] {
  return messages ?? (reason ? [reason] : []);
}

function requestBody({ type, schema, references }: NewSchema): object {
  return { schema, ...(type === "AVRO" ? {} : { schemaType: type }), references };
}

/** Validates a schema that a page submitted for checking or registration. */
export function parseNewSchema(given: Partial<NewSchema>): NewSchema {
  const { type, schema, references = [] } = given;
  if (type !== "AVRO" && type !== "PROTOBUF" && type !== "JSON")
    throw new Failure(`Unknown schema type: ${String(type)}.`, "Use AVRO, PROTOBUF or JSON.");
  if (typeof schema !== "string" || schema.trim() === "") throw new Failure("The schema is empty.");
  if (!Array.isArray(references)) throw new Failure("`references` must be a list.");
  for (const each of references) {
    if (!each?.name || !each.subject || !Number.isSafeInteger(each.version))
      throw new Failure(`Invalid reference: ${JSON.stringify(each)}.`, "It needs a name, a subject and a version.");
  }
  return { type, schema, references };
}
