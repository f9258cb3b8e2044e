import { Command } from "commander";
import type { ConfigChange, ConfigReport, Resource } from "../../admin/configs.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { ForceOptions } from "../missed-target.ts";
import { assignment, each, nonEmpty, nonEmptyName } from "../options.ts";
import { addCommonOptions, type CommonOptions, withAdmin } from "../with-admin.ts";

const RESOURCES = `
Resources with configs: topic/NAME, broker/ID, broker (the defaults of all brokers), group/NAME, broker-logger/ID, client-metrics/NAME.`;

export interface AlterOptions extends CommonOptions, ForceOptions {
  readonly yes?: boolean;
}

/** Adds the options of a command whose change of configs may delete records. */
export function addPreviewOptions(command: Command): Command {
  return command
    .option("--dry-run", "print how many records the new configs would delete, and change nothing")
    .option("--yes", "do not ask on a terminal before a shorter retention deletes records");
}

export function define(): Command {
  const config = new Command("config").description("read and change configs of topics, brokers and groups");
  addCommonOptions(config.command("list").description("list the resources that have configs")).action(list);
  addCommonOptions(
    config
      .command("describe")
      .description("show the configs that are set, or all of them with --all")
      .argument("<resource>", "for example topic/orders"),
  )
    .option("--all", "include defaults")
    .addHelpText("after", `${RESOURCES}\n\nExample:\n  holdfast config describe topic/orders --all`)
    .action(describe);
  const alterCommand = addCommonOptions(
    config
      .command("alter")
      .alias("create")
      .description("set configs")
      .argument("<resource>", "for example topic/orders")
      .argument("[name=value...]", "the new values", each(assignment(""))),
  );
  addPreviewOptions(alterCommand)
    .option("--delete <name>", "reset this config to its default; repeatable", each(nonEmpty("--delete")), [])
    .option("--force", "set a config for a listener that the brokers do not have yet")
    .addHelpText(
      "after",
      `${RESOURCES}\n
Examples:
  holdfast config alter topic/orders retention.ms=60000 cleanup.policy=compact
  holdfast config alter topic/orders --delete retention.ms
  holdfast config alter broker log.retention.ms=3600000`,
    )
    .action((resource: string, words: readonly string[], options: AlterOptions & { delete: string[] }) =>
      alter(resource, words, options.delete, options),
    );
  const deleteCommand = addCommonOptions(
    config
      .command("delete")
      .description("reset configs to their defaults")
      .argument("<resource>", "for example topic/orders")
      .argument("<name...>", "the configs to reset", each(nonEmptyName("config"))),
  );
  addPreviewOptions(deleteCommand)
    .addHelpText("after", "\nExample:\n  holdfast config delete topic/orders retention.ms")
    .action((resource: string, names: readonly string[], options: AlterOptions) => alter(resource, [], names, options));
  return config;
}

async function list(options: CommonOptions): Promise<void> {
  await withAdmin(options, async (admin) => {
    const { listConfigResources } = await import("../../admin/configs.ts");
    const { print, printJson } = await import("../output/output.ts");
    const resources = await listConfigResources(admin);
    if (options.json) printJson(resources);
    else for (const { type, name } of resources) print(name === "" ? type : `${type}/${name}`);
  });
}

/**
 * Returns whether a user has set this config. Defaults and values from the broker's configuration
 * file do not count.
 */
function isSet({ source }: ConfigReport, resource: Resource): boolean {
  if (source === "default" || source === "unknown") return false;
  return resource.type === "broker" || source !== "server.properties";
}

async function describe(text: string, options: CommonOptions & { readonly all?: boolean }): Promise<void> {
  const { parseResource, describeConfigs } = await import("../../admin/configs.ts");
  const resource = parseResource(text);
  await withAdmin(options, async (admin) => {
    const { print, printJson, table } = await import("../output/output.ts");
    const configs = await describeConfigs(admin, resource);
    const selected = options.all ? configs : configs.filter((each) => isSet(each, resource));
    if (options.json) printJson(selected);
    else if (selected.length > 0) {
      const rows = selected.map((each) => [
        each.name,
        each.sensitive ? "(secret)" : String(each.value ?? ""),
        each.source,
        each.readOnly ? "read-only" : "",
      ]);
      print(table(["name", "value", "set by", ""], rows));
    }
  });
}

async function alter(
  text: string,
  words: readonly string[],
  deleted: readonly string[],
  options: AlterOptions,
): Promise<void> {
  const { parseResource } = await import("../../admin/configs.ts");
  await alterResource(parseResource(text), words, deleted, options);
}

/**
 * Changes a resource's configs, and prints the result. An empty value resets a config to its
 * default.
 */
export async function alterResource(
  resource: Resource,
  words: readonly string[],
  deleted: readonly string[],
  options: AlterOptions,
): Promise<void> {
  const [{ alterConfigs }, { unknownListenerWarnings }] = await Promise.all([
    import("../../admin/configs.ts"),
    import("../../admin/unknown-listeners.ts"),
  ]);
  const changes = await configChanges(words, deleted);
  if (changes.length === 0) throw new Failure("Nothing to alter.", "Use NAME=VALUE, or --delete NAME.", ExitCode.usage);
  await withAdmin(options, async (admin) => {
    const { note, print, printJson } = await import("../output/output.ts");
    const changed = resource.type === "broker" ? await withoutSecrets(changes) : changes;
    const { refuseUnlessForced } = await import("../missed-target.ts");
    refuseUnlessForced(await unknownListenerWarnings(admin, resource, changes), options, "set it anyway");
    if (options.dryRun === true) {
      const { previewConfigChange } = await import("../../admin/retention/change-preview.ts");
      const { previewLines } = await import("../../console/retention-text.ts");
      const preview = await previewConfigChange(admin, resource, changes);
      if (options.json)
        return printJson({ type: resource.type, name: resource.name, changed, dryRun: true, ...preview });
      for (const line of previewLines(preview)) print(line);
      return note("Nothing was changed (--dry-run).");
    }
    const { confirmConfigChange } = await import("../retention/confirm-change.ts");
    await confirmConfigChange(admin, resource, changes, options);
    await alterConfigs(admin, resource, changes);
    if (options.json) printJson({ type: resource.type, name: resource.name, changed });
    else print(changesText(resource, changed));
  });
}

/**
 * Returns the config changes that apply the NAME=VALUE arguments in `words` and reset the configs
 * in `deleted`.
 */
export async function configChanges(words: readonly string[], deleted: readonly string[]): Promise<ConfigChange[]> {
  const { parseAssignments } = await import("../../admin/topics/assignments.ts");
  const changes: ConfigChange[] = Object.entries(parseAssignments(words, "")).map(([name, value]) => ({
    name,
    value: value === "" ? null : value,
  }));
  for (const name of deleted) {
    if (changes.some((change) => change.name === name))
      throw new Failure(`${name} is given twice.`, "Use either NAME=VALUE or --delete.", ExitCode.usage);
    changes.push({ name, value: null });
  }
  return changes;
}

/** Hides secret values. As for a broker, an unknown config is secret, because it may be a plugin's password. */
async function withoutSecrets(changes: readonly ConfigChange[]): Promise<ConfigChange[]> {
  const [{ brokerDefinitions, dynamicOnlyDefinitions }, { baseConfigName }] = await Promise.all([
    import("../../core/config/catalogue.ts"),
    import("../../core/config/synonyms.ts"),
  ]);
  return changes.map(({ name, value }) => {
    const base = baseConfigName(name) ?? name;
    const isSecret = (brokerDefinitions.get(base) ?? dynamicOnlyDefinitions.get(base))?.isSensitive ?? true;
    return { name, value: value !== null && isSecret ? "[hidden]" : value };
  });
}

export function changesText(resource: Resource, changes: readonly ConfigChange[]): string {
  const what = resource.name === "" ? resource.type : `${resource.type}/${resource.name}`;
  return `${what}: ${changes.map(({ name, value }) => `${name} ${value === null ? "reset to its default" : `= ${value}`}`).join(", ")}.`;
}
