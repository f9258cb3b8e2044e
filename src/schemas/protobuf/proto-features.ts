// Editions replace the differences between proto2 and proto3 with features, which a file sets for all
// its fields and enums, or a field or enum for itself.
import { SchemaError } from "../limits.ts";
import {
  containersOf,
  declaredFields,
  type Field,
  isFeatureOption,
  isLiteral,
  type Option,
  optionText,
  type ProtoFile,
} from "./proto-tree.ts";

export const EDITIONS: readonly string[] = ["2023", "2024"];

/** The values of the features that affect the data, starting with the default of both editions. */
const VALUES = {
  field_presence: ["EXPLICIT", "IMPLICIT", "LEGACY_REQUIRED"],
  repeated_field_encoding: ["PACKED", "EXPANDED"],
  message_encoding: ["LENGTH_PREFIXED", "DELIMITED"],
  enum_type: ["OPEN", "CLOSED"],
};
type Feature = keyof typeof VALUES;

interface Owner {
  readonly options: readonly Option[];
}

/** What a field's syntax or features say. Each applies only if the field's type allows it. */
export interface FieldFeatures {
  readonly isRequired: boolean;
  readonly isPacked: boolean;
  /** Whether a message is encoded like one of proto2's groups. */
  readonly isDelimited: boolean;
  /** Whether the field's label, oneof or features make an absent value differ from the default. */
  readonly hasPresence: boolean;
}

export function fieldFeatures(file: ProtoFile, field: Field): FieldFeatures {
  const { label, oneof } = field;
  if (file.edition === "") {
    const isProto3 = file.syntax === "proto3";
    return {
      isRequired: label === "required",
      isPacked: label === "repeated" && (optionText(field, "packed") ?? String(isProto3)) === "true",
      isDelimited: field.group !== undefined,
      hasPresence: !isProto3 || label !== "" || oneof !== undefined,
    };
  }
  const presence = feature("field_presence", file, field);
  return {
    isRequired: presence === "LEGACY_REQUIRED",
    isPacked: label === "repeated" && feature("repeated_field_encoding", file, field) === "PACKED",
    isDelimited: field.keyType === undefined && feature("message_encoding", file, field) === "DELIMITED",
    hasPresence: presence !== "IMPLICIT" || oneof !== undefined,
  };
}

/** Returns whether parsers treat a number that the enum lacks like an unknown field. */
export function isClosedEnum(file: ProtoFile, declared: Owner): boolean {
  return file.edition === "" ? file.syntax !== "proto3" : feature("enum_type", file, declared) === "CLOSED";
}

/**
 * Throws a `SchemaError` if a file sets a feature where it has no effect. `check` is called for each
 * option that sets features.
 */
export function checkFeatures(file: ProtoFile, check: (scope: string, option: Option) => void): void {
  const visit = (scope: string, owner: Owner, kind: string, allowed: readonly string[]): void => {
    for (const option of owner.options.filter(isFeatureOption)) {
      if (file.edition === "") throw new SchemaError(`the option ${option.name} needs an edition instead of a syntax`);
      check(scope, option);
    }
    for (const name of Object.keys(VALUES) as Feature[])
      if (ownFeature(name, owner) !== undefined && !allowed.includes(name))
        throw new SchemaError(`features.${name} cannot be set for ${kind} (in ${scope || "the file"})`);
  };
  for (const [scope, container] of containersOf(file)) {
    const isMessage = "fields" in container;
    visit(scope, container, "a message", isMessage ? [] : Object.keys(VALUES));
    for (const each of isMessage ? container.oneofs : []) visit(scope, each, "a oneof", []);
    for (const each of container.enums) visit(scope, each, "an enum", ["enum_type"]);
    for (const each of declaredFields(container)) {
      visit(scope, each, "a field", ["field_presence", "repeated_field_encoding", "message_encoding"]);
      if (file.edition !== "" && optionText(each, "packed") !== undefined)
        throw new SchemaError(
          `${scope}.${each.name} has the option packed; editions use features.repeated_field_encoding`,
        );
    }
  }
  if (ownFeature("field_presence", file) === "LEGACY_REQUIRED")
    throw new SchemaError("features.field_presence = LEGACY_REQUIRED cannot be set for a whole file");
}

function feature(name: Feature, file: ProtoFile, owner: Owner): string {
  return ownFeature(name, owner) ?? ownFeature(name, file) ?? VALUES[name][0];
}

function ownFeature(name: Feature, { options }: Owner): string | undefined {
  for (const option of options) {
    const members = option.name === "features" && option.value instanceof Map ? option.value : undefined;
    const value = option.name === `features.${name}` ? option.value : members?.get(name);
    if (value === undefined) continue;
    if (isLiteral(value) && VALUES[name].includes(value.text)) return value.text;
    const found = isLiteral(value) ? value.text : "not a single value";
    throw new SchemaError(`features.${name} is ${found}; expected one of ${VALUES[name].join(", ")}`);
  }
  return undefined;
}
