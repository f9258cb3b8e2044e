import type { SchemaNode } from "./json-nodes.ts";

/** Formats whose check takes time in proportion to the text. */
const LINEAR_FORMATS: readonly unknown[] = ["date", "time", "date-time", "uuid", "ipv4", "hostname", "email"];
/** A repeated group, or a backreference. */
const NESTED = /\)[*+{]|\\[1-9k]/;
const REPETITION = /[*+]|\{\d+,/g;
/** Each option or alternative may double the time. */
const MAX_CHOICES = 8;

/**
 * Returns an upper bound on the power of a value's length with which the time for the schema's own keywords grows;
 * infinity if it may grow faster.
 */
export function costDegree(node: SchemaNode): number {
  const patterns = [node.text("pattern") ?? [], node.members("patternProperties").map(([each]) => each)].flat();
  const isFormatCostly =
    node.has("format") && !node.annotatesFormat && !LINEAR_FORMATS.includes(node.keywords.get("format"));
  const own = isFormatCostly ? Number.POSITIVE_INFINITY : node.has("uniqueItems") ? 2 : 1;
  return patterns.reduce((degree, each) => Math.max(degree, patternDegree(each)), own);
}

function patternDegree(pattern: string): number {
  if (NESTED.test(pattern) || pattern.split(/[?|]/).length > MAX_CHOICES) return Number.POSITIVE_INFINITY;
  const isAnchored = pattern.startsWith("^") && !pattern.includes("|");
  return (pattern.match(REPETITION)?.length ?? 0) + (isAnchored ? 0 : 1);
}
