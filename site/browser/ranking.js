// Ranks the manual's sections for a question. People type questions, and a search that requires every word on one page
// finds nothing, or the longest pages. The browser indexes the text itself, which would not suit a far larger manual.
import MiniSearch from "./libraries/minisearch.js";
import { stemmer } from "./libraries/stemmer.js";

const EXCERPT_WORDS = 24;

/** Words that do not tell one section from another. */
const IGNORED = new Set(
  `a an and any are as at be by can could do does due for get has have holdfast how i if in into is it its kafka me my of
  on or possible s should t that the their there they this to use using via vs way we what when where which why will with
  you your ability able about anyone best correct correctly d don got help just know like m please properly
  question really right some someone specific trying want was were would always among during lots never
  sometimes still themselves`.split(/\s+/),
);

/** The words of a line count as the same word. */
const SYNONYMS = `record message msg
  tls ssl encryption
  certificate cert
  login authentication auth
  acl permission authorization rbac
  config configuration setting property
  delete remove clear
  raise increase
  lower decrease reduce
  change alter modify update
  maximum max
  minimum min
  start startup launch
  stop shutdown
  fail failure
  lose loss lost
  damage corrupt
  recover recovery
  several multiple multi
  directory folder dir
  memory ram oom
  produce send publish
  ui gui
  browse view observe inspect peek
  embed embedded
  quota throttle bandwidth
  cannot unable
  newest latest
  oldest earliest
  replay reprocess rewind
  kubernetes k8s
  go golang
  yaml yml
  centre center datacenter`;

const canonical = new Map(
  SYNONYMS.split("\n").flatMap((line) => {
    const stems = line.trim().split(" ").map(stemmer);
    return stems.map((stem) => [stem, stems[0]]);
  }),
);

const tokenize = (text) => text.match(/[\p{L}\d]+(?:[._-][\p{L}\d]+)*/gu) ?? [];
const knownTerms = new Map();

/** Returns the terms of a word. A name such as `min.insync.replicas` or `DiskSlow` counts whole and by its parts. */
function termsOf(word) {
  if (!knownTerms.has(word)) {
    const parts = word.split(/[._-]|(?<=[a-z]{2})(?=[A-Z][a-z])/).map((part) => part.toLowerCase());
    const stems = [...new Set([parts.join(""), ...parts])].filter((part) => !IGNORED.has(part)).map(stemmer);
    knownTerms.set(
      word,
      stems.map((stem) => canonical.get(stem) ?? stem),
    );
  }
  return knownTerms.get(word);
}

/** Returns the passage of `text` that has the most of `terms`, as words. */
function excerptOf(text, terms) {
  const words = text.trim().split(/\s+/);
  const matches = words.map((word) =>
    tokenize(word)
      .flatMap(termsOf)
      .filter((term) => terms.includes(term)),
  );
  const counts = words.map((_, at) => new Set(matches.slice(at, at + EXCERPT_WORDS - 6).flat()).size);
  const start = counts.indexOf(Math.max(...counts));
  return words
    .slice(start, start + EXCERPT_WORDS)
    .map((word, at) => ({ word, isMatch: matches[start + at].length > 0 }));
}

/** Returns a function that gives the share of the query that a result matches, in which rare terms count more. */
function coverageOf(results, sectionCount) {
  const counts = new Map();
  for (const term of results.flatMap(({ queryTerms }) => queryTerms)) counts.set(term, (counts.get(term) ?? 0) + 1);
  const rarity = (terms) => terms.reduce((sum, term) => sum + Math.log(1 + sectionCount / counts.get(term)), 0);
  return ({ queryTerms }) => rarity(queryTerms) / rarity([...counts.keys()]);
}

/** Returns the pairs of neighbouring words, which tell "Kafka Connect" from a connection. */
function pairsOf(text) {
  const words = tokenize(text.toLowerCase());
  return words.flatMap((word, at) => (at === 0 || IGNORED.has(word) ? [] : `${words[at - 1]} ${word}`));
}

/** Indexes the sections, and returns a function that finds the best ones for a query. */
export async function createSearch(sections) {
  const index = new MiniSearch({ fields: ["heading", "page", "links", "text"], tokenize, processTerm: termsOf });
  await index.addAllAsync(
    sections.map((section, id) => ({ id, ...section })),
    { chunkSize: 100 },
  );
  // Only a word that the manual lacks is taken as unfinished or misspelt.
  const vocabulary = new Set([...knownTerms.values()].flat());
  const options = {
    boost: { heading: 2, page: 0.6, links: 0.4 },
    bm25: { k: 1.2, b: 0.4, d: 0.5 },
    boostDocument: (id) => sections[id].weight,
    prefix: (term) => !vocabulary.has(term),
    fuzzy: (term) => term.length > 5 && !vocabulary.has(term) && 0.2,
  };
  return (query, limit) => {
    const results = index.search(query, options);
    const coverage = coverageOf(results, sections.length);
    const pairs = pairsOf(query);
    for (const result of results) {
      const hasPair = pairsOf(sections[result.id].heading).some((pair) => pairs.includes(pair));
      // MiniSearch has multiplied the score by the number of matching terms, however common they are.
      result.score *= (coverage(result) / result.queryTerms.length) * (hasPair ? 1.4 : 1);
    }
    return results
      .sort((a, b) => b.score - a.score)
      .slice(0, limit)
      .map(({ id, terms }) => ({ ...sections[id], excerpt: excerptOf(sections[id].text, terms) }));
  };
}
