// The config and the mode of a subject or context.
import { COMPATIBILITY_LEVELS } from "../../schemas/levels.ts";
import { Code, RegistryError } from "../errors.ts";
import { JsonFields } from "../json-fields.ts";
import { type Config, readConfig, subjectRecord, tombstone } from "../records.ts";
import { contextOf, qualify, withoutContext } from "../subject-names.ts";
import { type Call, requireValidName, unknownSubject } from "./call.ts";
import { purge } from "./deletes.ts";

const MODES = ["READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"];

export function getConfig(call: Call): Config {
  const { state, name } = call;
  if (showsInherited(call)) return shown(call, state.effectiveConfig(name));
  if (!state.configs.has(name)) throw new RegistryError(Code.noConfig, `Subject '${name}' has no config of its own.`);
  return ownConfig(call);
}

/** Changes the settings that the request names. A null value removes a setting. */
export function putConfig(call: Call): object {
  const name = changedName(call);
  const before = call.state.configs.get(name);
  const { compatibility = before?.compatibilityLevel, ...others } = call.body().values;
  const config = readConfig(new JsonFields({ ...before, ...others, compatibilityLevel: compatibility }, "The body"));
  const { compatibilityLevel: level, ...rest } = shown(call, config);
  if (level !== undefined && !COMPATIBILITY_LEVELS.includes(level))
    throw new RegistryError(
      Code.invalidLevel,
      `Invalid compatibility level '${level}'. Use ${COMPATIBILITY_LEVELS.join(", ")}.`,
    );
  call.requireWritable(name);
  call.records.push(subjectRecord("CONFIG", name, config));
  return { ...rest, compatibility: level };
}

export function deleteConfig(call: Call): Config {
  const name = changedName(call);
  call.requireWritable(name);
  if (call.state.configs.has(name)) call.records.push(tombstone(subjectRecord("CONFIG", name)));
  else if (name !== "") throw unknownSubject(name);
  return ownConfig(call);
}

export function getMode(call: Call): object {
  const { state, name } = call;
  if (showsInherited(call) || state.modes.has(name)) return { mode: state.effectiveMode(name) };
  throw new RegistryError(Code.noMode, `Subject '${name}' has no mode of its own.`);
}

export function putMode(call: Call): object {
  const name = changedName(call);
  const given = call.body().text("mode") ?? "";
  const mode = given.toUpperCase();
  if (!MODES.includes(mode))
    throw new RegistryError(Code.invalidMode, `Invalid mode '${given}'. Use ${MODES.join(", ")}.`);
  if (mode === "IMPORT" && call.state.effectiveMode(name) !== mode && !call.flag("force")) clearForImport(call, name);
  call.records.push(subjectRecord("MODE", name, { mode }));
  return { mode: given };
}

export function deleteMode(call: Call): object {
  const name = changedName(call);
  if (call.state.modes.has(name)) call.records.push(tombstone(subjectRecord("MODE", name)));
  else if (name !== "") throw unknownSubject(name);
  return { mode: call.state.effectiveMode(name) };
}

function clearForImport(call: Call, name: string): void {
  const versions = call.state.versionsWithin(name);
  if (versions.some(({ deleted }) => !deleted))
    throw new RegistryError(
      Code.notPermitted,
      "Cannot import, because schemas exist. Add force=true to import anyway.",
    );
  for (const { subject } of versions) call.require("Delete", subject);
  purge(call, versions);
  call.records.push(subjectRecord("CLEAR_SUBJECT", name));
}

function ownConfig(call: Call): Config {
  const { state, name } = call;
  return shown(call, {
    ...state.configs.get(name),
    compatibilityLevel: state.effectiveConfig(name).compatibilityLevel,
  });
}

/** Returns a config without its alias if the sender may not see the subject that the alias names. */
function shown(call: Call, config: Config): Config {
  const isVisible = !config.alias || call.maySee(qualify(config.alias, contextOf(call.name)));
  return isVisible ? config : { ...config, alias: undefined };
}

/** Authorizes a read, and returns whether it includes inherited settings. */
function showsInherited(call: Call): boolean {
  if (withoutContext(call.name) !== "" || call.isHidden(call.name)) call.require("Describe", call.name);
  return call.request.params.subject === undefined || call.flag("defaultToGlobal");
}

function changedName(call: Call): string {
  requireValidName(call.name);
  call.require("AlterConfigs", call.name);
  return call.name;
}
