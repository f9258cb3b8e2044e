import { Command } from "commander";
import type { ExportedSection } from "../../embedded/seed/seed-export.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { each, nonEmpty } from "../options.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";

interface ExportOptions extends CommonOptions {
  readonly prefix: readonly string[];
  readonly only?: readonly ExportedSection[];
}

const SECTIONS: readonly ExportedSection[] = ["topics", "groups", "users", "acls", "quotas"];

export function define(): Command {
  return addCommonOptions(new Command("export").description("print a cluster as a file for `apply`, in YAML or JSON"))
    .option(
      "--prefix <prefix>",
      "only the names that begin like this, which the file then owns (repeatable)",
      each(nonEmpty("--prefix")),
      [],
    )
    .option("--only <sections>", `only some of ${SECTIONS.join(", ")}, separated by commas`, parseSections)
    .addHelpText(
      "after",
      `
The file has no passwords, records, schemas or configs of brokers.

Example:
  holdfast export --prefix shop. > cluster.yaml`,
    )
    .action(run);
}

function parseSections(text: string): ExportedSection[] {
  return text.split(",").map((word) => {
    const section = SECTIONS.find((each) => each === word.trim());
    if (section !== undefined) return section;
    throw new Failure(`Invalid --only: "${word}". Use some of ${SECTIONS.join(", ")}.`, "", ExitCode.usage);
  });
}

async function run(options: ExportOptions): Promise<void> {
  const [{ exportCluster }, { isDenial }, { note, print }] = await Promise.all([
    import("../../embedded/seed/seed-export.ts"),
    import("../../admin/access/rights.ts"),
    import("../output/output.ts"),
  ]);
  const { file, omitted } = await withAdmin(options, (admin) =>
    exportCluster(admin, options.only ?? SECTIONS, options.prefix).catch((error: unknown) => {
      if (!isDenial(error)) throw error;
      throw new Failure(error.message, `${error.advice}. Or choose fewer sections with --only.`).withCode(error.code);
    }),
  );
  if (options.json) print(JSON.stringify(file, null, 2));
  else print((await import("../../embedded/seed/seed-yaml.ts")).toYaml(file).trimEnd());
  if (omitted.length > 0) note(`Left out, because a file cannot have them: ${omitted.join(", ")}.`);
}
