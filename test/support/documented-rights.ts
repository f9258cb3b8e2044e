import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { onCluster, onGroup, onTopic, onTransactionalId, type Right } from "../../src/admin/access/rights.ts";
import { repositoryRoot } from "./repository.ts";

export interface DocumentedRights {
  readonly required: readonly Right[];
  /** Rights without which the command succeeds, but shows less. */
  readonly optional: readonly Right[];
}

type Operation = Right["operation"];

/** Rights for the table's columns, on the resources that the command cases use. */
const COLUMNS: readonly ((operation: Operation, isForAll: boolean) => Right)[] = [
  (operation) => onCluster(operation),
  (operation, isForAll) => onTopic(operation, isForAll ? "*" : "orders"),
  (operation) => onGroup(operation, "billing"),
  (operation, isForAll) => onTransactionalId(operation, isForAll ? "*" : "payer"),
];

/** Returns the rights that docs/guide/security.md lists for a command. */
export function documentedRights(command: string): DocumentedRights {
  const guide = readFileSync(join(repositoryRoot(), "docs", "guide", "security.md"), "utf8");
  const rows = guide.split("\n").map((line) => line.split("|").slice(1, -1));
  const matching = rows.filter((cells) => cells.length === COLUMNS.length + 1 && cells[0].includes(`\`${command}\``));
  assert.equal(matching.length, 1, `the table of rights needs one row for \`${command}\``);
  const required: Right[] = [];
  const optional: Right[] = [];
  for (const [column, cell] of matching[0].slice(1).entries()) {
    for (const [, bracket, name, forAll] of cell.matchAll(/(\(?)([A-Z]\w+)( on all)?/g)) {
      const operation = name.replace(/(?<=.)[A-Z]/g, "-$&").toLowerCase() as Operation;
      (bracket === "" ? required : optional).push(COLUMNS[column](operation, forAll !== undefined));
    }
  }
  return { required, optional };
}
