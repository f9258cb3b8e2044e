import type { NewSchema, SchemaChoice } from "./registry-reports.ts";

const PROTO_STATEMENT = /^[ \t\uFEFF]*((syntax|edition)\s*=|(package|import|option|message|enum)\s)/m;

/** Parses `SUBJECT[@VERSION][#MESSAGE]`. */
export function parseSchemaChoice(text: string): SchemaChoice {
  const [, subject, version = "latest", message = null] = /^(.*?)(?:@(\d+|latest))?(?:#([\w.]+))?$/s.exec(
    text,
  ) as string[];
  return { subject, version: version === "latest" ? version : Number(version), message };
}

/** Returns a reference to `SUBJECT[@VERSION]`. */
export function parseReference(name: string, target: string): NewSchema["references"][number] {
  const { subject, version } = parseSchemaChoice(target);
  return { name, subject, version: version === "latest" ? -1 : version };
}

/** Returns the type of a schema by the name of its file, or else by its text; null if neither shows it. */
export function detectSchemaType(text: string, file = ""): NewSchema["type"] | null {
  if (/\.avsc$/i.test(file)) return "AVRO";
  if (/\.proto$/i.test(file) || PROTO_STATEMENT.test(text)) return "PROTOBUF";
  if (/^\s*["[]|"type"\s*:\s*"(record|enum|fixed)"/.test(text)) return "AVRO";
  if (/"properties"\s*:/.test(text) && !/"fields"\s*:/.test(text)) return "JSON";
  return /"\$schema"\s*:|"type"\s*:\s*"(object|integer|number)"/.test(text) ? "JSON" : null;
}
