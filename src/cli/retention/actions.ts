import { reportRetention, setRetentionHold } from "../../admin/retention/retention.ts";
import { FORCE_CONFIGS } from "../../core/config/emergency/forced-configs.ts";
import { RETENTION_HOLD } from "../../core/metadata/retention-hold.ts";
import { Failure } from "../../runtime/failure.ts";
import { confirmPlan } from "../confirm.ts";
import { withCommandPrefix } from "../invocation.ts";
import { print, printJson } from "../output/output.ts";
import { type CommonOptions, withAdmin } from "../with-admin.ts";
import { HOLD_ACTIVE } from "./notices.ts";
import { retentionText } from "./report-text.ts";

export interface ReleaseOptions extends CommonOptions {
  readonly yes?: boolean;
}

export async function show(options: CommonOptions): Promise<void> {
  const report = await withAdmin(options, reportRetention);
  if (options.json) return printJson(report);
  print(retentionText(report));
  if (report.heldByBrokers.length > 0) print(`\nThe hold lasts while ${ownHoldText(report.heldByBrokers)}.`);
  else if (report.isHeld)
    print(withCommandPrefix("\nRaise the limits of what you want to keep, then run `holdfast retention release`."));
}

export async function hold(options: CommonOptions): Promise<void> {
  await withAdmin(options, (admin) => setRetentionHold(admin, true));
  if (options.json) printJson({ isHeld: true });
  else print(withCommandPrefix(HOLD_ACTIVE));
}

export async function release(options: ReleaseOptions): Promise<void> {
  const report = await withAdmin(options, reportRetention);
  const text = retentionText(report);
  if (!options.json) print(text);
  let released = false;
  try {
    if (!report.isHeld) return;
    if (report.heldByBrokers.length > 0) {
      throw new Failure(`The hold stays, because ${ownHoldText(report.heldByBrokers)}.`, "Remove it there first.");
    }
    if (report.unknown.length > 0) {
      throw new Failure(
        "The hold stays, because more may expire than is shown.",
        `Check \`holdfast status\` and try again. To release it regardless, run \`holdfast config delete broker ${RETENTION_HOLD}\`.`,
      );
    }
    if (report.untiered.length > 0) {
      throw new Failure(
        `The hold stays, because these topics would lose their remote records: ${report.untiered.join(", ")}. The metadata has forgotten that they are tiered.`,
        "Run `holdfast topic alter NAME --config remote.storage.enable=true` for each. To give the records up instead, set remote.log.delete.on.disable=true.",
      );
    }
    await confirmPlan(text, options);
    await withAdmin(options, (admin) => setRetentionHold(admin, false));
    released = true;
    if (!options.json) print("\nReleased the hold. Retention applies again.");
  } finally {
    if (options.json) printJson({ ...report, released });
  }
}

function ownHoldText(brokers: readonly number[]): string {
  return `${FORCE_CONFIGS} or ${RETENTION_HOLD} is set in the own configs of broker ${brokers.join(", ")}`;
}
