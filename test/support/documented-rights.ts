import assert from "node:assert/strict";
import type { Right } from "../../src/admin/access/rights.ts";
import { COMMAND_RIGHTS, type CommandRights, NAMED } from "../../src/cli/reference/command-rights.ts";

/** The resources that the command cases use. */
const NAMES = { cluster: null, topic: "orders", group: "billing", "transactional-id": "payer" } as const;

/** Returns the rights that docs/rights.md lists for a command, on the resources that the command cases use. */
export function documentedRights(command: string): Pick<CommandRights, "required" | "optional"> {
  const matching = COMMAND_RIGHTS.filter(({ commands }) => commands.includes(command));
  assert.equal(matching.length, 1, `the rights of \`${command}\` must be declared once`);
  const [{ required, optional }] = matching;
  const named = (right: Right): Right => (right.name === NAMED ? { ...right, name: NAMES[right.type] } : right);
  return { required: required.map(named), optional: optional.map(named) };
}
