import type { Admin } from "../../admin/admin.ts";
import type { ConfigChange, Resource } from "../../admin/configs.ts";
import { previewConfigChange } from "../../admin/retention/change-preview.ts";
import { mayLoseRecords, previewLines } from "../../console/retention-text.ts";
import { Failure } from "../../runtime/failure.ts";
import { confirmLoss, isInteractive } from "../confirm.ts";
import { note } from "../output/output.ts";

/**
 * On a terminal, shows the records that a change of configs would delete, and throws a `Failure` unless the user agrees.
 * A script gets no question, and causes no further request.
 */
export async function confirmConfigChange(
  admin: Admin,
  resource: Resource,
  changes: readonly ConfigChange[],
  { yes, json }: { readonly yes?: boolean; readonly json?: boolean },
): Promise<void> {
  if (yes === true || json === true || !isInteractive()) return;
  const preview = await previewConfigChange(admin, resource, changes);
  if (!mayLoseRecords(preview)) return;
  for (const line of previewLines(preview)) note(line);
  if (!(await confirmLoss())) throw new Failure("Nothing was changed.");
}
