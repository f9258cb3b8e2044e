/** Replaces schema-reader.ts in a browser tab, because the parsers need Node. */
export function schemaReader(): never {
  throw new Error("A cluster in a browser tab cannot read schema files.");
}
