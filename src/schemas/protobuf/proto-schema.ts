import { Budget, PartCount, SchemaError } from "../limits.ts";
import type { Reference } from "../typed-value.ts";
import { fromDescriptor, isDescriptor } from "./descriptor-reader.ts";
import { OptionWriter } from "./option-writer.ts";
import { checkFeatures } from "./proto-features.ts";
import { parseProto } from "./proto-parser.ts";
import { printValue } from "./proto-printer.ts";
import { containersOf, declaredFields, isKeyType, type ProtoFile, type Reading, SCALAR_TYPES } from "./proto-tree.ts";
import { ProtoTypes } from "./proto-types.ts";

/** A .proto file or base64 descriptor, with the types that it can use. */
export class ProtoSchema extends ProtoTypes {
  /** Throws a `SchemaError` if the text is invalid. */
  constructor(text: string, references: readonly Reference[], reading: Reading = "lenient") {
    const parts = new PartCount();
    const parse = (each: string, how: Reading, imported: readonly ProtoFile[]): ProtoFile =>
      isDescriptor(each) ? fromDescriptor(each, imported, how === "lossy", parts) : parseProto(each, how, parts);
    const imported = references.map((each) => parse(each.text, "lenient", []));
    super(parse(text, reading, imported), imported);
    this.checkNames(reading === "strict");
    if (reading !== "strict") return;
    const options = new OptionWriter(this);
    checkFeatures(this.file, (scope, option) => options.checkFeature(scope, option));
  }

  private checkNames(isStrict: boolean): void {
    const budget = new Budget();
    for (const [scope, container] of containersOf(this.file)) {
      const fields = declaredFields(container);
      const methods = "services" in container ? container.services.flatMap((each) => each.methods) : [];
      const uses = [...fields, ...container.extends, ...methods.flatMap(({ input, output }) => [input, output])];
      // Looking up a name takes a step for each enclosing scope.
      budget.spend((uses.length + container.options.length) * scope.split(".").length * (1 + (scope.length >> 7)));
      // Descriptors and the normal form repeat a statement's options for each of its ranges.
      for (const { ranges, options } of "extensions" in container ? container.extensions : [])
        for (const { name, value } of options) budget.spend((ranges.length - 1) * (name + printValue(value)).length);
      const oneofs = "oneofs" in container ? container.oneofs : [];
      if (new Set(oneofs.map(({ name }) => name)).size < oneofs.length)
        throw new SchemaError(`${scope} has two oneofs with the same name`);
      if (!isStrict) continue;
      for (const { type } of uses) if (!SCALAR_TYPES.has(type)) this.resolve(scope, type);
      for (const { name, keyType } of fields)
        if (keyType !== undefined && !isKeyType(keyType))
          throw new SchemaError(
            `the keys of ${scope}.${name} are ${keyType}; expected an integer type, bool or string`,
          );
    }
  }
}
