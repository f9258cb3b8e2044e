import { operationText, type Right } from "../../admin/access/rights.ts";
import { COMMAND_RIGHTS } from "./command-rights.ts";

const COLUMNS: readonly Right["type"][] = ["cluster", "topic", "group", "transactional-id"];

/** Returns the table of docs/rights.md. */
export function rightsTable(): string {
  const rows = COMMAND_RIGHTS.map(({ commands, required, optional }) => {
    const cells = COLUMNS.map((column) => {
      const texts = (rights: readonly Right[]): string[] => rights.filter(({ type }) => type === column).map(describe);
      return [...texts(required), ...texts(optional).map((text) => `(${text})`)].join(", ");
    });
    return `| ${commands.map((command) => `\`${command}\``).join(", ")} | ${cells.join(" | ")} |`;
  });
  return ["| command | cluster | topic | group | transactional id |", "|---|---|---|---|---|", ...rows].join("\n");
}

function describe({ operation, name }: Right): string {
  return `${operationText(operation)}${name === "*" ? " on all" : ""}`;
}
