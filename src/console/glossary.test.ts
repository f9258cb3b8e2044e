import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { TERMS } from "../learn/story/terms.ts";
import { readGlossary } from "./glossary.ts";

const sections = readGlossary(readFileSync(new URL("../../docs/guide/concepts.md", import.meta.url), "utf8"));
const terms = sections.flatMap((section) => section.terms);

test("the console's glossary contains every section of the guide as plain text", () => {
  assert.deepEqual(
    sections.map(({ title }) => title),
    ["Records and topics", "Clients", "Replication", "The cluster", "Holdfast's own terms"],
  );
  for (const { name, paragraphs } of terms) {
    assert.ok(paragraphs.length > 0, name);
    for (const { text, kind } of paragraphs.flat()) if (kind !== "code") assert.doesNotMatch(text, /[`*[\]]/, name);
  }
});

test("every link to a glossary term leads to an existing term", () => {
  const ids = new Set(terms.map(({ id }) => id));
  const links = terms.flatMap(({ paragraphs }) => paragraphs.flat()).flatMap(({ to }) => to ?? []);
  assert.ok(links.includes("network-partition"));
  for (const id of [...links, ...TERMS]) assert.ok(ids.has(id), id);
});
