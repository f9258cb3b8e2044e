import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { CsvSplitter } from "./csv-splitter.ts";

test("random tables keep their cells and line numbers, wherever their text is cut", () => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = new SeededRandom(seed);
    const some = <T>(make: () => T): T[] => Array.from({ length: random.between(1, 3) }, make);
    const separator = random.pick([",", "\t", "→|"]);
    const word = (): string => some(() => random.pick(["", "a", " ", '"', separator, "\n", "\r", "\r\n"])).join("");
    const quoted = (cell: string): string =>
      /^"|[\r\n]/.test(cell) || cell.includes(separator) || random.chance(0.2)
        ? `"${cell.replaceAll('"', '""')}"`
        : cell;
    let text = "";
    const rows = some(() => {
      const row = { cells: [word(), ...some(word)], line: text.split(/\r\n|\r|\n/).length };
      text += row.cells.map(quoted).join(separator) + random.pick(["\n", "\r", "\r\n"]);
      return row;
    });
    if (random.chance(0.5)) text = text.replace(/(\r\n|\r|\n)$/, "");
    const splitter = new CsvSplitter(separator, 1, false);
    const chunks = text.match(new RegExp(`[^]{1,${random.between(1, 9)}}`, "g")) ?? [];
    const found = [...chunks.flatMap((chunk) => splitter.split(chunk, false)), ...splitter.split("", true)];
    assert.deepEqual(
      found.map(({ cells, line, hasTextAfterQuotes }) => (hasTextAfterQuotes ? null : { cells, line })),
      rows,
      `seed ${seed}`,
    );
  }
});
