import { isNumberFormat, NUMBER_FORMATS, type SchemaFormat } from "../../../admin/search/part-formats.ts";
import { numberReader, type PartReader, type PartReaders } from "../../../admin/search/part-readers.ts";
import { withTimeLimit } from "../../../schemas/time-limit.ts";
import { dropOldest } from "../feed/committed-changes.ts";
import { FieldFailure } from "../routes/request-fields.ts";

const MAX_PARSED_SCHEMAS = 8;
/** Each request carries its schema files, and a live tail sends several requests a second. */
const parsed = new Map<string, PartReader>();

/** Returns the readers for the field `formats` of a request. Throws a `Failure` if it is invalid. */
export async function requestedReaders(body: unknown): Promise<PartReaders> {
  const { key, value } = Object(Object(body).formats);
  return { key: await readerOf("key", key), value: await readerOf("value", value) };
}

async function readerOf(part: string, format: unknown): Promise<PartReader | undefined> {
  if (format === undefined) return undefined;
  if (isNumberFormat(format)) return numberReader(format);
  const text = JSON.stringify(format);
  if (!isSchemaFormat(format))
    throw new FieldFailure(
      "formats",
      `formats.${part} is ${text.slice(0, 80)}, but must be ${NUMBER_FORMATS.join(", ")} or {"files":[{"name","text"}]}.`,
    );
  const { schemaReader } = await import("../../../admin/search/schema-reader.ts");
  const refuse = (limitMs: number): never => {
    throw new FieldFailure("formats", `Parsing the files of formats.${part} takes more than ${limitMs} ms.`);
  };
  const reader = parsed.get(text) ?? withTimeLimit(text.length, () => schemaReader(format), refuse);
  parsed.set(text, reader);
  dropOldest(parsed, MAX_PARSED_SCHEMAS);
  return reader;
}

function isSchemaFormat(json: unknown): json is SchemaFormat {
  const { files, message = "" } = Object(json);
  if (!Array.isArray(files) || files.length === 0) return false;
  return [message, ...files.flatMap((each) => [each?.name, each?.text])].every((each) => typeof each === "string");
}
