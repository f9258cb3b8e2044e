// Removes unused methods from a bundle, and shortens the names of internal ones. Minifiers do neither.

/** Methods that the language or the browser calls by itself. */
const IMPLICIT = ["constructor", "toString", "toJSON", "valueOf", "then", "next", "return", "throw", "handleEvent"];

/**
 * Returns `code` without the methods that it never mentions, and with short names for those that it
 * mentions only as `this.NAME`. `program` is the syntax tree of `code`, which must be a whole program.
 */
export function minifyMethods(code, program) {
  const { methods, ownUses, mentioned } = findNames(program);
  const shortNames = new Map();
  const edits = [];
  for (const method of methods) {
    const { name } = method.key;
    if (mentioned.has(name)) continue;
    if (!ownUses.has(name)) {
      edits.push([method, ""]);
      continue;
    }
    if (!shortNames.has(name)) {
      shortNames.set(name, `$${shortNames.size.toString(36)}`);
      for (const use of ownUses.get(name)) edits.push([use, shortNames.get(name)]);
    }
    edits.push([method.key, shortNames.get(name)]);
  }
  let result = "";
  let from = 0;
  for (const [{ start, end }, text] of edits.sort(([a], [b]) => a.start - b.start)) {
    // This edit is inside a removed method.
    if (start < from) continue;
    result += code.slice(from, start) + text;
    from = end;
  }
  return result + code.slice(from);
}

/** Collects the methods, the uses of names on `this`, and the names that are mentioned in any other way. */
function findNames(program) {
  const methods = [];
  const ownUses = new Map();
  const mentioned = new Set(IMPLICIT);
  const mentionWords = (text) => {
    for (const word of text.split(/\W+/)) mentioned.add(word);
  };
  const visit = (node) => {
    if (typeof node !== "object" || node === null) return;
    const { type, computed, key, object, property, left, value } = node;
    if (type === "MethodDefinition" && !computed && key.type === "Identifier") methods.push(node);
    else if (type === "MemberExpression" && !computed && object.type === "ThisExpression")
      ownUses.set(property.name, [...(ownUses.get(property.name) ?? []), property]);
    else if (type === "MemberExpression") mentioned.add(property.name);
    else if (type === "Property" || type === "PropertyDefinition") mentioned.add(key.name);
    // Another class may have a field of the same name, which JSON would show.
    else if (type === "AssignmentExpression") mentioned.add(left.property?.name);
    // Codecs are compiled from strings.
    else if (type === "TemplateElement") mentionWords(value.raw);
    else if (type === "Literal" && typeof value === "string") mentionWords(value);
    for (const child of Object.values(node)) visit(child);
  };
  visit(program);
  return { methods, ownUses, mentioned };
}
